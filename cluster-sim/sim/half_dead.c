/* Partial node failures, and the guarantees checked during them:
 *
 *   - A reachable leader stays: a follower does not count its own stall as the leader's silence.
 *   - An unresponsive disk costs two seconds, if a majority of other nodes is healthy. */
#include "cluster-sim/sim/sim.h"
#include "consensus/group_internal.h"
#include "replicate/node/node_internal.h"

/* The world is elsewhere within this time: half a second until the disk is asked, one until its
 * silence says enough, the rest for the move, with messages that are lost and sent again. */
enum { ESCAPE_MS = 2000, LOOK_MS = 20, LAG_ENTRIES_MAX = 16 };
/* Clocks run up to a twentieth apart. */
enum { TIMEOUT_PERCENT = 94 };

void sim_hold(struct sim_node *node, uint64_t duration_ns)
{
    uint64_t now = node->sim->now_ns, until = now + duration_ns;
    uint64_t from = node->frozen_until_ns > now ? node->frozen_until_ns : now;
    if (until <= from) {
        return;
    }
    node->frozen_until_ns = until;
    /* How much of it may count as another's silence: one pulse. */
    uint32_t beat_ms = TIMERS_HEARTBEAT_MS;
    if (sim_serving(node)) {
        const struct group *group = node->node->group;
        beat_ms = timers_heartbeat_ms(&group->timers, group->awake.now_ns, true);
    }
    uint64_t pulse_ns = beat_ms * 10000ull * GROUP_PULSE_PERCENT;
    node->held_ns += until - from > pulse_ns ? until - from - pulse_ns : 0;
}

void sim_release(struct sim_node *node)
{
    node->frozen_until_ns = 0;
    node->heard_at_ns = 0; /* the stall was cut short: measure again */
}

void sim_check_silence(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const struct group *group = node->node->group;
    if (group->leader_heard_ns != node->heard_seen_ns) {
        node->heard_seen_ns = group->leader_heard_ns;
        node->heard_at_ns = sim->now_ns;
        node->held_at_heard_ns = node->held_ns;
    }
    if (group->detections == node->detections_seen) {
        return;
    }
    node->detections_seen = group->detections;
    bool clock_changed = node->clock_sim_ns >= node->heard_at_ns;
    uint64_t silence_ns =
        sim->now_ns - node->heard_at_ns - (node->held_ns - node->held_at_heard_ns);
    const uint64_t least_ms = sim->is_dedicated
                                  ? TIMERS_DEDICATED_HEARTBEAT_MS + TIMERS_DEDICATED_STALL_MS
                                  : TIMERS_ELECTION_MS_MIN;
    /* The library counts whole milliseconds, so its timer can start up to one early. */
    uint64_t least_ns = (least_ms - 1) * 10000ull * TIMEOUT_PERCENT;
    if (node->heard_at_ns != 0 && !clock_changed && silence_ns < least_ns) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_HEARD,
                 "HEARD node %u stands for election, and its leader was silent for %llu ms only",
                 node->number, (unsigned long long)(silence_ns / SIM_MS));
    }
}

/* -- a host whose disk does not answer -- */

static bool linked(struct sim *sim, unsigned a, unsigned b)
{
    return !sim->cut[a][b] && !sim->cut[b][a] && sim_link_life(sim, a, b, PEERS_LANE_RAFT) != 0;
}

/* Could `node` host the world now? */
static bool is_well(struct sim *sim, const struct sim_node *node, uint64_t commit_index)
{
    const struct sim_disk *disk = &node->disk;
    uint64_t now = sim->now_ns;
    if (!sim_serving(node) || node->frozen_until_ns > now || disk->hung_until_ns > now ||
        disk->slow_until_ns > now || disk->errors_until_ns > now || disk->full_until_ns > now ||
        node->node->filling || node->damaged) {
        return false;
    }
    struct group_facts facts;
    group_facts(node->node->group, &facts);
    return facts.voter && facts.applied_index + LAG_ENTRIES_MAX >= commit_index;
}

static bool others_are_well(struct sim *sim, const struct sim_node *host)
{
    struct group_facts facts;
    group_facts(host->node->group, &facts);
    const node_set voters = group_voters(host->node->group);
    const node_set heirs = voters & ~node_set_of(host->number) & ~node_witnesses(host->node);
    if (node_set_count(voters) < 3 || heirs == 0 || !group_roster_reached(host->node->group)) {
        return false;
    }
    FOR_EACH_NODE (a, voters) {
        if (a != host->number && !is_well(sim, &sim->nodes[a], facts.commit_index)) {
            return false;
        }
        FOR_EACH_NODE (b, voters & ~node_set_up_to(a)) {
            if (!linked(sim, a, b)) {
                return false;
            }
        }
    }
    return true;
}

static void look(struct sim *sim, void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    const struct sim_node *host = sim_host(sim);
    bool stuck = !sim->healed && host != NULL && host->disk.hung_until_ns > sim->now_ns &&
                 host->frozen_until_ns <= sim->now_ns && others_are_well(sim, host);
    if (!stuck || host->number != sim->stuck_host) {
        sim->stuck_host = stuck ? host->number : 0;
        sim->stuck_since_ns = sim->now_ns;
    } else if (sim->now_ns - sim->stuck_since_ns > ESCAPE_MS * SIM_MS) {
        sim_fail(sim, SIM_EXIT_LIVENESS,
                 "LIVENESS node %u keeps the world for %d ms, and its disk does not answer",
                 host->number, ESCAPE_MS);
    }
    sim_at(sim, LOOK_MS * SIM_MS, look, NULL, 0);
}

void sim_half_dead_start(struct sim *sim)
{
    if ((sim->faults & 1u << SIM_FAULT_HUNG_DISK) != 0 && sim->node_count > 1) {
        sim_at(sim, SIM_SECOND, look, NULL, 0);
    }
}
