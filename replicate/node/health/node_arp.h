/* ARP probes of the world's network: whether the gateway answers, and whether another
 * machine has the world's address. The world takes no part, so this causes no epoch.
 *
 *   1. After a start of the whole cluster, the leader probes the address before the world runs
 *      (RFC 5227). The address is then *claimed*. Peers pass that on, so a failover never waits.
 *   2. While another machine answers for an unclaimed address, the world waits. An answer from the
 *      gateway is only reported: it may be proxy ARP, which would stop the world for good.
 *   3. A claimed address is kept. The leader reports a conflict.
 *   4. Each node probes the gateway once a second. While no node gets an answer, probes are rare: a
 *      router that boots could take one for a rival's claim to its own address.
 *   5. A leader that hears a majority announces the address once a second. An idle world sends
 *      nothing else that would correct a wrong entry in a switch or an ARP cache.
 *
 * Nothing is probed in a local cluster, whose network is private. */
#ifndef EIDOLON_REPLICATE_NODE_ARP_H
#define EIDOLON_REPLICATE_NODE_ARP_H

#include <stdbool.h>
#include <stdint.h>

struct boot_network;
struct node;
struct node_answer;

/* After this many unanswered probes in a row, the target counts as absent. */
enum { ARP_MISSES = 3 };

enum gateway_state {
    GATEWAY_NONE, /* there is none, or its state is not known yet */
    GATEWAY_OK,
    GATEWAY_LOST,   /* it has answered before, or it answers a peer */
    GATEWAY_SILENT, /* as far as is known, it has never answered */
};

struct arp_target {
    uint8_t mac[6];           /* of its last packet */
    bool is_awaited;          /* the last probe has no answer yet */
    uint32_t answers, misses; /* in a row */
    uint64_t probed_ns;
};

struct node_arp {
    const struct boot_network *network; /* NULL: nothing is probed */
    struct arp_target gateway, rival, asked;
    uint8_t asked_address[4];
    enum gateway_state gateway_state;
    bool has_gateway, gateway_was_heard, peer_hears_gateway;
    bool is_claimed, has_conflict;
    uint64_t announce_ns; /* of the next announcement; 0: it does not lead */
    uint64_t due_ns;
};

/* Between node_create and node_start. `network` may be NULL, and is borrowed for ever. */
void node_arp_set_network(struct node *node, const struct boot_network *network);
/* May the world use its address? */
bool node_arp_is_claimed(const struct node *node);

/* The management command `arp`. */
void node_arp_command(struct node *node, const struct node_answer *answer, const char *text);

void node_arp_tick(struct node *node);
uint64_t node_arp_deadline_ns(const struct node *node);

#endif
