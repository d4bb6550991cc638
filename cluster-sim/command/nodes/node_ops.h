/* What commands do with nodes: one table, filled for this machine (node_ops_local.c) and for hosts
 * (node_ops_hosts.c). All functions work in the cluster's directory, and report their failures. */
#ifndef EIDOLON_COMMAND_NODES_NODE_OPS_H
#define EIDOLON_COMMAND_NODES_NODE_OPS_H

#include <limits.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/nodes/log_cursor.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"

struct agent_change;
struct agent_settings;
struct cluster_secrets;
struct cluster_status;
struct event_list;
struct store_source;
struct world_source;

struct node_ops {
    /* --- Start and stop --- */

    /* Start all nodes that are down, until `*interrupted` is set. Needs the lock and the background
     * process. DEGRADED: some cannot be started, but a majority may run. */
    enum outcome (*start_all)(const struct cluster *cluster,
                              const volatile sig_atomic_t *interrupted);
    /* End all at once, like a power failure, with `note` as the reason. Needs the lock.
     * DEGRADED: hosts that do not answer may have nodes that run. */
    enum outcome (*halt_all)(const struct cluster *cluster, const char *note);
    /* The same without the `absent` nodes, whose hosts are lost. Takes the lock if it needs it. */
    enum outcome (*halt_present)(struct cluster *cluster, const char *note,
                                 const bool absent[COMMAND_NODES_MAX + 1]);
    /* `node start`, `stop`, `kill` and `lose-disk`. They take the lock if they need it. */
    enum outcome (*start)(struct cluster *cluster, unsigned node);
    enum outcome (*stop)(struct cluster *cluster, unsigned node);
    enum outcome (*kill)(struct cluster *cluster, unsigned node);
    /* `keep`: as for create_blank_disk. */
    enum outcome (*lose_disk)(struct cluster *cluster, unsigned node, bool keep);

    /* --- Ask --- */

    /* Is it certain, without asking anybody, that no node runs? */
    bool (*none_runs)(const struct cluster *cluster);
    /* Set each node's `pid` or why it is not known, `backup_ms` and `may_have_repository`. */
    void (*survey)(const struct cluster *cluster, struct cluster_status *status);
    /* OK: a request to the node's management port may be sent. */
    enum outcome (*prepare_request)(const struct cluster *cluster, unsigned node);
    /* OK: `read_log` may be called. */
    enum outcome (*prepare_log)(const struct cluster *cluster, unsigned node);
    log_read *read_log;
    /* Add all nodes' events from `since_ms` on. `reasons`: for each node why they are missing. */
    enum outcome (*list_events)(const struct cluster *cluster, struct event_list *list,
                                uint64_t since_ms, const char *reasons[COMMAND_NODES_MAX]);
    /* Record the time of a backup for `status`. `is_file`: it is in no repository. */
    void (*note_backup)(const struct cluster *cluster, bool is_file);

    /* --- Files --- */

    /* Write the first disk of a new node. Returns 0 or an errno value. */
    int (*write_first_disk)(const struct cluster *cluster, const struct cluster_secrets *secrets,
                            unsigned node);
    /* Open the node's disk for reading; `source` owns it. Not reported: `reason` says why not. */
    enum status (*open_disk)(const struct cluster *cluster, struct world_source *source,
                             unsigned node, struct store_source *disk,
                             char reason[REASON_BYTES_MAX]);
    /* Give the node, which is down, the sizes of `cluster`. */
    enum outcome (*resize)(const struct cluster *cluster, unsigned node);
    /* OK: the node runs with the cluster's sizes. STALE: anything else. */
    enum status (*check_sizes)(const struct cluster *cluster, unsigned node);
    /* What the node gets at its next start (include/agent/settings.h). */
    enum outcome (*read_settings)(const struct cluster *cluster, unsigned node,
                                  struct agent_settings *settings);
    /* Change that; the node may be running. The caller updates the cluster's directory, which is
     * all that a local node starts from. */
    enum outcome (*configure)(const struct cluster *cluster, unsigned node,
                              const struct agent_change *change);
    /* The kernel that the node runs. False: it is down, or that file is gone. */
    bool (*find_kernel)(const struct cluster_status *status, unsigned node, char path[PATH_MAX]);
    /* Let the node, which is down, take `cluster->kernel` at its next start. */
    enum outcome (*give_kernel)(const struct cluster *cluster, unsigned node);
    /* Replace the files of all but the `absent` nodes with those of MIGRATION_NEXT (swap.h). */
    enum outcome (*replace_all)(const struct cluster *cluster,
                                const bool absent[COMMAND_NODES_MAX + 1]);

    /* --- Reach the world --- */

    /* Where this machine reaches its ssh server. */
    enum outcome (*find_ssh)(const struct cluster *cluster, char address[INET_ADDRSTRLEN],
                             unsigned *port);
};

extern const struct node_ops node_ops_local, node_ops_hosts;

static inline const struct node_ops *node_ops(const struct cluster *cluster)
{
    static const struct node_ops *const by_placement[PLACEMENT_KINDS] = {
        [PLACEMENT_LOCAL] = &node_ops_local, [PLACEMENT_HOSTS] = &node_ops_hosts};
    return by_placement[placement_of(cluster)->kind];
}

#endif
