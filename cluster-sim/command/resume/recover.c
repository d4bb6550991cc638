/* `eidolon recover`. */
#include "cluster-sim/command/backup/recover.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/resume/world_code.h"
#include "cluster-sim/command/rootfs/tls_services.h"

static const struct command_option recover_force_option = {
    "--force", .help = "drop them even if one has data that the world lacks, as during an "
                       "unfinished cold reboot"};
static const struct command_option recover_from_option = {
    "--from", "NODE", .help = "continue from this node's disk, even if the others have a majority",
    .fallback = "the newest disk"};
static const struct command_option recover_drop_option = {
    "--drop-restore-points", .help = "delete all restore points, to save time and space"};

static enum outcome run_recover(struct cluster *cluster, const struct arguments *arguments)
{
    struct recover_options options = {
        .yes = arguments_has(arguments, &yes_option),
        .drops_points = arguments_has(arguments, &recover_drop_option),
        .force = arguments_has(arguments, &recover_force_option),
    };
    const char *from = arguments_option(arguments, &recover_from_option);
    if (from != NULL) {
        TRY(cluster_parse_node(cluster, from, &options.from));
    }
    TRY(world_code_check(cluster, recover_cluster(cluster, options)));
    tls_services_report(cluster);
    return OUTCOME_OK;
}

const struct command cmd_recover = {
    .name = "recover",
    .form = "DIR [OPTIONS]",
    .summary = "recover a cluster that has lost most of its disks for good",
    .details = "The world resumes from the newest disk that is left. Later changes are lost, and "
               "connections end. Restore points are kept. It is refused while a majority "
               "of the nodes have their disks. Exits with 3 if damage has cost data, also on a "
               "single node.",
    .options = {&yes_option, &recover_from_option, &recover_drop_option, &recover_force_option},
    .example = "recover demo",
    .refresh = REFRESH_ALWAYS,
    .with = run_recover,
};
