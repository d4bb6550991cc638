/* `eidolon log DIR NODE`: prints a node's log. */
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"

static const struct command_option service_option = {
    "--service", "NAME", .help = "a service in the world (required unless NODE is given)"};

static enum outcome run_log(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    const char *service = arguments_option(arguments, &service_option);
    if (service != NULL) {
        return monitor_is_here() ? monitor_refuse(cluster) : services_print_log(cluster, service);
    }
    TRY(cluster_parse_node(cluster, arguments_word(arguments, 1), &node));
    /* On the node's own host its log is a file. */
    const struct node_ops *ops = node_identity_here() == node ? &node_ops_local : node_ops(cluster);
    return ops->print_log(cluster, node);
}

const struct command cmd_log = {
    .name = "log",
    .form = "DIR NODE|OPTION",
    .summary = "print the log of a node or of a service",
    .options = {&service_option},
    .example = "log demo --service nginx",
    .looks = true,
    .with = run_log,
};
