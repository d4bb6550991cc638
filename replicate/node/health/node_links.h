/* The quality of the links to peers: round-trip times, and outages that repeat.
 *
 * A node sends each peer a report once a second, and the peer echoes it at once. The report carries
 * what replicate/node/node_placement.h needs to know of a possible leader. */
#ifndef EIDOLON_REPLICATE_NODE_LINKS_H
#define EIDOLON_REPLICATE_NODE_LINKS_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/status.h"

struct node;
struct peers_message;

enum {
    LINK_REPORT_MS = 1000,
    /* The round-trip time is the minimum of this many samples, to ignore load spikes. */
    LINK_SAMPLES = 4,
    /* A link flaps after so many outages, each within LINK_CALM_MS of the one before. */
    LINK_FLAPS = 4,
    LINK_CALM_MS = 60000,
};

/* In `flags`. Unknown ones are ignored. */
enum {
    LINK_REPORT_CLAIMED = 1, /* the world's address: replicate/node/health/node_arp.h */
    LINK_REPORT_GATEWAY_LOST = 2,
    LINK_REPORT_SOUND = 4, /* these two: replicate/node/node_soundness.h */
    LINK_REPORT_UNSOUND = 8,
};

/* NODE_MESSAGE_LINK_REPORT, and NODE_MESSAGE_LINK_ECHO. */
struct link_report {
    uint64_t sent_ns;         /* by the sender's clock */
    uint64_t majority_ns;     /* node_links_majority_ns */
    uint32_t gateway_answers; /* in a row */
    uint32_t flags;
};
static_assert(sizeof(struct link_report) == 24, "layout on the wire");

struct node_link {
    struct link_report report;
    uint64_t report_ns;                    /* when it came; 0: none did over this link */
    uint64_t round_trips_ns[LINK_SAMPLES]; /* a ring */
    uint64_t sample_count;
    uint64_t boot_number, raft_id; /* a restart of the peer is no outage */
    uint64_t booted_ns;            /* when we first saw that boot */
    bool is_silent;
    uint32_t outages;
    uint64_t outage_ns; /* when the last one ended */
};

struct node_links {
    struct node_link peers[MACHINE_PEERS_MAX + 1];
    uint64_t reported_ns;
    uint32_t reported_flags;
};

/* The peer's report. NULL: none is recent, or its release sends none. */
const struct link_report *node_links_report(const struct node *node, unsigned peer);
/* The round trip that a commit would need if this node led. 0: unknown. */
uint64_t node_links_majority_ns(const struct node *node);
bool node_links_flaps(const struct node *node, unsigned peer);

void node_links_peer_up(struct node *node, unsigned peer);
/* The number is free now, or has another holder. */
void node_links_forget(struct node *node, unsigned peer);
/* INVALID: it has the wrong size. */
MUST_CHECK enum status node_links_message(struct node *node, unsigned peer,
                                          const struct peers_message *message);
/* It needs no deadline: heartbeats and keepalives wake the node. */
void node_links_tick(struct node *node);

#endif
