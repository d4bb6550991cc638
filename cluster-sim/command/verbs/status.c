#include "cluster-sim/command/verbs/status.h"

#include <string.h>

#include "cluster-sim/command/agent/node_status.h"
#include "cluster-sim/command/client/status_ask.h"
#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/nodes/system_look.h"
#include "cluster-sim/command/state/defaults.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_print.h"

static struct cluster_status status;

enum outcome command_status(const struct cluster *cluster, const char *form)
{
    bool json = form != NULL && strcmp(form, "json") == 0;
    unsigned here = node_identity_here();
    if (here != 0) {
        return form != NULL && strcmp(form, "prometheus") == 0
                   ? node_identity_refuse(cluster, here)
                   : node_status_print(cluster, here, json);
    }
    status_collect(cluster, &status);
    status_conditions_judge(&status);
    if (status.world_answers && !monitor_is_here() && defaults_of(cluster)->has_prompt) {
        status_world_ask(cluster, &status);
    }
    bool may_ask =
        !defaults_of(cluster)->has_passive_status || form == NULL || strcmp(form, "table") == 0;
    if (cluster->world_program == BOOT_WORLD_LINUX && may_ask && status.background_alive &&
        strcmp(status.world_state, "running") == 0) {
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
    return status_outcome(&status);
}
