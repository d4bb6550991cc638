#include "replicate/node/clock/node_outage.h"

#include <string.h>

#include "consensus/message_types.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/clock/world_outage.h"

#define REPORT_NS (OUTAGE_REPORT_MS * 1000000ull)
#define MINUTE_NS 60000000000ull

void node_outage_resumed(struct node *node)
{
    uint64_t latest_ns;
    if (!clocks_real(&node->clock.clocks, 1, 0, node_now_ns(node), &latest_ns)) {
        latest_ns = node_clock_own_ns(node);
    }
    world_outage_check_clocks(node->world, latest_ns);
}

/* Followers pass it on, for a node that the leader does not reach. */
void node_outage_tick(struct node *node)
{
    const uint64_t shared_ns = world_outage_shared_ns(node->world);
    if (shared_ns - node->outage.reported_ns < REPORT_NS) {
        return;
    }
    node->outage.reported_ns = shared_ns;
    const unsigned leader = node_leader(node);
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (peer != leader) {
            node_outage_report(node, peer);
        }
    }
}

/* A leader that slept for longer could not distinguish that from a pause of its machine. */
uint64_t node_outage_deadline_ns(const struct node *node)
{
    return world_outage_is_limited(node->world) ? node_now_ns(node) + REPORT_NS : UINT64_MAX;
}

void node_outage_report(struct node *node, unsigned peer)
{
    const uint64_t shared_ns = world_outage_shared_ns(node->world);
    if (shared_ns != 0) {
        const enum status status =
            peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_AVAILABLE, &shared_ns,
                       sizeof shared_ns, NULL, 0);
        (void)status; /* without it, an outage only seems longer */
    }
}

enum status node_outage_message(struct node *node, unsigned peer,
                                const struct peers_message *message)
{
    (void)peer;
    uint64_t shared_ns;
    if (message->header_bytes != sizeof shared_ns || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&shared_ns, message->header, sizeof shared_ns);
    world_outage_merge(node->world, shared_ns);
    return STATUS_OK;
}

int64_t node_outage_event(struct node *node, const char *text)
{
    struct node_outage *outage = &node->outage;
    if (outage->events == 0 || node_now_ns(node) - outage->events_since_ns >= MINUTE_NS) {
        outage->events_since_ns = node_now_ns(node);
        outage->events = 0;
    }
    if (outage->events > ABI_OUTAGE_EVENTS_PER_MINUTE) {
        return -ABI_EAGAIN;
    }
    const bool is_over = outage->events++ == ABI_OUTAGE_EVENTS_PER_MINUTE;
    node_event(node, LOG_WARNING, EVENT_OUTAGE, "%s",
               is_over
                   ? "more processes are killed; they are not logged for the rest of this minute"
                   : text);
    return is_over ? -ABI_EAGAIN : 0;
}

bool node_world_has_outage(const struct node *node)
{
    return world_outage_is_pending(node->world);
}
