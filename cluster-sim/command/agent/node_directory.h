/* What a host keeps of its node: a folder like a cluster's (cluster.h), with this one node in it.
 *
 *   FOLDER/cluster nodeN/...   as in a cluster's folder; `accel kvm` is dropped where it is unsafe
 *   FOLDER/node                which node this is, and of which `cluster` in its bundle
 *   FOLDER/agent.lock          held by the agent (agent.h)
 *   FOLDER/monitor.pub         the public key of who may look (monitor.h); `none`: nobody may
 *   FOLDER/monitor.revoked     the keys that it has replaced
 *   FOLDER/nodeN/boot.conf.before   what the last bundle replaced
 *   FOLDER/bundle.part         what has come of a bundle that the owner sends
 *   FOLDER/next                the same files, made of it: they wait to take the place of these
 *
 * The folder is made whole or not at all, together with the node's first disk. So where it stands,
 * that disk was made, and one that is missing there is lost: it becomes a blank one, never another
 * first one (NO-AMNESIA), unless the owner sends one, for a cluster that begins anew. Who takes a node away from its host leaves the folder with `cluster` and
 * `node` for the same reason. */
#ifndef EIDOLON_COMMAND_AGENT_NODE_DIRECTORY_H
#define EIDOLON_COMMAND_AGENT_NODE_DIRECTORY_H

#include <limits.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* Enter the folder of the node whose bundle, or whose folder, is at `path`, and make it the working
 * directory. A bundle makes the folder first, or brings its files up to date; the disk stays.
 * `place`: where it is to be; NULL: /var/lib/eidolon for root, else in the user's own state folder.
 * `force`: also if the bundle is out of date (stale_bundle.h).
 * `*changed`: a node that runs does not have these files yet.
 * FAILED: said; nothing half-made stays. */
MUST_CHECK enum outcome node_directory_enter(struct cluster *cluster, unsigned *node,
                                             const char *path, const char *place, bool force,
                                             bool *changed);

/* Is `path` a folder, and so no bundle? */
MUST_CHECK bool node_directory_is(const char *path);

/* Enter one that is there, and change nothing. NOT_FOUND: there is none; said. */
MUST_CHECK enum outcome node_directory_find(struct cluster *cluster, unsigned *node,
                                            const char *path, const char *place);

/* Hold the folder as the node's only agent, until the process ends. FAILED: there is one; said. */
MUST_CHECK enum outcome node_directory_hold(const struct cluster *cluster, unsigned node);

/* Another bundle for the node, which is down, in three steps. KEEP: make of NODE_DIRECTORY_PART what
 * waits. TAKE: let that take its place; *cluster is what it says then. If the host fails amid it, the
 * same again finishes it. DROP: remove what waits. FAILED: said. */
#define NODE_DIRECTORY_PART "bundle.part"
#define NODE_DIRECTORY_NEXT "next"
#define NODE_DIRECTORY_MONITOR "monitor.pub"
#define NODE_DIRECTORY_REVOKED "monitor.revoked"
MUST_CHECK enum outcome node_directory_keep(const struct cluster *cluster, unsigned node);
MUST_CHECK enum outcome node_directory_take(struct cluster *cluster, unsigned node);
void node_directory_drop(unsigned node);
bool node_directory_waits(void);

/* Remove keys, disk and logs of the node; what tells that its first disk was made stays. */
void node_directory_erase(unsigned node);

#endif
