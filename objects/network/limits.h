/* The bounds of the network that depend on the world's size. ../core/world_bounds.h has the sizes
 * of the static pools, which every world has. */
#ifndef OBJECTS_NETWORK_LIMITS_H
#define OBJECTS_NETWORK_LIMITS_H

#include "objects/core/limits.h"

/* World memory per allowed socket. An idle one takes about 1.5 KiB. */
#define TCP_WORLD_BYTES_PER_SOCKET (16u << 10)
#define TCP_SOCKETS_MAX 49152u /* see the assertion below */
/* These two tables are as large as TCP's, up to a bound: lwIP searches them for each datagram or
 * SYN. Ordinary users' UDP sockets cannot take all 16,384 ephemeral ports. */
#define UDP_SOCKETS_MAX 16384u
#define TCP_LISTENERS_MAX 8192u
#define TCP_HASH_BUCKETS 16384u

/* Socket data may use the world's memory divided by this. */
#define NETWORK_SHARED_PARTS 8u
#define NETWORK_SHARED_BYTES_MAX (256u << 20) /* a world can be much larger than a node's RAM */
/* With less than this free, unread data is charged to its local sender. It exceeds two windows. */
#define NETWORK_SHORT_BYTES (1u << 20)

/* A socket that holds no more than this can send even if the shared memory is used up. */
#define NETWORK_GUARANTEED_BYTES 4096u
#define NETWORK_GUARANTEE_COST_BYTES (8u << 10) /* with one more segment, headers and records */

/* The end of the static heap, which is used only if malloc fails. */
#define NETWORK_HEAP_RESERVE_BYTES \
    (NETWORK_MEMORY_KEPT_BYTES + NETWORK_MEMORY_OF_ROOT_BYTES + NETWORK_SHORT_BYTES)

/* Replies to UDP (firewall.h). A full bucket drops the flow that expires first. */
#define FIREWALL_BUCKETS 256u
#define FIREWALL_BUCKET_FLOWS 16u
#define FIREWALL_FLOW_S 180u    /* RFC 4787 asks a NAT for at least two minutes */
#define FIREWALL_DISCOVERY_S 6u /* after a broadcast or multicast; SSDP's replies may wait five */

/* After a failover (recovery.h). */
#define NETWORK_RECOVERY_MS 5000u /* of duplicate ACKs; by then a peer's own timer is faster */
#define RECOVERY_ACTIVE_TICKS 4u  /* two seconds; an upload is not silent for longer */
#define RECOVERY_SLOTS_KEPT (ABI_FRAME_SLOTS / 2) /* of the transmit ring, for replies */
#define RECOVERY_PAUSE_MS 50u /* between batches of ACKs, so that most epochs have none */

_Static_assert(TCP_SOCKETS_MAX + NETWORK_CONNECTIONS_MAX + TCP_LISTENERS_MAX +
                       NETWORK_LISTENERS_MAX <=
                   65535,
               "a port counts them in 16 bits");

#endif
