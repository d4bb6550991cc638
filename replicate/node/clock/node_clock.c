/* Clock synchronization (replicate/world/clock/clocks.h): sends and handles clock notes, and tracks
 * the node's own real time. */
#include <string.h>

#include "consensus/group_roster.h"
#include "consensus/message_types.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"

enum { MS = 1000000, SECOND = 1000000000, READ_SOON_MS = 10, READ_SELDOM_MS = 4000, EXACT_MS = 2 };

/* -- this node's own real time -- */

/* The RTC gives whole seconds, so one reading is uncertain by a second. Each further reading at the
 * estimated start of a second halves that. */
static void read_hardware(struct node *node)
{
    struct node_clock *clock = &node->clock;
    uint64_t before_ns = node_now_ns(node);
    if (before_ns < clock->read_due_ns) {
        return;
    }
    uint64_t seconds = node->machine->wall_clock_ns(node->machine->context) / SECOND;
    uint64_t after_ns = node_now_ns(node), wait_ns = (uint64_t)READ_SELDOM_MS * MS;
    if (seconds * SECOND >= CLOCK_REAL_NS_MIN) {
        clock_span_learn(&clock->hardware, after_ns, (int64_t)(seconds * SECOND - after_ns),
                         (int64_t)((seconds + 1) * SECOND - before_ns));
        int64_t doubt_ns = clock->hardware.most - clock->hardware.least;
        int64_t middle = clock->hardware.least + doubt_ns / 2;
        if (doubt_ns > (int64_t)EXACT_MS * MS) {
            wait_ns = SECOND - (after_ns + (uint64_t)middle) % SECOND;
        }
        if (doubt_ns > 2 * (int64_t)READ_SOON_MS * MS && wait_ns > (uint64_t)READ_SOON_MS * MS) {
            wait_ns = (uint64_t)READ_SOON_MS * MS;
        }
    }
    clock->read_due_ns = after_ns + wait_ns;
}

/* After a long silence of the server, the hardware clock is more accurate. */
static bool server_counts(const struct node *node)
{
    struct clock_span server = clock_span_now(&node->clock.server, node_now_ns(node));
    return node->clock.server_heard_ns != 0 && server.most - server.least < SECOND;
}

enum clock_source node_clock_source(const struct node *node)
{
    int64_t distance;
    if (server_counts(node)) {
        return CLOCK_SOURCE_SERVER;
    }
    bool known = clock_span_middle(&node->clock.hardware, &distance);
    return known ? CLOCK_SOURCE_HARDWARE : CLOCK_SOURCE_NONE;
}

/* 0: it is not known yet. */
static uint64_t own_ns(const struct node *node, uint64_t now_ns)
{
    enum clock_source source = node_clock_source(node);
    int64_t distance = 0;
    (void)clock_span_middle(
        source == CLOCK_SOURCE_SERVER ? &node->clock.server : &node->clock.hardware, &distance);
    return source == CLOCK_SOURCE_NONE ? 0 : now_ns + (uint64_t)distance;
}

static void note_own(struct node *node, uint64_t now_ns)
{
    node->clock.clocks.ignored = ~node_voters(node);
    clocks_own(&node->clock.clocks, node->boot->node_number, own_ns(node, now_ns),
               node_clock_source(node), now_ns);
}

uint64_t node_clock_own_ns(const struct node *node)
{
    uint64_t known_ns = own_ns(node, node_now_ns(node));
    if (known_ns != 0) {
        return known_ns;
    }
    uint64_t told_ns = node->machine->wall_clock_ns(node->machine->context);
    return told_ns >= CLOCK_REAL_NS_MIN ? told_ns : 0;
}

uint64_t node_clock_hardware_ns(const struct node *node)
{
    int64_t distance;
    return clock_span_middle(&node->clock.hardware, &distance)
               ? node_now_ns(node) + (uint64_t)distance
               : 0;
}

bool node_clock_use_server(struct node *node, const uint8_t address[4], uint16_t port)
{
    struct node_clock *clock = &node->clock;
    if (node->machine->time_server == NULL) {
        return port == 0;
    }
    node->machine->time_server(node->machine->context, address, port);
    memcpy(clock->server_address, address, sizeof clock->server_address);
    clock->server_port = port;
    clock->server = CLOCK_SPAN_UNKNOWN;
    clock->server_heard_ns = 0;
    clock->server_refusal = MACHINE_TIME_GIVEN;
    return true;
}

