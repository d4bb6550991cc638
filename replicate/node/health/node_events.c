/* Logs events for the operator (include/event.h), and counts them for `status`.
 *
 * Each is logged once, by the best-informed node: a failover by the new leader, a lost node by the
 * current one. Both nodes log a move. Nothing here sets a timer: checks run when the node is awake
 * anyway. */
#include <stdarg.h>
#include <stdio.h>

#include "consensus/group_roster.h"
#include "include/abi/cluster.h"
#include "include/event.h"
#include "include/release.h"
#include "replicate/node/clock/node_time.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_cluster.h"

enum { SECOND = 1000000000, MS = 1000000 };

/* This node's own time of day, put right where most nodes contradict it; 0: unknown. `*wrong_ns`,
 * unless NULL: how far it was ahead of that. */
static uint64_t time_of_day(const struct node *node, int64_t *wrong_ns)
{
    uint64_t now_ns = node_now_ns(node), agreed_ns;
    uint64_t own_ns = node_clock_own_ns(node);
    unsigned most = node_quorum(node);
    bool known = clocks_real(&node->clock.clocks, most, own_ns, now_ns, &agreed_ns);
    if (wrong_ns != NULL) {
        *wrong_ns = known && own_ns != 0 ? (int64_t)(own_ns - agreed_ns) : 0;
    }
    const uint64_t time_ns = known ? agreed_ns : own_ns;
    /* A time server that the world's clock and the hardware clock contradict dates no event. */
    struct world_time world;
    world_time(node->world, now_ns, &world);
    const bool is_outvoted = world.wall_ns >= CLOCK_REAL_NS_MIN &&
                             !wall_clock_is_near(world.wall_ns, time_ns) &&
                             wall_clock_is_near(world.wall_ns, node_clock_hardware_ns(node));
    return is_outvoted ? world.wall_ns : time_ns;
}

uint64_t node_time_of_day_ns(const struct node *node)
{
    return time_of_day(node, NULL);
}

uint64_t node_event(const struct node *node, enum log_level level, const char *kind,
                    const char *format, ...)
{
    char sentence[MACHINE_LOG_BYTES_MAX];
    uint64_t now_ms = time_of_day(node, NULL) / MS;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    node_log(node, level, EVENT_MARK "%llu %s %s", (unsigned long long)now_ms, kind, sentence);
    return now_ms;
}

/* -- the world -- */

void node_events_resumed(struct node *node)
{
    struct node_events *events = &node->events;
    struct group_facts facts;
    struct group_member_facts before;
    unsigned self = node->boot->node_number, from = events->leader;
    group_facts(node->group, &facts);
    group_member(node->group, from, &before);
    bool silence = facts.detections != events->detections;
    events->leader = self;
    events->detections = facts.detections;
    const uint64_t leaderless_ns =
        events->leaderless_since_ns != 0 ? node_now_ns(node) - events->leaderless_since_ns : 0;
    events->leaderless_since_ns = 0;
    if (from == 0) {
        node_event(node, LOG_INFO, EVENT_WORLD, "the world runs on node %u", self);
        world_cluster_note_resume(node->world, ABI_CAUSE_START, 0);
        return;
    }
    if (from == self) {
        world_cluster_note_resume(node->world, ABI_CAUSE_OTHER, leaderless_ns / MS);
        return;
    }
    if (!silence) { /* the old leader logs more, but its machine may be gone */
        world_cluster_note_resume(node->world, ABI_CAUSE_HANDOVER, 0);
        node_event(node, LOG_INFO, EVENT_MOVE, "node %u runs the world, which node %u handed over",
                   self, from);
        return;
    }
    uint64_t waited_ns = before.heard_ns != 0 ? node_now_ns(node) - before.heard_ns : 0;
    waited_ns = waited_ns > facts.detection_ns ? waited_ns : facts.detection_ns;
    waited_ns = waited_ns > leaderless_ns ? waited_ns : leaderless_ns; /* `from` may be back */
    world_cluster_note_resume(node->world, ABI_CAUSE_FAILOVER, waited_ns / MS);
    events->takeovers++;
    events->takeover_from = from;
    events->takeover_waited_ms = waited_ns / MS;
    events->takeover_ms = node_event(
        node, LOG_WARNING, EVENT_FAILOVER,
        "node %u took over from node %u, which fell silent; clients waited %llu.%02llu s", self,
        from, (unsigned long long)(waited_ns / SECOND),
        (unsigned long long)(waited_ns % SECOND / (10 * MS)));
}

