/* A node's guard: a packet filter on its link, while the cluster has an old background process.
 *
 * A background process of release 0.2.0 lets every program of a world use terminals (admission.h),
 * and cannot be replaced without ending its connections. So a node that starts beside one has its
 * NIC at nodeN/card.sock, and the guard process serves nodeN/net.sock. It forwards all frames but
 * two kinds of SYN, which it resets: from the world to an old process's terminal, and from a
 * gateway to the world's terminal. It also applies syn_watch.h, which the old process lacks.
 *
 * A guard holds no connection, and ends with its QEMU. If it dies, its node has no network. Works
 * in the cluster's directory. */
#ifndef EIDOLON_COMMAND_GUARD_H
#define EIDOLON_COMMAND_GUARD_H

#include <stdbool.h>
#include <sys/types.h>

#include "cluster-sim/command/state/cluster.h"

#define GUARD_CARD_FILE "card.sock"

/* Does the cluster have an old background process now? `*pid`, unless NULL, is set if so. */
bool guard_is_needed(pid_t *pid);

/* Was the node started with its NIC at GUARD_CARD_FILE? */
bool guard_is_wired(unsigned node);

/* Start the node's guard unless it runs. Its QEMU must have been started. FAILED: reported. */
MUST_CHECK enum outcome guard_start(const struct cluster *cluster, unsigned node);

/* End the guard, if there is one, and remove its files. For a node whose QEMU has ended. */
void guard_end(unsigned node);

#endif
