/* Requests to the agents on a cluster's hosts (include/agent/agent.h), sent through the background
 * process. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_AGENTS_H
#define EIDOLON_COMMAND_AGENTS_H

#include <signal.h>
#include <stdbool.h>

#include "cluster-sim/command/nodes/log_cursor.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/monitor.h"
#include "crypto/identity.h"

/* How long a bare-metal machine may take to reboot. A server's firmware needs minutes. */
enum { AGENTS_BOOT_S = 600 };

/* Does each node run? Sets what `agent status` reports, such as pid, absence and host_silent. */
void agents_collect(const struct cluster *cluster, struct cluster_status *status);

/* The release of the node's agent at the last agents_collect. Empty: it did not answer. */
const char *agents_release(unsigned node);

/* Mark all nodes as unknown, because the background process is unavailable. */
void agents_unasked(const struct cluster *cluster, struct cluster_status *status);

/* Refuse the command `what` if a host that answers has newer keys or sizes than this directory, or,
 * with `sends_kept_kernel`, another release. `status` was just collected. FAILED: reported. */
MUST_CHECK enum outcome agents_require_current(const struct cluster *cluster,
                                               const struct cluster_status *status,
                                               const char *what, bool sends_kept_kernel);

/* Start all nodes, and send first disks to bare-metal nodes that await them. Machines may still be
 * rebooting afterwards. Nodes that do not start are reported, and counted in *failures. Waiting
 * ends when a signal sets *flag. FAILED, TIMED_OUT: a first disk was not written; reported. */
MUST_CHECK enum outcome agents_start_all(const struct cluster *cluster,
                                         const volatile sig_atomic_t *flag, unsigned *failures);

/* Has a bare-metal machine booted too late for agents_start_all? If so, call that again. */
bool agents_have_latecomer(const struct cluster *cluster, const struct cluster_status *now);

/* Start a node, and return when it runs, after a reboot if need be. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome agents_start_node(const struct cluster *cluster, unsigned node);

/* Once a signal sets *flag, agents_start_node succeeds without waiting for a machine's boot. */
void agents_skip_boot_on(const volatile sig_atomic_t *flag);

/* Send `verb` to the node's agent, such as leave, stop, kill or lose-disk.
 * FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome agents_send_to_node(const struct cluster *cluster, unsigned node,
                                            const char *verb);

/* Upload a kernel for the node's next start. FAILED, TIMED_OUT: reported; the old one stays. */
MUST_CHECK enum outcome agents_give_kernel(const struct cluster *cluster, unsigned node,
                                           const char *path);

/* Stage the bundles of the cluster in `directory` on the hosts of stopped nodes,
 * except the `absent` ones (may be NULL). A staged bundle blocks the node's
 * start: the starting command has it installed if the node is not known yet (bundle.h), or else
 * dropped. FAILED, TIMED_OUT: reported; some hosts may have theirs. */
MUST_CHECK enum outcome agents_give_bundles(const struct cluster *cluster, const char *directory,
                                            const bool absent[COMMAND_NODES_MAX + 1]);

/* Send `verb` (start or stop) to all at once. Returns the number of failures. They are reported,
 * except a start's BUSY. */
unsigned agents_send_to_all(const struct cluster *cluster, const char *verb,
                            enum status replies[COMMAND_NODES_MAX + 1]);

/* Add all agents' events from `since_ms` on. `reasons`: for each node why its events are missing,
 * or NULL; valid until the next call. */
void agents_list_events(const struct cluster *cluster, struct event_list *list, uint64_t since_ms,
                        const char *reasons[COMMAND_NODES_MAX]);

/* Make `public_key` the key of that kind, revoking the previous one. DEGRADED: a host was
 * not updated. FAILED: this key was revoked. Both are reported. */
MUST_CHECK enum outcome agents_send_monitor(const struct cluster *cluster,
                                            const struct monitor_kind *kind,
                                            const uint8_t public_key[IDENTITY_PUBLIC_BYTES]);
/* FAILED, reported: an agent has not confirmed it. */
MUST_CHECK enum outcome agents_revoke_follow_key(const struct cluster *cluster);

/* Record the time of a backup on all reachable hosts. */
void agents_note_backup(const struct cluster *cluster, bool is_file);

log_read agents_read_log;

#endif
