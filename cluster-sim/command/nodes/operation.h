/* The operation in progress: a command that changes a cluster in several steps.
 *
 * 1. One runs at a time. It holds DIR/upgrade.lock, and the record (include/agent/operation.h)
 *    names its directory. Other directories see it by a lease on the agents, which a thread renews.
 * 2. The record changes by compare-and-swap on each agent that answers, in the order of the nodes.
 *    So of two commands that reach a common agent, at most one gets it. No majority is needed.
 * 3. Before its first change, a command records the words that finish it. They stay until it
 *    declares itself done. If they are there and no such command runs, it is *abandoned*.
 * 4. Then only the same command, or a repair, may begin.
 *
 * A cold reboot, `object upgrade` and `keys rotate` leave no words: the world or the roster shows
 * that they are unfinished, also after a rewind.
 *
 * All functions work in the cluster's directory. Those with an outcome report their failures. */
#ifndef EIDOLON_COMMAND_NODES_OPERATION_H
#define EIDOLON_COMMAND_NODES_OPERATION_H

#include "cluster-sim/command/state/cluster.h"
#include "include/agent/operation.h"

/* Exclude other operations until this process ends. A second claim of a cluster does nothing.
 * FAILED: another one is running or abandoned. A repair waits for one in another directory. */
MUST_CHECK enum outcome operation_claim(const struct cluster *cluster, const char *verb);

/* The same for a command that only its options make a repair. */
MUST_CHECK enum outcome operation_claim_repair(const struct cluster *cluster, const char *verb);

/* Call before each change. `options` follow DIR in the command that finishes it, each after a
 * space. FAILED: that cannot be recorded, or another directory has taken over. */
MUST_CHECK enum outcome operation_step(const struct cluster *cluster, const char *verb,
                                       const char *options);

/* Nothing of the kind that `verb` changes is unfinished any more. */
MUST_CHECK enum outcome operation_done(const struct cluster *cluster, const char *verb);

/* The same, only if the unfinished command begins with `verb` and `options`. For a repetition
 * that finds nothing to work on. */
MUST_CHECK enum outcome operation_drop(const struct cluster *cluster, const char *verb,
                                       const char *options);

/* The newest record of DIR and of the agents of `nodes`. Its texts are safe to print and to type,
 * and `holder` is 0 unless that command runs. Prints nothing. */
void operation_look(const struct cluster *cluster, node_set nodes, struct agent_operation *record);

bool operation_is_unfinished(const struct cluster *cluster, node_set nodes,
                             enum operation_kind kind);

/* The first abandoned kind in such a record; OPERATION_KINDS: none. */
enum operation_kind operation_find_abandoned(const struct agent_operation *record);

#endif