/* -- other nodes -- */

/* One that was never heard may boot more slowly than this one. */
static bool is_lost(const struct node *node, const struct group_member_facts *member)
{
    uint64_t since_ns = member->heard_ns != 0 ? member->heard_ns : node->started_ns;
    uint64_t limit_ms = member->heard_ns != 0 ? NODE_LOST_MS : NODE_NEVER_CAME_MS;
    return !member->link && node_now_ns(node) - since_ns > limit_ms * MS;
}

static void report_of_peer(struct node *node, unsigned peer,
                           const struct group_member_facts *member)
{
    struct node_events *events = &node->events;
    if (events->lost[peer]) {
        node_event(node, LOG_INFO, EVENT_NODE, "node %u is back", peer);
    } else if (member->heard_ns == 0) {
        node_event(node, LOG_WARNING, EVENT_NODE,
                   "node %u is not there: nothing was heard of it since node %u started", peer,
                   (unsigned)node->boot->node_number);
    } else {
        node_event(node, LOG_WARNING, EVENT_NODE, "node %u is lost: nothing is heard of it", peer);
    }
}

/* Only the leader reports. Changes without a leader are left to the next one. */
static void look_at_peers(struct node *node, const struct group_facts *facts)
{
    struct node_events *events = &node->events;
    const unsigned self = node->boot->node_number;
    FOR_EACH_NODE (peer, node_members(node)) {
        struct group_member_facts member;
        group_member(node->group, peer, &member);
        /* Installing a new node can take any time. */
        const bool is_awaited = events->is_new[peer] && member.heard_ns == 0;
        bool lost = peer != self && !is_awaited && is_lost(node, &member);
        if (lost != events->lost[peer] && facts->majority) {
            if (node->leading) {
                report_of_peer(node, peer, &member);
            }
            events->lost[peer] = lost;
        }
        bool votes = member.raft_id != 0 && member.role == DISK_ROLE_VOTER;
        if (node->leading && votes && events->joining[peer]) {
            node_event(node, LOG_INFO, EVENT_DISK, "node %u has all data%s, and votes", peer,
                       events->is_new[peer] ? "" : " again");
        }
        events->joining[peer] =
            member.raft_id != 0 && !votes && node_set_has(node_wanted_voters(node), peer);
        events->is_new[peer] &= !votes || is_awaited;
    }
    const node_set replaced = group_replaced_voters(node->group);
    FOR_EACH_NODE (peer, node->leading ? replaced & ~events->replaced : 0) {
        node_event(node, LOG_WARNING, EVENT_NODE,
                   "a spare votes in place of node %u, which was silent for %u s; node %u is a "
                   "spare now",
                   peer, (unsigned)node->roster.head.spare_after_s, peer);
    }
    events->replaced = replaced;
}

static void look_at_majority(struct node *node, const struct group_facts *facts)
{
    struct node_events *events = &node->events;
    uint64_t now_ns = node_now_ns(node), silent_ns = now_ns - events->majority_ns;
    unsigned self = node->boot->node_number;
    uint64_t limit_ms = events->majority_seen ? NODE_LOST_MS : NODE_NEVER_CAME_MS;
    if (facts->majority) {
        if (events->alone) {
            node_event(node, LOG_INFO, EVENT_MAJORITY,
                       "node %u hears a majority again, after %llu s", self,
                       (unsigned long long)(silent_ns / SECOND));
        }
        events->majority_seen = true;
        events->alone = false;
        events->majority_ns = now_ns;
    } else if (!events->alone && silent_ns > limit_ms * MS) {
        events->alone = true;
        node_event(node, LOG_ERROR, EVENT_MAJORITY,
                   "node %u hears no majority of the nodes; where none does, the world waits",
                   self);
    }
}

