#include "cluster-sim/command/verbs/restore_command.h"

#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/verbs/backup/backup.h"
#include "cluster-sim/command/verbs/create_command.h"
#include "cluster-sim/command/verbs/history/copy.h"
#include "cluster-sim/command/verbs/history/history.h"
#include "cluster-sim/command/verbs/history/past.h"

/* The first word is a cluster's folder. */
static enum outcome restore_moment(const struct restore_options *options, const char *at)
{
    static struct cluster cluster;
    struct past_moment moment;
    if (options->folder_only || options->passphrase_file != NULL) {
        return outcome_fail(OUTCOME_USAGE, "--at makes a clone of a cluster and opens no backup: "
                                           "leave --folder-only and --passphrase-file out");
    }
    enum outcome outcome = create_check_place(options->directory);
    outcome = outcome == OUTCOME_OK ? cluster_enter(&cluster, options->file) : outcome;
    if (outcome == OUTCOME_OK && monitor_is_here()) {
        return monitor_refuse(&cluster);
    }
    outcome = outcome == OUTCOME_OK ? history_find(&cluster, "restore", at, &moment) : outcome;
    return outcome == OUTCOME_OK ? copy_clone(&cluster, &moment, options) : outcome;
}

enum outcome restore_command(const struct arguments *arguments)
{
    struct create_options place = {.nodes = 0};
    enum outcome outcome = create_take_place(arguments, &place);
    const struct restore_options options = {
        .file = arguments_word(arguments, 0),
        .directory = arguments_word(arguments, 1),
        .passphrase_file = arguments_option(arguments, "--passphrase-file"),
        .clone = arguments_has(arguments, "--clone"),
        .folder_only = arguments_has(arguments, "--folder-only"),
        .accel = place.accel,
        .hosts = place.hosts,
    };
    if (outcome == OUTCOME_OK && arguments_has(arguments, "--at")) {
        return create_explain_place(restore_moment(&options, arguments_option(arguments, "--at")),
                                    &place);
    }
    if (options.folder_only &&
        (options.clone || options.hosts.count != 0 || arguments_has(arguments, "--accel"))) {
        return outcome_fail(OUTCOME_USAGE,
                            "--folder-only brings back the directory of a cluster that runs: its "
                            "hosts and keys are what they were, so leave the other options out");
    }
    outcome = outcome == OUTCOME_OK ? restore_cluster(&options) : outcome;
    return options.folder_only ? outcome : create_explain_place(outcome, &place);
}
