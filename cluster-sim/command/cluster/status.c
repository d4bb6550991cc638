/* `eidolon status`. */
#include <string.h>

#include "cluster-sim/command/agent/node_status.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/client/status_ask.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_follow.h"
#include "cluster-sim/command/status/status_keys.h"
#include "cluster-sim/command/status/status_operation.h"
#include "cluster-sim/command/status/status_print.h"
#include "cluster-sim/command/status/status_sizes.h"
#include "include/disk/boot_config.h"

static const struct command_option format_option = {
    "-o", "table|json|prometheus", .help = "output format", .fallback = "table", OPTION_OUTPUT};
static const struct command_option passive_option = {
    "--passive", .help = "leave out the world's programs and services, so as not to wake it"};

static struct cluster_status status;

/* The outcome is the cluster's state, except for prometheus, which has that in its samples. */
static enum outcome command_status(struct cluster *cluster, const struct arguments *arguments)
{
    const char *form = arguments_option(arguments, &format_option);
    bool json = form != NULL && strcmp(form, "json") == 0;
    unsigned here = node_identity_here();
    if (here != 0) {
        return form != NULL && strcmp(form, "prometheus") == 0
                   ? node_identity_refuse(cluster, here)
                   : node_status_print(cluster, here, json);
    }
    const enum outcome refreshed = roster_client_refresh(cluster, &status);
    node_settings_refresh(cluster, &status, true);
    status_keys_derive(cluster, &status);
    status_operation_derive(cluster, &status);
    status_sizes_derive(cluster, &status);
    status_follow_derive(cluster, &status);
    cold_marker_complete_status(&status);
    status_conditions_judge(&status);
    if (status.world_answers && !monitor_is_here()) {
        status_world_ask(cluster, &status);
    }
    if (cluster->world_program == BOOT_WORLD_LINUX && !arguments_has(arguments, &passive_option) &&
        status.background_alive && strcmp(status.world_state, "running") == 0) {
        system_look(status.attach_port, COMMAND_STATUS_DEADLINE_MS, &status.system);
    }
    if (json) {
        status_print_json(cluster, &status);
    } else if (form != NULL && strcmp(form, "prometheus") == 0) {
        system_look_add_tables(status.attach_port, COMMAND_STATUS_DEADLINE_MS, &status.system);
        status_print_prometheus(cluster, &status);
        return OUTCOME_OK; /* a collector discards the output of a command that fails */
    } else {
        status_print_table(cluster, &status);
    }
    return status.state == CLUSTER_OK ? refreshed : status_outcome(&status);
}

const struct command cmd_status = {
    .name = "status",
    .form = "DIR [OPTIONS]",
    .summary = "show the health of the nodes and the world",
    .details =
        "Also says what to do about each problem. The exit code is 3 if the cluster is degraded, "
        "and 4 if it has no quorum or is stopped. With -o prometheus it is 0 in every state.",
    .options = {&format_option, &passive_option},
    .example = "status demo -o json",
    .looks = true,
    .with = command_status,
};
