#include "replicate/node/health/node_links.h"

#include <stdio.h>
#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"
#include "replicate/sorted.h"

#define MS_NS 1000000ull

enum {
    REPORT_AGE_MS_MAX = 2 * LINK_REPORT_MS,
    /* Whatever the timers are, a peer reports on its disk more often than this. */
    OUTAGE_MS = DISK_WATCH_MS + 400,
};

/* --- Facts --- */

const struct link_report *node_links_report(const struct node *node, unsigned peer)
{
    const struct node_link *link = &node->links.peers[peer];
    const bool is_recent =
        link->report_ns != 0 && node_now_ns(node) - link->report_ns <= REPORT_AGE_MS_MAX * MS_NS;
    return is_recent ? &link->report : NULL;
}

static uint64_t round_trip_ns(const struct node_link *link)
{
    uint64_t least_ns = UINT64_MAX;
    for (unsigned at = 0; at < LINK_SAMPLES && at < link->sample_count; at++) {
        least_ns = link->round_trips_ns[at] < least_ns ? link->round_trips_ns[at] : least_ns;
    }
    return least_ns;
}

uint64_t node_links_majority_ns(const struct node *node)
{
    const uint32_t needed = node_quorum(node) - 1;
    const node_set voters = node_voters(node);
    uint64_t sorted[MACHINE_PEERS_MAX];
    uint32_t count = 0;
    FOR_EACH_NODE (peer, voters) {
        if (node_links_report(node, peer) != NULL && node->links.peers[peer].sample_count > 0) {
            sorted_insert(sorted, count++, round_trip_ns(&node->links.peers[peer]));
        }
    }
    return needed == 0 || count < needed ? 0 : sorted[needed - 1];
}

bool node_links_flaps(const struct node *node, unsigned peer)
{
    return node->links.peers[peer].outages == LINK_FLAPS;
}

/* --- Reports --- */

static void send_message(struct node *node, unsigned peer, uint8_t type,
                         const struct link_report *report)
{
    const enum status status =
        peers_send(node->peers, peer, PEERS_LANE_RAFT, type, report, sizeof *report, NULL, 0);
    (void)status; /* the next one follows soon */
}

static uint32_t own_flags(const struct node *node)
{
    return node_soundness_flags(node) | (node->arp.is_claimed ? (uint32_t)LINK_REPORT_CLAIMED : 0) |
           (node->arp.gateway_state == GATEWAY_LOST ? (uint32_t)LINK_REPORT_GATEWAY_LOST : 0);
}

static void send_report(struct node *node, unsigned peer)
{
    const struct link_report report = {
        .sent_ns = node_now_ns(node),
        .majority_ns = node_links_majority_ns(node),
        .gateway_answers = node->arp.gateway.answers,
        .flags = own_flags(node),
    };
    send_message(node, peer, NODE_MESSAGE_LINK_REPORT, &report);
}

void node_links_peer_up(struct node *node, unsigned peer)
{
    const struct peers_hello *hello = peers_hello_of(node->peers, peer, PEERS_LANE_RAFT);
    struct node_link *link = &node->links.peers[peer];
    if (hello == NULL) {
        return;
    }
    /* A link that has ended was out, however briefly. */
    link->is_silent = hello->boot_number == link->boot_number && hello->raft_id == link->raft_id;
    link->booted_ns = link->is_silent ? link->booted_ns : node_now_ns(node);
    link->boot_number = hello->boot_number;
    link->raft_id = hello->raft_id;
    link->report_ns = 0;
    send_report(node, peer);
}

enum status node_links_message(struct node *node, unsigned peer,
                               const struct peers_message *message)
{
    struct node_link *link = &node->links.peers[peer];
    const uint64_t now_ns = node_now_ns(node);
    struct link_report report;
    if (message->header_bytes != sizeof report || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&report, message->header, sizeof report);
    if (message->type == NODE_MESSAGE_LINK_REPORT) {
        link->report = report;
        link->report_ns = now_ns;
        node->arp.is_claimed |= (report.flags & LINK_REPORT_CLAIMED) != 0;
        send_message(node, peer, NODE_MESSAGE_LINK_ECHO, &report);
    } else if (report.sent_ns < now_ns) {
        link->round_trips_ns[link->sample_count++ % LINK_SAMPLES] = now_ns - report.sent_ns;
    }
    return STATUS_OK;
}

/* --- Outages --- */

/* Both ends see it, and the one with the lower number reports it. */
static void report_flapping(struct node *node)
{
    const enum condition_kind kind =
        node->arp.network != NULL ? CONDITION_LINK_FLAPPING : CONDITION_LINK_STALLS;
    const unsigned self = node->boot->node_number;
    char peers[sizeof " and 1" * MACHINE_PEERS_MAX];
    size_t used = 0;
    FOR_EACH_NODE (peer, node_peers(node) & ~node_set_up_to(self)) {
        if (node_links_flaps(node, peer)) {
            used += (size_t)snprintf(peers + used, sizeof peers - used, "%s%u",
                                     used > 0 ? " and " : "", peer);
        }
    }
    if (used > 0) {
        node_condition_forget(node, kind); /* each change is an event */
        node_condition_raise(node, kind, "the link from node %u to node %s is flapping", self,
                             peers);
    } else {
        node_condition_clear(node, kind, "the links of node %u have stopped flapping", self);
    }
}

static void count_outages(struct node *node, unsigned peer, uint64_t now_ns)
{
    struct node_link *link = &node->links.peers[peer];
    const bool flapped = node_links_flaps(node, peer), was_silent = link->is_silent;
    link->is_silent = now_ns > peers_heard_ns(node->peers, peer) + OUTAGE_MS * MS_NS;
    if (was_silent && !link->is_silent) {
        link->outages += !flapped;
        link->outage_ns = now_ns;
    } else if (now_ns - link->outage_ns > LINK_CALM_MS * MS_NS) {
        link->outages = 0;
    }
    if (flapped != node_links_flaps(node, peer) && node->boot->node_number < peer) {
        report_flapping(node);
    }
}

void node_links_forget(struct node *node, unsigned peer)
{
    const bool flapped = node_links_flaps(node, peer);
    node->links.peers[peer] = (struct node_link){0};
    if (flapped && node->boot->node_number < peer) {
        report_flapping(node);
    }
}

void node_links_tick(struct node *node)
{
    struct node_links *links = &node->links;
    const uint64_t now_ns = node_now_ns(node);
    const bool is_due = now_ns - links->reported_ns >= LINK_REPORT_MS * MS_NS ||
                        own_flags(node) != links->reported_flags;
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (links->peers[peer].report_ns != 0) {
            count_outages(node, peer, now_ns);
        }
        if (is_due) {
            send_report(node, peer);
        }
    }
    if (is_due) {
        links->reported_ns = now_ns;
        links->reported_flags = own_flags(node);
    }
}
