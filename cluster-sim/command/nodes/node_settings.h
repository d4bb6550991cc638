/* The nodes' settings (include/agent/settings.h), and their copy in the cluster's directory, in
 * which all functions work. Those with an outcome report their failures. */
#ifndef EIDOLON_COMMAND_NODES_NODE_SETTINGS_H
#define EIDOLON_COMMAND_NODES_NODE_SETTINGS_H

#include "cluster-sim/command/nodes/status/status.h"
#include "include/agent/settings.h"

/* Give *cluster the sizes and the network of `node`, in memory: for a directory that does not keep
 * them current (state/monitor.h). FAILED: reported. */
MUST_CHECK enum outcome node_settings_take(struct cluster *cluster, unsigned node);

/* For struct node_ops: by the node's agent, and by the files in the directory. */
MUST_CHECK enum outcome node_settings_ask(const struct cluster *cluster, unsigned node,
                                          struct agent_settings *settings);
MUST_CHECK enum outcome node_settings_send(const struct cluster *cluster, unsigned node,
                                           const struct agent_change *change);
MUST_CHECK enum outcome node_settings_read(const struct cluster *cluster, unsigned node,
                                           struct agent_settings *settings);
MUST_CHECK enum outcome node_settings_compare(const struct cluster *cluster, unsigned node,
                                              const struct agent_change *change);
MUST_CHECK enum status node_settings_check_sizes(const struct cluster *cluster, unsigned node);

/* Ask the node's agent, and make the change that gives it the sizes and the memory of `sizes`. */
MUST_CHECK enum outcome node_settings_plan_resize(const struct cluster *sizes, unsigned node,
                                                  struct agent_change *change);

/* Would the agent accept this change? The command `verb` has changed nothing yet. */
MUST_CHECK enum outcome node_settings_try(unsigned node, struct agent_change change,
                                          const char *verb);

struct settings_survey {
    node_set answered;
    struct agent_settings of[COMMAND_NODES_MAX + 1];
    struct agent_settings newest; /* by the revision, including the directory's */
    node_set lagging;             /* with a lower revision, or not yet restarted */
    unsigned accels;              /* a bit for each enum accel that a host reports */
    bool directory_lags;          /* a boot.conf here has a lower revision, or other values */
};

/* Ask the agents of `nodes` at once. Silent ones are left out.
 * Local nodes answer by their files. */
void node_settings_survey(const struct cluster *cluster, node_set nodes,
                          struct settings_survey *survey);

/* The nodes whose agents have answered for `status`, and have no staged bundle. */
node_set node_settings_reachable(const struct cluster *cluster,
                                 const struct cluster_status *status);

/* Give *cluster and all files of the directory the shared settings of `settings`. */
MUST_CHECK enum outcome node_settings_keep(struct cluster *cluster,
                                           const struct agent_settings *settings);

/* The same for the sizes of a cluster on hosts, which all nodes have. */
MUST_CHECK enum outcome node_settings_keep_sizes(struct cluster *cluster,
                                                 const struct cluster *sizes);

/* Record that the hosts have the cluster's `accel`. A refresh changes only a line that still has
 * this value, so it undoes no edit. */
MUST_CHECK enum outcome node_settings_note_accel(const struct cluster *cluster);

/* Refuse to start `nodes` if one has missed a change of the world's address. */
MUST_CHECK enum outcome node_settings_require_address(const struct cluster *cluster,
                                                      node_set nodes);

/* Take over what was changed from another copy of the directory. Only agents that have answered for
 * `status` are asked. Prints what it does, and any failure.
 * `is_thorough`: also take sizes that have no higher revision, which undoes an edit of them; and
 * report nodes that lag. */
void node_settings_refresh(struct cluster *cluster, const struct cluster_status *status,
                           bool is_thorough);

#endif
