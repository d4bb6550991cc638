/* `eidolon start`. */
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/resume/online.h"
#include "cluster-sim/command/resume/world_code.h"
#include "cluster-sim/command/state/offline.h"

static const struct command_option timeout_option = {
    "--timeout", "S",
    .help = "seconds to wait at most; then the exit code is 5, and the nodes keep running",
    .fallback = "60 without progress"};

static enum outcome run_start(struct cluster *cluster, const struct arguments *arguments)
{
    const unsigned timeout_s = arguments_number(arguments, &timeout_option, START_WHILE_PROGRESS);
    const enum outcome outcome =
        online_if_due(cluster, world_code_check(cluster, start_cluster(cluster, timeout_s)));
    offline_report(cluster->hosts.reach, cluster->shown);
    TRY(outcome);
    history_begin(cluster);
    return OUTCOME_OK;
}

const struct command cmd_start = {
    .name = "start",
    .form = "DIR [OPTIONS]",
    .summary = "boot all nodes, and wait until the world answers",
    .details = "Programs resume where they were when the cluster stopped. It waits for as long as "
               "a node makes progress, and 60 seconds more. A world with code from before the "
               "previous release gets a live update.",
    .options = {&timeout_option},
    .example = "start demo --timeout 120",
    .refresh = REFRESH_HOSTS,
    .deadline = &timeout_option,
    .with = run_start,
};
