/* A node's state directory on its host: laid out like a cluster's (cluster.h), with one node.
 *
 *   cluster, nodeN/...      as in a cluster's directory
 *   node                    the node's number, and the checksum of its bundle's `cluster`
 *   agent.lock              held by the agent (agent.h)
 *   monitor.pub             the public key for read-only access (monitor.h), or `none`
 *   follow.pub              the same for `backup --follow` on another machine
 *   monitor.revoked         the keys that these have replaced
 *   nodeN/boot.conf.before  the configuration that the last bundle replaced
 *   seed.next               identities that wait for a roster (include/agent/settings.h)
 *   changed                 exists if `agent configure` has changed the node since its start
 *   operation               the record of operations (state/operation_file.h)
 *   bundle.part             a bundle that the owner is uploading
 *   next                    that bundle's files, staged to replace these
 *
 * The directory is created atomically with the node's first disk. So a disk that is missing from it
 * was lost, and is replaced by a blank disk, never by another first one (NO-AMNESIA), unless the
 * owner sends one to reinitialize the cluster. For the same reason `cluster` and `node` remain when
 * a node is removed from its host. */
#ifndef EIDOLON_COMMAND_AGENT_NODE_DIRECTORY_H
#define EIDOLON_COMMAND_AGENT_NODE_DIRECTORY_H

#include <limits.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* Change into the directory of a node. `path` is that directory, or a bundle, from which it is
 * first created or updated; an existing disk is kept.
 * `place`: its location; NULL: /var/lib/eidolon for root, else the user's state directory.
 * `force`: accept an outdated bundle (stale_bundle.h). `*changed`: a running node does not use
 * these files yet. FAILED: reported; no partial directory remains. */
MUST_CHECK enum outcome node_directory_enter(struct cluster *cluster, unsigned *node,
                                             const char *path, const char *place, bool force,
                                             bool *changed);

/* Is `path` a directory, as opposed to a bundle? */
MUST_CHECK bool node_directory_is(const char *path);

/* Change into an existing node directory without modifying it. NOT_FOUND: reported. */
MUST_CHECK enum outcome node_directory_find(struct cluster *cluster, unsigned *node,
                                            const char *path, const char *place);

/* Lock the directory until the process exits. FAILED: another agent holds it; reported. */
MUST_CHECK enum outcome node_directory_hold(const struct cluster *cluster, unsigned node);

/* Replace the bundle of a stopped node. `keep` unpacks NODE_DIRECTORY_PART into staged files.
 * `take` installs them and reloads *cluster; after a crash, call it again to finish. `drop` deletes
 * them. FAILED: reported. */
#define NODE_DIRECTORY_PART "bundle.part"
#define NODE_DIRECTORY_NEXT "next"
#define NODE_DIRECTORY_SEED "seed.next"
#define NODE_DIRECTORY_CHANGED "changed"
#define NODE_DIRECTORY_MONITOR "monitor.pub"
#define NODE_DIRECTORY_FOLLOW "follow.pub"
#define NODE_DIRECTORY_REVOKED "monitor.revoked"
MUST_CHECK enum outcome node_directory_keep(const struct cluster *cluster, unsigned node);
MUST_CHECK enum outcome node_directory_take(struct cluster *cluster, unsigned node);
void node_directory_drop(unsigned node);
bool node_directory_waits(void);

/* Remove the node's keys, disk and logs, but not the record that its first disk was created. */
void node_directory_erase(unsigned node);

#endif
