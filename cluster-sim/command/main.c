/* The command `eidolon`: looks up the subcommand, checks its arguments and runs it. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/cluster/enter.h"
#include "cluster-sim/command/cluster/leader.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/compose/cli/table.h"
#include "cluster-sim/command/help.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/slips.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/table.h"
#include "include/disk/boot_config.h"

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
    if (command->needs & (NEEDS_LINUX | NEEDS_CODE)) {
        TRY(micropython_refuse(cluster, command->name));
    }
    if (command->needs & NEEDS_CODE) {
        TRY(system_need_code(cluster, command->name));
    }
    if ((command->needs & NEEDS_PYTHON) && cluster->world_program == BOOT_WORLD_LINUX) {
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
        slips_hint(&arguments);
        return OUTCOME_USAGE;
    }
    if (arguments.help) {
        (void)help_print_command(command->name);
        return OUTCOME_OK;
    }
    if (arguments.quiet) {
        progress_hold();
    }
    if (command->subcommands != NULL) {
        return compose_dispatch(&arguments, help_print_topic);
    }
    if (command->is_alone != NULL
            ? command->is_alone(&arguments)
            : command->alone != NULL && (command->with == NULL || arguments.word_count == 0)) {
        return command->alone(&arguments);
    }
    if (command->deadline != NULL) {
        deadline_set(arguments_number(&arguments, command->deadline, 0));
    }
    TRY(slips_check_directory(&arguments));
    TRY(enter_for_command(&cluster, arguments_word(&arguments, 0), command));
    if (command->refresh == REFRESH_ALWAYS ||
        (command->refresh == REFRESH_HOSTS && placement_of(&cluster)->has_agents)) {
        const enum outcome refreshed = roster_client_update(&cluster);
        TRY(command->refresh == REFRESH_ALWAYS ? refreshed : OUTCOME_OK);
    }
    TRY(release_check_command(&cluster, command->name));
    TRY(check_needs(&cluster, command));
    TRY(leader_replace_words(&cluster, &arguments));
    if (command->on_node != NULL) {
        TRY(cluster_parse_node(&cluster, arguments_word(&arguments, 1), &node));
        return command->on_node(&cluster, node);
    }
    return command->with(&cluster, &arguments);
}

static enum outcome run(int count, char **texts)
{
    if (count > 1 && arguments_is_one_of(texts[0], "--quiet|-q")) {
        progress_hold();
        count--;
        texts++;
    }
    if (strcmp(texts[0], "help") == 0 || arguments_is_help(texts[0])) {
        return help_command(count - 1, texts + 1);
    }
    int words;
    const struct command *command = table_match(count, texts, &words);
    if (command != NULL) {
        return do_command(command, count - words, texts + words);
    }
    return count > 1 && arguments_is_help(texts[1]) ? help_command(1, texts)
                                                    : slips_refuse_command(count, texts);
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
    if (outcome != OUTCOME_OK) {
        progress_release();
    }
    return (int)outcome;
}