/* The question came after it was sent, and the answer left before it came: two bounds. */
void node_time_told(struct node *node, const struct machine_time *time)
{
    struct node_clock *clock = &node->clock;
    clock->server_refusal = time->refusal;
    if (time->refusal != MACHINE_TIME_GIVEN) {
        return;
    }
    if (clock->server_port == 0 || time->received_ns < CLOCK_REAL_NS_MIN ||
        time->sent_ns >= CLOCK_REAL_NS_MAX || time->sent_ns < time->received_ns ||
        time->answered_ns < time->asked_ns ||
        time->sent_ns - time->received_ns > time->answered_ns - time->asked_ns) {
        return;
    }
    clock_span_learn(&clock->server, time->answered_ns,
                     (int64_t)(time->sent_ns - time->answered_ns),
                     (int64_t)(time->received_ns - time->asked_ns));
    clock->server_heard_ns = time->answered_ns;
}

/* Have most voters lately reported their time, or that they have none? */
static bool most_are_heard(const struct node *node, uint64_t now_ns)
{
    const struct clocks *clocks = &node->clock.clocks;
    unsigned heard = 0;
    FOR_EACH_NODE (voter, node_voters(node)) {
        heard += voter == node->boot->node_number ||
                 (clocks->peers[voter].notes > 0 &&
                  now_ns - clocks->peers[voter].told_ns <= (uint64_t)CLOCK_SILENT_MS * MS);
    }
    return heard >= node_quorum(node);
}

/* Where the wall clock should be. Most nodes must agree that it is wrong, as one alone may be days
 * off, and no clock can be set back. If most are heard but too few of them have a time, those few
 * count: at once for a wall clock that was never set, else after a wait at the node's start. */
static bool real_time(struct node *node, const struct world_time *time, uint64_t now_ns,
                      uint64_t *out)
{
    struct node_clock *clock = &node->clock;
    if (clocks_real(&clock->clocks, node_quorum(node), time->wall_ns, now_ns, out)) {
        clock->agreed = true;
        return true;
    }
    /* Counted, as a counter that jumped would say that it has waited long. */
    uint32_t waited_ms = clock->tells * CLOCK_REPORT_MS;
    bool alone = !clock->agreed && waited_ms > CLOCK_SILENT_MS;
    return (alone || time->wall_ns < CLOCK_REAL_NS_MIN) && most_are_heard(node, now_ns) &&
           clocks_real(&clock->clocks, 0, time->wall_ns, now_ns, out);
}

bool node_clock_first_time(struct node *node, uint64_t *wall_ns)
{
    const uint64_t now_ns = node_now_ns(node);
    note_own(node, now_ns);
    return real_time(node, &(struct world_time){0}, now_ns, wall_ns) ||
           most_are_heard(node, now_ns);
}

void node_clock_steer(struct node *node)
{
    uint64_t now_ns = node_now_ns(node), real_ns;
    struct world_time time;
    note_own(node, now_ns);
    world_time(node->world, now_ns, &time);
    const bool is_known = real_time(node, &time, now_ns, &real_ns);
    if (!world_hosting(node->world)) {
        node_condition_forget(node, CONDITION_WORLD_CLOCK);
    } else if (is_known) {
        node_wall_clock_steer(node, real_ns);
    }
}

/* -- notes -- */

static void report(struct node *node, unsigned peer)
{
    struct node_clock *clock = &node->clock;
    uint64_t now_ns = node_now_ns(node);
    struct world_time time;
    world_time(node->world, now_ns, &time);
    struct clock_span lead = clock_span_now(&clock->clocks.peers[peer].lead, now_ns);
    note_own(node, now_ns);
    struct clock_note note = {
        .sent_ns = now_ns,
        .lead_least = lead.least,
        .world_ns = time.world_ns,
        .wall_ns = time.wall_ns,
        .epoch = time.epoch,
        .real_ns = clock->clocks.peers[node->boot->node_number].real_ns,
        .source = clock->clocks.peers[node->boot->node_number].source,
        .hosts = world_hosting(node->world),
        .wall_state = (uint16_t)clock->wall.state,
    };
    enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_CLOCK,
                                    (const uint8_t *)&note, sizeof note, NULL, 0);
    (void)status; /* the next one comes soon */
}

