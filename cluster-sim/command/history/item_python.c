/* Copies an item of a CPython world from a restore point, through an unnamed file.
 * objects/python/root/past.py does the work in both worlds, and defines the format. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/item.h"
#include "cluster-sim/command/rootfs/salvage.h"
#include "cluster-sim/command/rootfs/scratch.h"

/* In both worlds, which know it by this name (objects/python/root/tree.py). Commands take turns by
 * copy_open. One from another directory is not held off, so `coming` has a key: a command whose
 * Coming has been replaced fails, and does not use the other's. */
#define SESSION "eidolon-get"
#define COMING "coming['taken over by another get (%s)']"
#define PAST "__import__('_sessions').imports.own_part('past')"

enum {
    LOOK_S = 60, /* a program of then may sit in C code for ever, with the interpreter's lock */
    DIGITS_BYTES = 2 * REMOTE_NAME_BYTES_MAX + 1,
};

struct passage {
    const struct item_transfer *transfer;
    bool has_files;
    char from[REMOTE_NAME_BYTES_MAX], aside[REMOTE_NAME_BYTES_MAX]; /* of the files */
    char key[48];
    FILE *lines;
    char source[COMMAND_SOURCE_BYTES_MAX];
    char *answer; /* the last one; from malloc */
};

static struct exec_request request_for(const struct passage *passage, const struct cluster *cluster)
{
    return (struct exec_request){.cluster = cluster,
                                 .what = "get",
                                 .target = SESSION,
                                 .source = passage->source,
                                 .bytes = strlen(passage->source)};
}

static const char *last_line(char *text)
{
    size_t end = strlen(text);
    while (end > 0 && strchr("\r\n", text[end - 1]) != NULL) {
        text[--end] = 0;
    }
    const char *before = strrchr(text, '\n');
    return before == NULL ? text : before + 1;
}

static enum outcome fail(const struct passage *passage, const char *why)
{
    return outcome_fail(OUTCOME_FAILED,
                        "/%s was not copied, and nothing was changed: %.400s; look at it in a "
                        "clone: %s restore %s NEW_DIR --at MOMENT",
                        passage->transfer->from, why, command_name(),
                        passage->transfer->now->shown);
}

/* Run passage->source. *said: the last line that it printed. */
static enum outcome run(struct passage *passage, const struct cluster *cluster, unsigned timeout_s,
                        const char **said)
{
    struct exec_request request = request_for(passage, cluster);
    size_t bytes;
    request.timeout_s = timeout_s;
    free(passage->answer);
    enum outcome outcome = exec_ask(&request, &passage->answer, &bytes);
    *said = passage->answer == NULL ? "" : last_line(passage->answer);
    return outcome;
}

static enum outcome run_now(struct passage *passage, const char **said)
{
    enum outcome outcome = run(passage, passage->transfer->now, 0, said);
    python_show_notes(passage->answer);
    return outcome == OUTCOME_OK || **said == 0 ? outcome : fail(passage, *said);
}

/* The first word of `digits`. False: it is no path. */
static bool take_path(const char *digits, char path[REMOTE_NAME_BYTES_MAX])
{
    char word[DIGITS_BYTES];
    size_t count = strcspn(digits, " ");
    if (count == 0 || count / 2 >= REMOTE_NAME_BYTES_MAX) {
        return false;
    }
    text_copy(word, count + 1, digits);
    path[count / 2] = 0;
    return parse_hex(word, (uint8_t *)path, count / 2);
}

/* False: files are all that can come. */
static bool look_then(struct passage *passage)
{
    const struct item_transfer *transfer = passage->transfer;
    char from[DIGITS_BYTES], to[DIGITS_BYTES];
    const char *said;
    format_hex((const uint8_t *)transfer->from, strlen(transfer->from), from);
    format_hex((const uint8_t *)transfer->to, strlen(transfer->to), to);
    (void)snprintf(passage->source, sizeof passage->source,
                   "leaving = " PAST ".Leaving('%s', '%s', %s, False)", from, to,
                   transfer->is_absolute ? "True" : "False");
    if (run(passage, transfer->then, LOOK_S, &said) != OUTCOME_OK) {
        progress(
            "the Python of that restore point cannot export objects, so only files come: %.400s",
            said);
        return false;
    }
    passage->has_files = strncmp(said, "both ", 5) == 0 && take_path(said + 5, passage->from);
    return passage->has_files || strcmp(said, "object") == 0;
}

/* It leaves the source that packs in passage->source. */
static enum outcome begin_now(struct passage *passage)
{
    const char *said;
    (void)snprintf(passage->key, sizeof passage->key, "%d.%llu", (int)getpid(),
                   (unsigned long long)clock_ms());
    (void)snprintf(passage->source, sizeof passage->source,
                   "coming = {}; " COMING " = " PAST ".Coming()", passage->key);
    enum outcome outcome = run_now(passage, &said);
    if (outcome == OUTCOME_OK && !take_path(said, passage->aside)) {
        return fail(passage, "the present world has no place for it");
    }
    (void)snprintf(passage->source, sizeof passage->source, "leaving.pack('%s')",
                   said + strcspn(said, " "));
    return outcome;
}

