/* `eidolon restore`: its options, for a backup file and for a restore point. */
#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/repository/repository.h"
#include "cluster-sim/command/backup/take_over.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/create_command.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/monitor.h"

static const struct command_option clone_option = {
    "--clone", .help = "make an offline copy with new keys, so that both clusters can run"};
static const struct command_option online_option = {
    "--online", .help = "let a clone reach the network, and with it the original's devices"};
static const struct command_option at_option = {
    "--at", "MOMENT",
    .help = "restore a repository as of this time, or clone this restore point of a cluster",
    .fallback = "the newest state of a backup"};
static const struct command_option backup_option = {
    "--backup", "ID", .help = "restore this backup of a repository", .fallback = "its newest"};
static const struct command_option directory_only_option = {
    "--folder-only",
    .help = "restore only the lost directory of a cluster that still runs on its hosts"};
static const struct command_option from_option = {
    "--from", "REMOTE", .help = "first copy this far end of `backup --to` into the repository FILE",
    .fallback = "FILE is complete"};
static const struct command_option take_over_option = {
    "--take-over", .help = "with --from: suspend the old site's world, and take its last state"};
static const struct command_option wait_option = {
    "--wait", "S", .help = "with --take-over: wait so long for the old site, and then ask",
    .fallback = "30"};

static enum outcome restore_from_far(const struct restore_options *options,
                                     const struct arguments *arguments)
{
    const struct take_over_options far = {
        .remote = arguments_option(arguments, &from_option),
        .takes_over = arguments_has(arguments, &take_over_option),
        .is_agreed = arguments_has(arguments, &yes_option),
        .wait_s = arguments_number(arguments, &wait_option, 30),
    };
    if (!far.takes_over && (far.is_agreed || arguments_has(arguments, &wait_option))) {
        return outcome_fail(OUTCOME_USAGE, "--wait and --yes need --take-over");
    }
    if (far.remote == NULL) {
        return outcome_fail(OUTCOME_USAGE, "--take-over needs --from, with the far end of the old "
                                           "site's `backup --follow --to`");
    }
    if (options->directory_only || (far.takes_over && (options->clone || options->at != NULL))) {
        return outcome_fail(OUTCOME_USAGE, "--from does not go with --folder-only, nor --take-over "
                                           "with --clone or --at: it continues the newest state");
    }
    return take_over_restore(options, &far);
}

/* The first argument is a cluster's directory. */
static enum outcome restore_from_point(const struct restore_options *options, const char *at)
{
    static struct cluster cluster;
    struct restore_point point;
    if (options->directory_only || options->passphrase_file != NULL || options->id != NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "--at makes a clone of a cluster and opens no backup: "
                            "leave --backup, --folder-only and --passphrase-file out");
    }
    TRY(create_check_place(options->directory));
    TRY(cluster_enter(&cluster, options->file));
    if (monitor_is_here()) {
        return monitor_refuse(&cluster);
    }
    TRY(history_find(&cluster, "restore", at, &point));
    return copy_clone(&cluster, &point, options);
}

static enum outcome restore_command(const struct arguments *arguments)
{
    struct create_options place = {.nodes = 0};
    enum outcome outcome = create_take_place(arguments, &place);
    const struct restore_options options = {
        .file = arguments_word(arguments, 0),
        .id = arguments_option(arguments, &backup_option),
        .at = arguments_option(arguments, &at_option),
        .directory = arguments_word(arguments, 1),
        .passphrase_file = arguments_option(arguments, &passphrase_file_option),
        .clone = arguments_has(arguments, &clone_option),
        .online = arguments_has(arguments, &online_option),
        .directory_only = arguments_has(arguments, &directory_only_option),
        .current_host = arguments_word(arguments, 2),
        .accel = place.accel,
        .hosts = place.hosts,
    };
    if (options.current_host != NULL && !options.directory_only) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is a HOST, which only --folder-only takes; a new cluster's are "
                            "named with --hosts",
                            options.current_host);
    }
    if (options.current_host != NULL && !hosts_is_name(options.current_host)) {
        return outcome_fail(OUTCOME_USAGE, "`%s` is not a valid [USER@]HOST", options.current_host);
    }
    if (outcome == OUTCOME_OK &&
        (arguments_has(arguments, &from_option) || arguments_has(arguments, &take_over_option) ||
         arguments_has(arguments, &wait_option) || arguments_has(arguments, &yes_option))) {
        return create_explain_place(restore_from_far(&options, arguments), &place);
    }
    if (outcome == OUTCOME_OK && options.at != NULL && !repository_is_at(options.file)) {
        return create_explain_place(restore_from_point(&options, options.at), &place);
    }
    if (options.directory_only && (options.clone || options.online || options.hosts.count != 0 ||
                                   arguments_has(arguments, &accel_option))) {
        return outcome_fail(OUTCOME_USAGE,
                            "--folder-only brings back the directory of a cluster that runs: its "
                            "hosts and keys are what they were, so leave the other options out");
    }
    outcome = outcome == OUTCOME_OK ? restore_cluster(&options) : outcome;
    return options.directory_only ? outcome : create_explain_place(outcome, &place);
}

const struct command cmd_restore = {
    .name = "restore",
    .form = "FILE DIR [HOST] [OPTIONS]",
    .summary = "create a cluster in DIR from the backup FILE",
    .details = "Its programs resume when it starts; their connections have ended. Without --clone "
               "it takes over the ssh keys of the original cluster, which must not run any more. "
               "A FILE of - is standard input. FILE may also be a repository of incremental "
               "backups. A clone is offline: it reaches nothing outside, and only port forwards "
               "reach it. With --folder-only, name a current HOST if all were replaced since the "
               "backup. " HELP_RESTORE_POINT,
    .options = {&clone_option, &online_option, &backup_option, &at_option, &directory_only_option,
                &from_option, &take_over_option, &wait_option, &yes_option, &passphrase_file_option,
                PLACE_OPTIONS},
    .example = "restore monday.save copy --clone",
    .alone = restore_command,
};
