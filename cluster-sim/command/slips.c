#include "cluster-sim/command/slips.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/nearest.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/cluster/enter.h"
#include "cluster-sim/command/compose/cli/table.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/table.h"

enum { ONE_TYPO = 2 }; /* as a distance */

/* The words of other tools, and ours for the same. */
static const struct {
    const char *word, *command;
} synonyms[] = {
    {"help", "help"},      {"init", "create"},           {"ls", "list"},  {"rm", "destroy"},
    {"delete", "destroy"}, {"shutdown", "stop"},         {"cp", "put"},   {"cp", "get"},
    {"info", "status"},    {"snapshot", "history keep"}, {"sh", "shell"}, {"rollback", "rewind"},
};

/* Offers the subcommands of `first` for `typed`. False: it has none. */
static bool offer_subcommands(struct nearest *nearest, const char *first, const char *typed)
{
    bool has_any = false;
    for (const struct command *const *at = commands; *at != NULL; at++) {
        const char *second = table_second_word(*at, first);
        if (second != NULL) {
            nearest_offer(nearest, typed, second, (*at)->name);
            has_any = true;
        }
    }
    return has_any;
}

static void offer_commands(struct nearest *nearest, const char *typed)
{
    for (const struct command *const *at = commands; *at != NULL; at++) {
        char first[TABLE_WORD_BYTES];
        const char *second = table_second_word(*at, table_first_word(*at, first));
        if ((*at)->summary != NULL) {
            nearest_offer(nearest, typed, first, first);
        }
        if (second != NULL && nearest_distance(typed, second) == 0) {
            nearest_offer(nearest, typed, second, (*at)->name);
        }
    }
    for (size_t at = 0; at < sizeof synonyms / sizeof *synonyms; at++) {
        nearest_offer(nearest, typed, synonyms[at].word, synonyms[at].command);
    }
    if (compose_find(typed) != NULL) {
        nearest->distance = nearest->distance <= ONE_TYPO ? 0 : nearest->distance; /* keep ours */
        nearest_offer(nearest, typed, typed, compose_find(typed)->name);
    }
}

enum outcome slips_refuse_command(int count, char **words)
{
    struct nearest nearest = {0};
    const char *first = words[0];
    if (count > 1 && strcmp(first, "world") == 0 && strcmp(words[1], "renew") == 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "`world renew` was removed; to migrate a MicroPython world, run it "
                            "with release 0.17.0; for any other world use `upgrade` and `resize`; "
                            "see \"Removals\" in CHANGELOG.md");
    }
    if (!offer_subcommands(&nearest, first, count > 1 ? words[1] : "")) {
        if (count > 1 && table_find(first) != NULL) { /* as in `help start demo` */
            return outcome_fail(OUTCOME_USAGE, "there is no command `%s %s`; did you mean `%s`?",
                                first, words[1], first);
        }
        offer_commands(&nearest, first);
        return nearest.count > 0
                   ? outcome_fail(OUTCOME_USAGE, "there is no command `%s`; did you mean %s?",
                                  first, nearest.text)
                   : outcome_fail(OUTCOME_USAGE, "there is no command `%s`; see: %s help", first,
                                  command_name());
    }
    if (count == 1) {
        return outcome_fail(OUTCOME_USAGE, "`%s` needs a subcommand; see: %s help %s", first,
                            command_name(), first);
    }
    (void)offer_subcommands(&nearest, first, count > 2 ? words[2] : ""); /* as in `node DIR stop` */
    return nearest.count > 0
               ? outcome_fail(OUTCOME_USAGE, "there is no command `%s %s`; did you mean %s?", first,
                              words[1], nearest.text)
               : outcome_fail(OUTCOME_USAGE, "there is no command `%s %s`; see: %s help %s", first,
                              words[1], command_name(), first);
}

/* In `backup list vault`, `list` has been taken for DIR. Finds nothing if DIR exists. */
static void find_subcommand(const struct arguments *arguments, struct nearest *nearest)
{
    const char *name = arguments->command->name, *directory = arguments_word(arguments, 0);
    if (directory == NULL || access(directory, F_OK) == 0 || errno != ENOENT) {
        return;
    }
    (void)offer_subcommands(nearest, name, directory);
    if (strcmp(name, "history") == 0) {
        nearest_offer(nearest, directory, "list", "history DIR");
    }
}

void slips_hint(const struct arguments *arguments)
{
    struct nearest nearest = {0};
    const char *name = arguments->command->name;
    find_subcommand(arguments, &nearest);
    if (nearest.count > 0) {
        progress("did you mean %s?", nearest.text);
    }
    if (strcmp(name, "exec") == 0 && arguments->word_count == 2) {
        exec_hint_shell(arguments->words[0], arguments->words[1]);
    }
    compose_hint(arguments);
}

enum outcome slips_check_directory(const struct arguments *arguments)
{
    struct nearest nearest = {0};
    find_subcommand(arguments, &nearest);
    if (nearest.count > 0) {
        return enter_refuse_absent(arguments->words[0], nearest.text);
    }
    for (int at = 1; at < arguments->word_count && access(arguments->words[0], F_OK) != 0; at++) {
        if (cluster_is_directory(arguments->words[at])) {
            return outcome_fail(OUTCOME_NOT_FOUND,
                                "no cluster in %s: the directory comes first, as in: %s %s %s ...",
                                arguments->words[0], command_name(), arguments->command->name,
                                arguments->words[at]);
        }
    }
    return OUTCOME_OK;
}
