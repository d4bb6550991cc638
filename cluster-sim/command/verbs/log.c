#include "cluster-sim/command/verbs/log.h"

#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/node_identity.h"

enum outcome command_log(const struct cluster *cluster, unsigned node)
{
    /* On the node's own host its log is a file. */
    const struct node_ops *ops = node_identity_here() == node ? &node_ops_local : node_ops(cluster);
    return ops->print_log(cluster, node);
}
