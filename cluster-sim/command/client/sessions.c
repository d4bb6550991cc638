#include "cluster-sim/command/client/sessions.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/compat/micropython.h"

#define NO_SESSION "there is no such session" /* objects/session/port_sessions.c says so */

enum {
    WORDS_MAX = 6,   /* of a line of the answer */
    NAME_SHOWN = 16, /* characters of a column; more, if a name is longer */
    RUNS_SHOWN = 40,
    FAILURE_SHOWN = 60,
    TEXT_BYTES = 1024, /* for a line of either, whole */
    TIME_BYTES = 32,
};

/* --- What the world says: objects/session/port_sessions.c --- */

/* A line of the answer, and the text behind it. */
struct item {
    const char *words[WORDS_MAX]; /* without the count of bytes at the end */
    unsigned word_count;
    const char *text;
    size_t bytes;
};

struct answer {
    char *all; /* to be freed */
    char *at, *end;
};

/* The next item; false: that was all, or it is none. */
static bool take_item(struct answer *answer, struct item *item)
{
    char *line = answer->at, *newline = memchr(line, '\n', (size_t)(answer->end - line));
    uint64_t bytes = 0;
    *item = (struct item){.word_count = 0};
    if (newline == NULL) {
        return false;
    }
    *newline = 0;
    char *word;
    while ((word = strsep(&line, " ")) != NULL) {
        if (item->word_count == WORDS_MAX) {
            return false;
        }
        item->words[item->word_count++] = word;
    }
    item->text = newline + 1;
    if (!parse_number(item->words[--item->word_count], 0, INT32_MAX, &bytes) ||
        answer->end - item->text <= (ptrdiff_t)bytes || item->text[bytes] != '\n') {
        return false;
    }
    item->bytes = (size_t)bytes;
    answer->at = newline + 1 + bytes + 1;
    return true;
}

/* Is it an item of this kind, with so many numbers behind `names` names? */
static bool is_item(const struct item *item, const char *kind, unsigned names, uint64_t *numbers,
                    unsigned count)
{
    if (item->word_count != 1 + names + count || strcmp(item->words[0], kind) != 0) {
        return false;
    }
    for (unsigned number = 0; number < count; number++) {
        if (!parse_number(item->words[1 + names + number], 0, INT64_MAX, &numbers[number])) {
            return false;
        }
    }
    return true;
}

/* `request` has the cluster, the source, and what the command is called in messages. NOT_FOUND: there is
 * no such session; not said. */
static enum outcome ask_with(struct exec_request request, const char *verb, const char *session,
                             struct answer *answer)
{
    const struct cluster *cluster = request.cluster;
    char target[64];
    size_t bytes = 0;
    (void)snprintf(target, sizeof target, "/sessions/%s%s%s", verb, session == NULL ? "" : "/",
                   session == NULL ? "" : session);
    request.target = target;
    request.greeting = "sessions 1";
    enum outcome outcome = exec_ask(&request, &answer->all, &bytes);
    answer->at = answer->all;
    answer->end = answer->all + bytes;
    if (request.unknown) {
        return outcome_fail(OUTCOME_FAILED,
                            "session %s failed: this world has the MicroPython of an older "
                            "release, which does not report its sessions; `%s exec %s 'import "
                            "eidolon; eidolon.threads()'` lists what runs; " MICROPYTHON_ADVICE,
                            verb, command_name(), cluster->shown);
    }
    if (outcome == OUTCOME_FAILED && bytes > 0) {
        char reason[TEXT_BYTES];
        (void)plain_line(reason, sizeof reason / 4 - 1, answer->all, bytes);
        if (strcmp(reason, NO_SESSION) == 0) {
            return OUTCOME_NOT_FOUND;
        }
        return outcome_fail(OUTCOME_FAILED, "session %s failed: %s", verb, reason);
    }
    return outcome;
}

static enum outcome ask(const struct cluster *cluster, const char *verb, const char *session,
                        struct answer *answer)
{
    return ask_with((struct exec_request){.cluster = cluster, .what = "session", .source = ""},
                    verb, session, answer);
}

static enum outcome fail_garbled(void)
{
    return outcome_fail(OUTCOME_FAILED, "session failed: the world sent an invalid answer");
}

/* --- The list --- */

struct row {
    char name[4 * COMMAND_SESSION_NAME_BYTES_MAX + 1];
    uint64_t viewers, threads, since_s;
    char runs[TEXT_BYTES];
    uint64_t failure_thread, failure_s; /* 0: none */
    char failure[TEXT_BYTES];
};

static bool take_session(const struct item *item, struct row *row)
{
    uint64_t numbers[3];
    if (!is_item(item, "session", 1, numbers, 3) ||
        strlen(item->words[1]) > COMMAND_SESSION_NAME_BYTES_MAX) {
        return false;
    }
    *row = (struct row){.viewers = numbers[0], .threads = numbers[1], .since_s = numbers[2]};
    (void)plain_line(row->name, COMMAND_SESSION_NAME_BYTES_MAX, item->words[1],
                     strlen(item->words[1]));
    (void)plain_line(row->runs, TEXT_BYTES / 4 - 1, item->text, item->bytes);
    return true;
}

