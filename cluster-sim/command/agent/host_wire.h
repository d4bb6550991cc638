/* How the card of a node on a host of its own reaches the wire: through a bridge of that host.
 *
 *   --bridge BRIDGE, as root    a tap of ours is put on the bridge, and taken away at the end
 *   --bridge BRIDGE, otherwise  QEMU's bridge helper, if the host lets this user have it
 *   --tap TAP                   a tap that somebody made and put on a bridge
 *
 * The card's longest packet is the bridge's, so that it fits paths below 1500 bytes. */
#ifndef EIDOLON_COMMAND_HOST_WIRE_H
#define EIDOLON_COMMAND_HOST_WIRE_H

#include <net/if.h>
#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

struct host_wire {
    char bridge[IFNAMSIZ]; /* empty: a tap was named */
    char tap[IFNAMSIZ];    /* empty: QEMU's helper makes it */
    bool ours;             /* the tap is made and removed by us */
    unsigned mtu;
    char netdev[96]; /* for QEMU */
};

/* Names from the command line; one of them is NULL. USAGE: said. */
MUST_CHECK enum outcome host_wire_name(struct host_wire *wire, const char *bridge, const char *tap);

/* Is what was named there, and fit for a node? FAILED: said, with what to do. */
MUST_CHECK enum outcome host_wire_check(struct host_wire *wire);

/* Make what the card of `node` needs; again and again is harmless. FAILED: said, with what to
 * do. */
MUST_CHECK enum outcome host_wire_join(struct host_wire *wire, const struct cluster *cluster,
                                       unsigned node);

/* Who restarts the host's network may have made the bridge anew: our tap goes back on it. To be
 * called now and then. */
void host_wire_tend(struct host_wire *wire);

/* Remove what we have made. */
void host_wire_leave(struct host_wire *wire);

#endif