static enum outcome pack_then(struct passage *passage)
{
    struct exec_request request = request_for(passage, passage->transfer->then);
    char line[512] = "the copy of that restore point has ended";
    request.output = passage->lines;
    request.output_bytes_max = UINT64_MAX / 2;
    enum outcome outcome = exec_send(&request);
    if (fflush(passage->lines) != 0 || fseeko(passage->lines, 0, SEEK_SET) != 0) {
        return fail(passage, strerror(errno));
    }
    while (outcome != OUTCOME_OK && fgets(line, sizeof line, passage->lines) != NULL) {
    }
    return outcome == OUTCOME_OK ? outcome : fail(passage, last_line(line));
}

/* The next line that begins with `kind` and a space, without those. NULL: there is none. */
static const char *next_line(struct passage *passage, char kind)
{
    static char line[COMMAND_SOURCE_BYTES_MAX - 128];
    while (fgets(line, sizeof line, passage->lines) != NULL) {
        if (line[0] == kind && line[1] == ' ') {
            line[strcspn(line, "\r\n")] = 0;
            return line + 2;
        }
    }
    return NULL;
}

static enum outcome make_now(struct passage *passage)
{
    char to[DIGITS_BYTES];
    const char *line, *said;
    while ((line = next_line(passage, 'p')) != NULL) {
        (void)snprintf(passage->source, sizeof passage->source, COMING ".take('%s')", passage->key,
                       line);
        TRY(run_now(passage, &said));
    }
    format_hex((const uint8_t *)passage->transfer->to, strlen(passage->transfer->to), to);
    char *discards = python_discards(passage->transfer->arguments);
    if (discards == NULL) {
        return fail(passage, strerror(ENOMEM));
    }
    (void)snprintf(passage->source, sizeof passage->source,
                   COMING ".discards = %s; " COMING ".finish('%s')", passage->key, discards,
                   passage->key, to);
    free(discards);
    TRY(run_now(passage, &said));
    if (*said != 0 && strncmp(said, "- ", 2) != 0) {
        progress("%s", said);
    }
    if (fseeko(passage->lines, 0, SEEK_SET) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read what is None: %s", strerror(errno));
    }
    while ((line = next_line(passage, '-')) != NULL) {
        progress("%s", line);
    }
    return OUTCOME_OK;
}

static enum outcome pass(struct passage *passage)
{
    const struct item_transfer *transfer = passage->transfer;
    const char *said;
    TRY(copy_turn_to(transfer->now));
    enum outcome outcome = begin_now(passage);
    if (outcome == OUTCOME_OK) {
        outcome = copy_turn_to(transfer->then);
        outcome = outcome == OUTCOME_OK ? pack_then(passage) : outcome;
        TRY(copy_turn_to(transfer->now));
    }
    if (outcome == OUTCOME_OK && passage->has_files) {
        outcome = salvage_copy(transfer->files, passage->from, passage->aside);
    }
    outcome = outcome == OUTCOME_OK ? make_now(passage) : outcome;
    text_copy(passage->source, sizeof passage->source, "coming = None; del coming");
    enum outcome tidied = run(passage, transfer->now, 0, &said);
    if (tidied != OUTCOME_OK || sessions_end_if_there(transfer->now, SESSION) != OUTCOME_OK) {
        progress("what is left of the work goes by: %s session end %s " SESSION, command_name(),
                 transfer->now->shown);
    }
    return outcome;
}

enum outcome item_carry_python(const struct item_transfer *transfer, bool *is_left)
{
    static struct passage passage;
    struct system_look look;
    struct stretch file = {.file = -1};
    passage.transfer = transfer;
    enum outcome outcome = system_ask(transfer->then, "get", &look);
    *is_left = outcome == OUTCOME_OK && (look.python < PYTHON_THERE || !look_then(&passage));
    if (outcome == OUTCOME_OK && !*is_left) {
        scratch_choose(transfer->then->directory);
        const char *wrong = scratch_new(&file);
        passage.lines = wrong == NULL ? fdopen(file.file, "w+") : NULL;
        outcome = passage.lines != NULL ? pass(&passage)
                                        : fail(&passage, wrong != NULL ? wrong : strerror(errno));
    }
    if (passage.lines != NULL) {
        (void)fclose(passage.lines);
    } else if (file.file >= 0) {
        close(file.file);
    }
    free(passage.answer);
    passage.answer = NULL;
    passage.lines = NULL;
    return outcome;
}