void node_clock_tell_all(struct node *node)
{
    FOR_EACH_NODE (peer, node_peers(node)) {
        report(node, peer);
    }
}

/* Take the world's clocks from the peer's last note. */
static void follow(struct node *node, unsigned peer)
{
    CHECK(peer <= MACHINE_PEERS_MAX);
    struct clocks *clocks = &node->clock.clocks;
    const struct clock_note *note = &clocks->peers[peer].note;
    /* A node without a vote may have missed that the clock paused while all voters were off. So
     * nobody follows it, and it corrects its own clock at once, before it can be promoted. */
    const node_set voters =
        node_roster(node) != NULL ? group_voters(node->group) : node_members(node);
    const bool is_voter = node_set_has(voters, node->boot->node_number);
    const bool from_host = note->hosts && (peer == node_leader(node) || !is_voter);
    /* A former leader still counts: its notes until then may all have been slow. */
    const unsigned followed = node->clock.followed;
    const bool counts = node_set_has(voters, peer) && (followed == 0 || followed == peer);
    if (note->world_ns != 0 && (from_host || counts)) {
        const struct world_time told = {note->world_ns, note->wall_ns, note->epoch};
        world_follow_time(node->world, &told, &clocks->peers[peer].note_age, from_host);
        node->clock.followed = from_host ? peer : followed;
        if (!world_hosting(node->world)) {
            node->clock.wall.state = (enum wall_state)note->wall_state;
        }
    }
    clocks->peers[peer].is_deferred = note->hosts && (!from_host || world_hosting(node->world));
}

/* A leader's note can precede the news that it leads. Without that note, this node could resume
 * the leader's epochs with the clocks of an earlier one, and count an outage twice. */
static void follow_deferred(struct node *node)
{
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (node->clock.clocks.peers[peer].is_deferred && peer == node_leader(node)) {
            follow(node, peer);
        }
    }
}

void node_clock_tick(struct node *node)
{
    struct node_clock *clock = &node->clock;
    follow_deferred(node);
    bool hosts = world_hosting(node->world); /* a new leader may fail soon: send at once */
    if (hosts == clock->hosts && node_now_ns(node) < node_clock_deadline_ns(node)) {
        return;
    }
    read_hardware(node);
    bool in_turn = node_now_ns(node) >= clock->tell_due_ns;
    bool due = in_turn || (hosts && !clock->hosts);
    clock->tells += in_turn && !clock->agreed; /* who has agreed waits no more */
    clock->hosts = hosts;
    clock->followed = hosts ? node->boot->node_number : clock->followed;
    if (due) {
        node_clock_steer(node);
        node_clock_tell_all(node); /* a step reaches the peers before the epoch that has it */
        clock->tell_due_ns = node_now_ns(node) + (uint64_t)CLOCK_REPORT_MS * MS;
    }
}

enum status node_clock_message(struct node *node, unsigned peer,
                               const struct peers_message *message)
{
    struct clock_note note;
    if (message->header_bytes != sizeof note || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&note, message->header, sizeof note);
    if (!clock_note_valid(&note)) {
        return STATUS_INVALID;
    }
    (void)clocks_reported(&node->clock.clocks, peer, &note, node_now_ns(node));
    if (node->clock.clocks.peers[peer].notes <= CLOCK_NOTES_ANSWERED) {
        report(node, peer);
    }
    follow(node, peer);
    return STATUS_OK;
}

void node_clock_peer_up(struct node *node, unsigned peer)
{
    report(node, peer);
}

void node_clock_peer_down(struct node *node, unsigned peer)
{
    clocks_forget(&node->clock.clocks, peer);
}

void node_clock_init(struct node *node)
{
    const uint8_t *port = node->boot->time_server_port;
    clocks_init(&node->clock.clocks);
    node->clock.wall.state = WALL_UNSET;
    node->clock.hardware = CLOCK_SPAN_UNKNOWN;
    (void)node_clock_use_server(node, node->boot->time_server, (uint16_t)(port[0] | port[1] << 8));
}

uint64_t node_clock_deadline_ns(const struct node *node)
{
    const struct node_clock *clock = &node->clock;
    return clock->read_due_ns < clock->tell_due_ns ? clock->read_due_ns : clock->tell_due_ns;
}
