/* The command `eidolon`: looks up the subcommand, checks its arguments and runs it. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/cluster/enter.h"
#include "cluster-sim/command/compose/cli/table.h"
#include "cluster-sim/command/help.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/defaults.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/table.h"

/* An option that selects a command, as in `backup --list`, may stand anywhere before `--`. */
static void move_to_front(const char *option, int count, char **texts)
{
    for (int at = 0; at < count && strcmp(texts[at], "--") != 0; at++) {
        char *text = texts[at];
        if (strcmp(text, option) == 0) {
            memmove(texts + 1, texts, (size_t)at * sizeof *texts);
            texts[0] = text;
            return;
        }
    }
}

/* How many of `texts` are the command's name; 0: it is another one. */
static int match(const struct command *command, int count, char **texts)
{
    const char *space = strchr(command->name, ' ');
    size_t bytes = space == NULL ? strlen(command->name) : (size_t)(space - command->name);
    if (strlen(texts[0]) != bytes || memcmp(texts[0], command->name, bytes) != 0) {
        return 0;
    }
    if (space == NULL) {
        return 1;
    }
    if (space[1] == '-') {
        move_to_front(space + 1, count - 1, texts + 1);
    }
    return count > 1 && strcmp(texts[1], space + 1) == 0 ? 2 : 0;
}

static enum outcome check_needs(const struct cluster *cluster, const struct command *command)
{
    if (command->needs & NEEDS_HOSTS) {
        TRY(placement_require_hosts(cluster, command->name));
    }
    if ((command->needs & NEEDS_SWITCH) && !placement_of(cluster)->has_switch) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: the nodes of %s run on hosts, so there is no switch here",
                            command->name, cluster->shown);
    }
    if (command->needs & NEEDS_LINUX) {
        TRY(defaults_require_linux(cluster, command->name));
    }
    if ((command->needs & NEEDS_PYTHON) && !defaults_of(cluster)->has_prompt) {
        TRY(system_need_python(cluster, command->name));
    }
    return OUTCOME_OK;
}

static enum outcome do_command(const struct command *command, int count, char **texts)
{
    static struct cluster cluster;
    struct arguments arguments;
    unsigned node = 0;
    if (arguments_take(&arguments, command, count, texts) != OUTCOME_OK) {
        compose_hint(&arguments);
        return OUTCOME_USAGE;
    }
    if (arguments.help) {
        return help_print_command(command->name);
    }
    if (command->subcommands != NULL) {
        return compose_dispatch(&arguments, help_print_topic);
    }
    if (command->alone != NULL && (command->with == NULL || arguments.word_count == 0)) {
        return command->alone(&arguments);
    }
    if (command->deadline != NULL) {
        deadline_set(arguments_number(&arguments, command->deadline, 0));
    }
    TRY(enter_for_command(&cluster, arguments_word(&arguments, 0), command));
    if (command->refresh == REFRESH_ALWAYS ||
        (command->refresh == REFRESH_HOSTS && placement_of(&cluster)->has_agents)) {
        const enum outcome refreshed = roster_client_update(&cluster);
        TRY(command->refresh == REFRESH_ALWAYS ? refreshed : OUTCOME_OK);
    }
    TRY(check_needs(&cluster, command));
    if (command->on_node != NULL) {
        TRY(cluster_parse_node(&cluster, arguments_word(&arguments, 1), &node));
        return command->on_node(&cluster, node);
    }
    return command->with(&cluster, &arguments);
}

/* No command is called so: what comes closest is named. */
static enum outcome refuse(int count, char **texts)
{
    size_t bytes = strlen(texts[0]);
    for (size_t at = 0; commands[at] != NULL; at++) {
        const struct command *command = commands[at];
        if (strncmp(command->name, texts[0], bytes) == 0 && command->name[bytes] == ' ') {
            if (count > 1 && arguments_is_help(texts[1])) {
                return help_print_command(texts[0]);
            }
            return outcome_fail(OUTCOME_USAGE,
                                "`%s` needs a subcommand, as in: %s %s %s; see: %s help %s",
                                texts[0], command_name(), command->name, arguments_usage(command),
                                command_name(), texts[0]);
        }
    }
    return outcome_fail(OUTCOME_USAGE, "there is no command `%s`; see: %s help", texts[0],
                        command_name());
}

static enum outcome run(int count, char **texts)
{
    if (strcmp(texts[0], "help") == 0 || arguments_is_help(texts[0])) {
        return help_command(count - 1, texts + 1);
    }
    for (size_t at = 0; commands[at] != NULL; at++) {
        const struct command *command = commands[at];
        int words = match(command, count, texts);
        if (words > 0) {
            return do_command(command, count - words, texts + words);
        }
    }
    return refuse(count, texts);
}

int main(int count, char **texts)
{
    static char name[PATH_MAX];
    (void)signal(SIGPIPE, SIG_IGN);
    descriptors_fill_standard();
    if (count > 0) {
        text_shell_word(name, sizeof name, texts[0]);
        command_name_set(name);
    }
    if (count < 2) {
        fputs(help_overview, stderr);
        return OUTCOME_USAGE;
    }
    enum outcome outcome = run(count - 1, texts + 1);
    if ((fflush(stdout) != 0 || ferror(stdout)) && outcome == OUTCOME_OK) {
        outcome = outcome_fail(OUTCOME_FAILED, "standard output cannot be written");
    }
    return (int)outcome;
}
