#include "cluster-sim/command/upgrade/upgrade_finalize.h"

#include <signal.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/rolling.h"

enum { POLL_MS = 100 };

static struct cluster_status status;

static enum outcome check_nodes(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (about->state != NODE_UP) {
            return outcome_fail(OUTCOME_DEGRADED,
                                "cannot finalize: it needs all nodes up, and node %u is not: %s; "
                                "nothing was changed; if it is lost, `node replace` finalizes too; "
                                "look at: %s status %s",
                                node, about->reason, command_name(), cluster->shown);
        }
        if (about->kernel.is_trial) {
            return outcome_fail(OUTCOME_FAILED,
                                "cannot finalize: node %u runs its kernel on trial, and may fall "
                                "back; nothing was changed; first run: %s upgrade %s",
                                node, command_name(), cluster->shown);
        }
        if (!about->can_finalize) {
            return outcome_fail(OUTCOME_FAILED,
                                "cannot finalize: node %u runs the older release %s; nothing was "
                                "changed; first run: %s upgrade %s",
                                node, about->release, command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* The first node that is not finalized, or has not connected again. 0: there is none. */
static unsigned find_pending(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (!about->is_finalized || about->state != NODE_UP || !about->majority) {
            return node;
        }
    }
    return 0;
}

enum outcome upgrade_finalize(const struct cluster *cluster)
{
    static struct background_call call;
    TRY(operation_claim(cluster, "upgrade --finalize"));
    TRY(rolling_begin(cluster, &status, "upgrade", "only running nodes can be finalized"));
    (void)signal(SIGINT, SIG_DFL); /* the nodes finish by themselves */
    (void)signal(SIGTERM, SIG_DFL);
    TRY(check_nodes(cluster));
    if (find_pending(cluster) == 0) {
        printf("nothing to do: the cluster is finalized already\n");
        return OUTCOME_OK;
    }
    const uint64_t deadline_ms = clock_ms() + COMMAND_UPGRADE_NODE_MS;
    for (unsigned node; (node = find_pending(cluster)) != 0; status_collect(cluster, &status)) {
        const enum status result =
            node_request(&call, node, COMMAND_MANAGEMENT_DEADLINE_MS, "finalize");
        if (clock_ms() > deadline_ms) {
            return outcome_fail(
                OUTCOME_TIMED_OUT,
                "node %u has not finished finalizing: %s; look at `%s status %s`, "
                "then run this command again",
                node, result == STATUS_OK ? "it has no majority" : status_sentence(result),
                command_name(), cluster->shown);
        }
        sleep_ms(POLL_MS);
    }
    printf("the cluster is finalized: it uses the formats of release 0.12\n");
    return OUTCOME_OK;
}
