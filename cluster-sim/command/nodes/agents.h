/* What commands ask of the agents on a cluster's hosts (include/agent.h), by way of the background
 * process. Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_AGENTS_H
#define EIDOLON_COMMAND_AGENTS_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"
#include "crypto/identity.h"

/* Is each node's QEMU up? Sets pid, absence and host_silent of all nodes. */
void agents_collect(const struct cluster *cluster, struct cluster_status *status);

/* The background process, which would ask them, cannot be had: nobody knows. */
void agents_unasked(const struct cluster *cluster, struct cluster_status *status);

/* Refuse the command `what` if a host that answers has newer keys or sizes than this directory, or,
 * with `sends_kept_kernel`, another release. `status` was just collected. FAILED: reported. */
MUST_CHECK enum outcome agents_require_current(const struct cluster *cluster,
                                               const struct cluster_status *status,
                                               const char *what, bool sends_kept_kernel);

/* Start a node, and return when its QEMU runs. FAILED, TIMED_OUT: said. */
MUST_CHECK enum outcome agents_start_node(const struct cluster *cluster, unsigned node);

/* `verb`: leave, stop, kill, lose-disk or `lose-disk keep`. An agent that is too old for the first
 * takes it for the second. FAILED, TIMED_OUT: said. */
MUST_CHECK enum outcome agents_report_node(const struct cluster *cluster, unsigned node,
                                           const char *verb);

/* Let the host give its node, which is down, the sizes of `cluster`. FAILED, TIMED_OUT: said. */
MUST_CHECK enum outcome agents_resize_node(const struct cluster *cluster, unsigned node);
/* As check_sizes of struct node_ops. */
MUST_CHECK enum status agents_check_sizes(const struct cluster *cluster, unsigned node);

/* Give the host the kernel `path`, which the node takes at its next start. FAILED, TIMED_OUT: said;
 * it keeps the old one. */
MUST_CHECK enum outcome agents_give_kernel(const struct cluster *cluster, unsigned node,
                                           const char *path);

/* The way of another world to hosts whose nodes are down (migration_hosts.h): each gets its bundle of
 * the cluster in `folder`, which waits there; but those of the nodes that `absent` names, unless it is
 * NULL. Until it is taken the node does not start: whoever
 * starts it has the host take it, if the node is not known yet (bundle.h), or drop it. FAILED,
 * TIMED_OUT: said; then some may have theirs, and others not. */
MUST_CHECK enum outcome agents_give_bundles(const struct cluster *cluster, const char *directory,
                                            const bool absent[COMMAND_NODES_MAX + 1]);

/* Let all hosts drop what waits there. FAILED: one does not answer, or is of a release that cannot do
 * all this; said. */
MUST_CHECK enum outcome agents_drop_bundles(const struct cluster *cluster);

/* `verb` (start or stop) to all at once. Hosts that do not answer are told of; `*silent` is their
 * number. */
void agents_report_all(const struct cluster *cluster, const char *verb, unsigned *silent);

/* Add what all agents know of the past, from `since_ms` on. `reasons`: for each node why that is not
 * known; NULL: it is. They hold until the next call. */
void agents_list_events(const struct cluster *cluster, struct event_list *list, uint64_t since_ms,
                        const char *reasons[COMMAND_NODES_MAX]);

/* From now on who holds `public_key` may look (monitor.h), and who held another one may not any more.
 * DEGRADED: a host did not hear of it. FAILED: the key was revoked. Both are reported. */
MUST_CHECK enum outcome agents_report_monitor(const struct cluster *cluster,
                                              const uint8_t public_key[IDENTITY_PUBLIC_BYTES]);

/* A backup was made: let all hosts that answer know. */
void agents_note_backup(const struct cluster *cluster);

/* Print the node's log. FAILED: said. */
MUST_CHECK enum outcome agents_print_log(const struct cluster *cluster, unsigned node);

#endif
