#include "cluster-sim/command/status/status_sizes.h"

#include <stdio.h>

#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/placement.h"

/* An agent reports the sizes of its node's next start. */
static bool differs_on_host(const struct cluster *cluster, const struct settings_survey *survey,
                            unsigned node)
{
    const struct agent_settings *own = &survey->of[node];
    if (own->memory_mib == 0 || survey->directory_lags) {
        return false; /* bare metal, or no answer; or the directory has missed a `resize` */
    }
    return own->memory_mib != cluster_node_memory_mib(cluster, node) ||
           own->cores_limit != cluster->member[node - 1].cores ||
           (own->needs_restart && node_ops(cluster)->check_sizes(cluster, node) == STATUS_STALE);
}

static void raise_pending(const struct cluster *cluster, unsigned node, struct condition *pending)
{
    static char steps[COMMAND_NODES_MAX + 1][CONDITION_TEXT_BYTES];
    char cores[24] = "";
    if (cluster_cores(cluster) > 1) {
        (void)snprintf(cores, sizeof cores, " --cores %u", cluster_node_cores(cluster, node));
    }
    (void)snprintf(pending->text, sizeof pending->text,
                   "node %u does not run with the memory and cores that the roster gives it", node);
    (void)snprintf(steps[node], sizeof steps[node],
                   "restart it with them: eidolon node set DIR %u --memory %u%s\n", node,
                   cluster_node_memory_mib(cluster, node), cores);
    pending->first_step = steps[node];
}

void status_sizes_derive(const struct cluster *cluster, struct cluster_status *status)
{
    struct settings_survey survey;
    if (cluster->generation == 0 || monitor_is_here() || status->operation.holder != 0 ||
        operation_find_abandoned(&status->operation) != OPERATION_KINDS) {
        return;
    }
    node_settings_survey(cluster, node_settings_reachable(cluster, status), &survey);
    FOR_EACH_NODE (node, cluster->members & ~cluster->leaving) {
        struct node_status *about = &status->nodes[node];
        if (about->answered &&
            (placement_of(cluster)->has_agents
                 ? differs_on_host(cluster, &survey, node)
                 : !grow_has_machine(cluster, node) && qemu_running(node, NULL))) {
            raise_pending(cluster, node, &about->conditions[CONDITION_SIZES_PENDING]);
        }
    }
}