static void look_at_world(struct node *node)
{
    struct node_events *events = &node->events;
    struct world_facts world;
    world_facts(node->world, &world);
    bool stopped = world.life == WORLD_LIFE_STOPPED;
    if (stopped && !events->world_stopped && node->leading) {
        node_event(node, LOG_ERROR, EVENT_WORLD, "the world is stopped: %s", world.reason);
    }
    events->world_stopped = stopped;
}

/* -- clocks -- */

static void look_at_clock(struct node *node)
{
    int64_t wrong_ns;
    unsigned self = node->boot->node_number;
    (void)time_of_day(node, &wrong_ns);
    int64_t wrong_s = wrong_ns / SECOND;
    bool wrong = wrong_s > NODE_CLOCK_WRONG_S || wrong_s < -NODE_CLOCK_WRONG_S;
    const uint64_t hardware_ns = node_clock_hardware_ns(node), own_ns = node_clock_own_ns(node);
    if (hardware_ns != 0 && !wall_clock_is_near(hardware_ns, own_ns)) {
        const bool is_ahead = own_ns > hardware_ns;
        const uint64_t apart_ns = is_ahead ? own_ns - hardware_ns : hardware_ns - own_ns;
        node_condition_raise(node, CONDITION_NODE_CLOCK,
                             "the time server of node %u is %llu s %s its hardware clock", self,
                             (unsigned long long)(apart_ns / SECOND),
                             is_ahead ? "ahead of" : "behind");
    } else if (wrong) {
        node_condition_raise(
            node, CONDITION_NODE_CLOCK, "the clock below node %u is %lld s %s those of the others",
            self, (long long)(wrong_s < 0 ? -wrong_s : wrong_s), wrong_s < 0 ? "behind" : "before");
    } else if (clocks_count_near(&node->clock.clocks, CLOCK_SOURCE_HARDWARE, own_ns,
                                 (uint64_t)NODE_CLOCK_WRONG_S * SECOND,
                                 node_now_ns(node)) >= node_quorum(node)) {
        node_condition_clear(node, CONDITION_NODE_CLOCK, "the clock below node %u is right again",
                             self);
    }
}

/* -- life -- */

void node_events_start(struct node *node)
{
    unsigned self = node->boot->node_number;
    node->events.majority_ns = node->started_ns;
    node->events.started_ms = time_of_day(node, NULL) / MS;
    if (node->last_words[0] != '\0') {
        node_event(node, LOG_ERROR, EVENT_START, "node %u restarts, release %s; it ended with: %s",
                   self, RELEASE_TEXT, node->last_words);
    } else {
        node_event(node, LOG_INFO, EVENT_START, "node %u starts, release %s", self, RELEASE_TEXT);
    }
}

void node_events_tick(struct node *node)
{
    struct node_events *events = &node->events;
    struct group_facts facts;
    uint64_t now_ns = node_now_ns(node);
    if (now_ns - events->looked_ns < NODE_EVENTS_LOOK_MS * MS) {
        return;
    }
    events->looked_ns = now_ns;
    group_facts(node->group, &facts);
    unsigned leader = raft_id_node(facts.leader_id);
    if (leader != 0 && leader != node->boot->node_number) {
        events->leader = leader;
        events->detections = facts.detections;
        events->leaderless_since_ns = 0;
    } else if (leader == 0 && events->leaderless_since_ns == 0) {
        events->leaderless_since_ns = now_ns;
    }
    look_at_peers(node, &facts);
    look_at_majority(node, &facts);
    look_at_world(node);
    look_at_clock(node);
    node_health_tick(node);
}
