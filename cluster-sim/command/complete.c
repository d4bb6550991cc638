#include "cluster-sim/command/complete.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/registry.h"
#include "cluster-sim/command/table.h"

/* The names of words and values that are, or may be, local files. */
#define FILE_KINDS "FILE|FILE.pcap|PATH|REPOSITORY|BUNDLE|KERNEL|INVITATION|KEY|DESTINATION"

enum { ANSWER_MS = 500 }; /* a user waits for it */

static const char *typed;

/* `description` may be NULL. */
static void offer(const char *word, const char *description)
{
    if (strncmp(word, typed, strlen(typed)) == 0) {
        printf("%s%s%s\n", word, description != NULL ? "\t" : "",
               description != NULL ? description : "");
    }
}

static void offer_first_words(void)
{
    for (const struct command *const *at = commands; *at != NULL; at++) {
        char first[TABLE_WORD_BYTES], earlier[TABLE_WORD_BYTES];
        const struct command *const *same = commands;
        while (strcmp(table_first_word(*same, earlier), table_first_word(*at, first)) != 0) {
            same++;
        }
        const struct command *plain = table_find(first);
        if (same == at && (*at)->summary != NULL) {
            offer(first, plain != NULL ? plain->summary : NULL);
        }
    }
}

static void offer_second_words(const char *first)
{
    for (const struct command *const *at = commands; *at != NULL; at++) {
        if (table_second_word(*at, first) != NULL) {
            offer(table_second_word(*at, first), (*at)->summary);
        }
    }
}

static void offer_subcommands(const struct command *command)
{
    for (const struct command *const *at = command->subcommands; at != NULL && *at != NULL; at++) {
        offer(strrchr((*at)->name, ' ') + 1, (*at)->summary);
    }
}

static void offer_options(const struct command *command)
{
    for (const struct command_option *const *at = command->options; *at != NULL; at++) {
        if ((*at)->refused == NULL) {
            offer((*at)->name, (*at)->help);
        }
        if ((*at)->alias != NULL) {
            offer((*at)->alias, (*at)->help);
        }
    }
    offer("--help", NULL);
}

static void offer_nodes(const char *directory)
{
    static struct cluster cluster;
    if (directory == NULL || !cluster_read(&cluster, directory)) {
        return;
    }
    FOR_EACH_NODE (node, cluster.members) {
        char number[16];
        const char *host = placement_host(&cluster, node);
        (void)snprintf(number, sizeof number, "%u", node);
        offer(number, host);
        if (host != NULL) {
            offer(host, NULL);
        }
    }
    offer("leader", NULL);
}

/* Only if the background process runs already. Any node's list will do. */
static void offer_restore_points(const char *directory)
{
    static struct background_call calls[COMMAND_NODES_MAX];
    static struct cluster cluster;
    static struct past past;
    if (directory == NULL || !cluster_read(&cluster, directory) || chdir(directory) != 0) {
        return;
    }
    FOR_EACH_NODE (node, cluster.members) {
        node_request_start(&calls[node - 1], node, ANSWER_MS, "moments");
    }
    background_calls_wait_nodes(calls, cluster.members, clock_ms() + ANSWER_MS);
    for (unsigned at = 0; at < COMMAND_NODES_MAX && past.count == 0; at++) {
        if (calls[at].status != STATUS_OK || !past_parse(&past, calls[at].text)) {
            past.count = 0;
        }
    }
    for (const struct restore_point *at = past.points; at < past.points + past.count; at++) {
        char number[24], text[PAST_TEXT_BYTES];
        (void)snprintf(number, sizeof number, "%llu", (unsigned long long)at->number);
        offer(at->name[0] != 0 ? at->name : number, restore_point_text(at, text));
    }
}

static void offer_clusters(void)
{
    static struct registry registry;
    registry_peek(&registry);
    for (unsigned at = 0; at < registry.count; at++) {
        offer(registry.directories[at], NULL);
    }
}

/* `kind` is the name of a word or value in a form. Its lower-case alternatives are literal. */
static void offer_kind(const struct arguments *arguments, const char *kind)
{
    char copy[ARGUMENT_FORM_BYTES];
    (void)snprintf(copy, sizeof copy, "%s", kind);
    for (char *rest = copy, *part; (part = strsep(&rest, "|")) != NULL;) {
        if (part[0] >= 'a' && part[0] <= 'z') {
            offer(part, NULL);
        }
    }
    if (strcmp(kind, "DIR") == 0) {
        offer_clusters();
    }
    if (arguments_is_one_of(kind, "DIR|FOLDER")) {
        puts(":directories");
    } else if (arguments_is_one_of(kind, FILE_KINDS) ||
               (arguments->command->in_project != NULL && strcmp(kind, "SOURCE") == 0)) {
        puts(":files");
    } else if (arguments_is_one_of(kind, ARGUMENT_NODE_KINDS)) {
        offer_nodes(arguments_word(arguments, 0));
    } else if (strcmp(kind, "MOMENT") == 0) {
        offer_restore_points(arguments_word(arguments, 0));
        if (arguments->command != table_find("history drop")) { /* only a name or a number */
            offer("last", NULL);
        }
    } else if (strcmp(kind, "SUBCOMMAND") == 0) {
        offer_subcommands(arguments->command);
    }
}

/* The parser says where the words before the last one end; that they are too few is no matter. */
static void offer_arguments(const struct command *command, int count, char **words)
{
    static struct arguments arguments;
    char kind[ARGUMENT_FORM_BYTES];
    enum outcome outcome = arguments_take(&arguments, command, count, words);
    if (outcome == OUTCOME_OK && command->subcommands != NULL && !arguments.help) {
        command = arguments_subcommand(command, arguments_word(&arguments, 1));
        if (command == NULL) {
            return;
        }
        outcome = arguments_take(&arguments, command, arguments.rest_count, arguments.rest);
    }
    if (arguments.unfinished != NULL) {
        offer_kind(&arguments, arguments.unfinished->value);
    } else if (outcome == OUTCOME_OK && arguments.rest_count > 0) {
        return;
    } else if (typed[0] == '-') {
        offer_options(command);
    } else if (arguments_kind(command, arguments.word_count, kind)) {
        offer_kind(&arguments, kind);
    }
}

void complete_print(int count, char **words)
{
    if (count == 0) {
        return;
    }
    typed = words[--count];
    words[count] = NULL;
    const bool is_help = count > 0 && strcmp(words[0], "help") == 0;
    count -= is_help;
    words += is_help;
    if (count == 0) {
        offer_first_words();
        offer(is_help ? "--all" : "help", NULL);
        return;
    }
    if (count == 1) {
        offer_second_words(words[0]);
    }
    int name_words;
    const struct command *command = table_match(count, words, &name_words);
    if (command != NULL && !is_help) {
        offer_arguments(command, count - name_words, words + name_words);
    } else if (command != NULL && count == 1) {
        offer_subcommands(command);
    }
}