static const char *time_text(char text[TIME_BYTES], uint64_t seconds)
{
    time_t time = (time_t)seconds;
    struct tm parts;
    if (localtime_r(&time, &parts) == NULL ||
        strftime(text, TIME_BYTES, "%Y-%m-%d %H:%M:%S", &parts) == 0) {
        text_copy(text, TIME_BYTES, "-");
    }
    return text;
}

/* `text` in a column of `width` characters. */
static void print_column(const char *text, size_t width)
{
    char cut[TEXT_BYTES];
    size_t count = plain_line(cut, width, text, strlen(text));
    printf("%s%*s  ", cut, (int)(width - count), "");
}

/* Names are shown whole: they are typed again. `answer` has not been taken. */
static size_t name_width(const struct answer *answer)
{
    size_t width = NAME_SHOWN, bytes = (size_t)(answer->end - answer->all);
    char *copy = malloc(bytes + 1);
    struct answer rest = {.all = copy, .at = copy, .end = copy + bytes};
    struct item item;
    if (copy == NULL) {
        return width;
    }
    memcpy(copy, answer->all, bytes);
    while (take_item(&rest, &item)) {
        if (strcmp(item.words[0], "session") == 0 && item.word_count > 1 &&
            strlen(item.words[1]) > width) {
            width = strlen(item.words[1]);
        }
    }
    free(copy);
    return width < COMMAND_SESSION_NAME_BYTES_MAX ? width : COMMAND_SESSION_NAME_BYTES_MAX;
}

static void print_row(const struct row *row, size_t width)
{
    char since[TIME_BYTES], state[TEXT_BYTES + 16];
    (void)snprintf(state, sizeof state, "%s%s", row->runs[0] == 0 ? "at its prompt" : "runs ",
                   row->runs);
    print_column(row->name, width);
    print_column(state, RUNS_SHOWN);
    printf("%s  %7llu  %7llu  ", time_text(since, row->since_s), (unsigned long long)row->threads,
           (unsigned long long)row->viewers);
    char failure[TEXT_BYTES];
    (void)plain_line(failure, FAILURE_SHOWN, row->failure, strlen(row->failure));
    printf("%s\n", row->failure_s == 0 ? "-" : failure);
}

static void fill_json(json_t *session, const struct row *row)
{
    json_put(session, "name", json_text(row->name, true));
    json_put(session, "runs", json_text(row->runs, row->runs[0] != 0));
    json_put(session, "since", json_unsigned(row->since_s, true));
    json_put(session, "threads", json_unsigned(row->threads, true));
    json_put(session, "viewers", json_unsigned(row->viewers, true));
    json_t *exception = row->failure_s == 0 ? json_null() : json_object();
    if (row->failure_s != 0) {
        json_put(exception, "text", json_text(row->failure, true));
        json_put(exception, "thread", json_unsigned(row->failure_thread, true));
        json_put(exception, "at", json_unsigned(row->failure_s, true));
    }
    json_put(session, "exception", exception);
}

static enum outcome print_list(struct answer *answer, bool json)
{
    static struct row row;
    struct item item;
    uint64_t numbers[2];
    size_t width = name_width(answer);
    bool more = take_item(answer, &item);
    json_auto_t *sessions = json_array();
    if (!json) {
        printf("%-*s  %-*s  since                threads  viewers  last exception\n", (int)width,
               "session", RUNS_SHOWN, "state");
    }
    while (more) {
        if (!take_session(&item, &row)) {
            return fail_garbled();
        }
        more = take_item(answer, &item);
        if (more && is_item(&item, "failure", 0, numbers, 2)) {
            row.failure_thread = numbers[0];
            row.failure_s = numbers[1];
            (void)plain_line(row.failure, TEXT_BYTES / 4 - 1, item.text, item.bytes);
            more = take_item(answer, &item);
        }
        if (json) {
            fill_json(json_append_object(sessions), &row);
        } else {
            print_row(&row, width);
        }
    }
    if (json) {
        json_print_document(json_pack("{sO}", "sessions", sessions));
    }
    return answer->at == answer->end ? OUTCOME_OK : fail_garbled();
}

/* --- One session --- */

