/* Requests to the agents on a cluster's hosts (include/agent.h), sent through the background
 * process. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_AGENTS_H
#define EIDOLON_COMMAND_AGENTS_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"
#include "crypto/identity.h"

/* Is each node's QEMU up? Sets pid, absence and host_silent of all nodes. */
void agents_collect(const struct cluster *cluster, struct cluster_status *status);

/* Mark all nodes as unknown, because the background process is unavailable. */
void agents_unasked(const struct cluster *cluster, struct cluster_status *status);

/* Refuse the command `what` if a host that answers has newer keys or sizes than this directory, or,
 * with `sends_kept_kernel`, another release. `status` was just collected. FAILED: reported. */
MUST_CHECK enum outcome agents_require_current(const struct cluster *cluster,
                                               const struct cluster_status *status,
                                               const char *what, bool sends_kept_kernel);

/* Start a node, and return when its QEMU runs. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome agents_start_node(const struct cluster *cluster, unsigned node);

/* Send `verb` to the node's agent: leave, stop, kill, lose-disk or `lose-disk keep`. For an old
 * agent, leave falls back to stop. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome agents_send_to_node(const struct cluster *cluster, unsigned node,
                                            const char *verb);

/* Resize a stopped node to the sizes of `cluster`. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome agents_resize_node(const struct cluster *cluster, unsigned node);
/* As check_sizes of struct node_ops. */
MUST_CHECK enum status agents_check_sizes(const struct cluster *cluster, unsigned node);

/* Upload a kernel for the node's next start. FAILED, TIMED_OUT: reported; the old one stays. */
MUST_CHECK enum outcome agents_give_kernel(const struct cluster *cluster, unsigned node,
                                           const char *path);

/* Stage the bundles of the cluster in `directory` on the hosts of stopped nodes
 * (migration_hosts.h), except the `absent` ones (may be NULL). A staged bundle blocks the node's
 * start: the starting command has it installed if the node is not known yet (bundle.h), or else
 * dropped. FAILED, TIMED_OUT: reported; some hosts may have theirs. */
MUST_CHECK enum outcome agents_give_bundles(const struct cluster *cluster, const char *directory,
                                            const bool absent[COMMAND_NODES_MAX + 1]);

/* Drop the staged bundles on all hosts. FAILED: a host is unreachable or too old; reported. */
MUST_CHECK enum outcome agents_drop_bundles(const struct cluster *cluster);

/* Send `verb` (start or stop) to all at once. Silent hosts are reported, and counted in *silent. */
void agents_send_to_all(const struct cluster *cluster, const char *verb, unsigned *silent);

/* Add all agents' events from `since_ms` on. `reasons`: for each node why its events are missing,
 * or NULL; valid until the next call. */
void agents_list_events(const struct cluster *cluster, struct event_list *list, uint64_t since_ms,
                        const char *reasons[COMMAND_NODES_MAX]);

/* Make `public_key` the read-only key (monitor.h), revoking the previous one. DEGRADED: a host was
 * not updated. FAILED: this key was revoked. Both are reported. */
MUST_CHECK enum outcome agents_send_monitor(const struct cluster *cluster,
                                            const uint8_t public_key[IDENTITY_PUBLIC_BYTES]);

/* Record the time of a backup on all reachable hosts. */
void agents_note_backup(const struct cluster *cluster);

/* Print the node's log. FAILED: reported. */
MUST_CHECK enum outcome agents_print_log(const struct cluster *cluster, unsigned node);

#endif
