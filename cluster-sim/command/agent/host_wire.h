/* Connects a node's NIC to the network through a Linux bridge of its host.
 *
 *   --bridge BRIDGE, as root    we add a tap device to the bridge, and delete it at exit
 *   --bridge BRIDGE, otherwise  qemu-bridge-helper, if the host allows this user to use it
 *   --tap TAP                   an existing tap device that is already on a bridge
 *
 * The NIC takes the bridge's MTU, so paths with an MTU below 1500 work. */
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

/* Store the names from the command line; one of them is NULL. USAGE: reported. */
MUST_CHECK enum outcome host_wire_name(struct host_wire *wire, const char *bridge, const char *tap);

/* Check that the named device exists and is usable. FAILED: reported, with advice. */
MUST_CHECK enum outcome host_wire_check(struct host_wire *wire);

/* Whether the bridge would drop tagged frames: a tap device that is created at each start is no
 * member of any VLAN. The owner configures a named tap device. */
bool host_wire_drops_tags(const struct host_wire *wire);
#define HOST_WIRE_DROPS_TAGS                                                                  \
    "the host's bridge filters VLANs; set its vlan_filtering to 0, or install the node with " \
    "--tap and a tap device that is in the VLAN (see the manual's page `networking`)"

/* Set up the device for the NIC of `node`. Idempotent. FAILED: reported, with advice. */
MUST_CHECK enum outcome host_wire_join(struct host_wire *wire, const struct cluster *cluster,
                                       unsigned node);

/* Call periodically: reattaches our tap device if a network restart has recreated the bridge. */
void host_wire_tend(struct host_wire *wire);

/* Delete the tap device if we created it. */
void host_wire_leave(struct host_wire *wire);

#endif