static bool print_item(const struct item *item)
{
    static struct row row;
    uint64_t numbers[2];
    char since[TIME_BYTES];
    if (take_session(item, &row)) {
        printf("session %s: %s%s, since %s; threads beside it: %llu; viewers: %llu\n", row.name,
               row.runs[0] == 0 ? "at its prompt" : "runs ", row.runs,
               time_text(since, row.since_s), (unsigned long long)row.threads,
               (unsigned long long)row.viewers);
    } else if (is_item(item, "thread", 0, numbers, 2)) {
        (void)plain_line(row.runs, TEXT_BYTES / 4 - 1, item->text, item->bytes);
        printf("thread %llu: since %s%s%s\n", (unsigned long long)numbers[0],
               time_text(since, numbers[1]), row.runs[0] == 0 ? "" : ": ", row.runs);
    } else if (is_item(item, "failure", 0, numbers, 2)) {
        printf("\nexception of thread %llu, %s:\n", (unsigned long long)numbers[0],
               time_text(since, numbers[1]));
        plain_print(stdout, "  ", item->text, item->bytes);
    } else if (is_item(item, "output", 0, numbers, 0)) {
        printf("\nlast output:\n");
        plain_print(stdout, "  ", item->text, item->bytes);
    } else {
        return false;
    }
    return true;
}

static enum outcome print_session(struct answer *answer)
{
    struct item item;
    while (take_item(answer, &item)) {
        if (!print_item(&item)) {
            return fail_garbled();
        }
    }
    return answer->at == answer->end ? OUTCOME_OK : fail_garbled();
}

/* --- The commands --- */

static enum outcome say_if_missing(const struct cluster *cluster, const char *session,
                                   enum outcome outcome)
{
    return outcome != OUTCOME_NOT_FOUND
               ? outcome
               : outcome_fail(outcome, "there is no session `%s`; see: %s session list %s", session,
                              command_name(), cluster->shown);
}

enum outcome sessions_find(const struct cluster *cluster, const char *what, const char *session)
{
    struct answer answer;
    const struct exec_request request = {.cluster = cluster, .what = what, .source = ""};
    enum outcome outcome = ask_with(request, "show", session, &answer);
    free(answer.all);
    return outcome;
}

enum outcome sessions_begin(const struct cluster *cluster, const char *session, const char *wish,
                            size_t bytes, bool again, bool *begun)
{
    struct answer answer;
    const struct exec_request request = {
        .cluster = cluster, .what = "shell --session", .source = wish, .bytes = bytes};
    enum outcome outcome = ask_with(request, again ? "anew" : "begin", session, &answer);
    *begun = outcome == OUTCOME_OK && strcmp(answer.all, "begun") == 0;
    free(answer.all);
    return outcome;
}

enum outcome sessions_end_if_there(const struct cluster *cluster, const char *session)
{
    struct answer answer;
    enum outcome outcome = ask(cluster, "end", session, &answer);
    free(answer.all);
    return outcome == OUTCOME_NOT_FOUND ? OUTCOME_OK : outcome;
}

static enum outcome sessions_end(struct cluster *cluster, const struct arguments *arguments)
{
    const char *session = arguments_word(arguments, 1);
    TRY(terminal_check_session(&session));
    struct answer answer;
    enum outcome outcome = ask(cluster, "end", session, &answer);
    free(answer.all);
    return say_if_missing(cluster, session, outcome);
}

static enum outcome sessions_list(struct cluster *cluster, const struct arguments *arguments)
{
    struct answer answer;
    enum outcome outcome = ask(cluster, "list", NULL, &answer);
    if (outcome == OUTCOME_OK) {
        outcome = print_list(&answer, arguments_want_json(arguments));
    }
    free(answer.all);
    return outcome;
}

static enum outcome sessions_show(struct cluster *cluster, const struct arguments *arguments)
{
    const char *session = arguments_word(arguments, 1);
    TRY(terminal_check_session(&session));
    struct answer answer;
    enum outcome outcome = ask(cluster, "show", session, &answer);
    if (outcome == OUTCOME_OK) {
        outcome = print_session(&answer);
    }
    free(answer.all);
    return say_if_missing(cluster, session, outcome);
}

static enum outcome run_attach(struct cluster *cluster, const struct arguments *arguments)
{
    return terminal_attach(cluster, arguments_option(arguments, &session_option));
}

const struct command cmd_attach = {
    .name = "attach",
    .form = "DIR [OPTIONS]",
    .summary = "attach the terminal to a session, such as a Python prompt",
    .details = "Ctrl-] detaches and leaves the session running.",
    .options = {&session_option},
    .example = "attach demo --session work",
    .needs = NEEDS_PYTHON,
    .with = run_attach,
};

const struct command cmd_session_list = {
    .name = "session list",
    .form = "DIR [OPTIONS]",
    .summary = "list the sessions and their last exceptions",
    .options = {&output_option},
    .example = "session list demo",
    .with = sessions_list,
};

const struct command cmd_session_show = {
    .name = "session show",
    .form = "DIR NAME",
    .summary = "show a session's last output and exceptions",
    .example = "session show demo main",
    .with = sessions_show,
};

const struct command cmd_session_end = {
    .name = "session end",
    .form = "DIR NAME",
    .summary = "end a session, its program and its threads",
    .example = "session end demo work",
    .with = sessions_end,
};
