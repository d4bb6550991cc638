/* After all faults have healed: liveness, then a quiet phase in which nothing may move (IDLE) and all nodes are equal. */
#include "cluster-sim/sim/sim.h"
#include "consensus/group_internal.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/store_discard.h"

enum { SERVED_SECONDS = 2, CALM_SECONDS = 4, UPKEEP_SECONDS = 60, IDLE_SECONDS = 5, TURNS_MAX = 400 * IDLE_SECONDS };
enum { CALM_FLUSHES = 8 };

/* Small pools make checkpoints so often that a lag of a few epochs can mean this. */
static bool needs_snapshot(const struct sim_node *node)
{
    const struct sim_node *leader = sim_host(node->sim);
    return leader != NULL &&
           log_last_index(node->node->group->log) + 1 < log_first_index(leader->node->group->log);
}

bool sim_check_settled(struct sim *sim)
{
    uint64_t committed = 0;
    FOR_EACH_NODE (i, sim_members(sim)) {
        struct sim_node *node = &sim->nodes[i];
        struct group_facts group;
        struct world_facts world;
        if (!sim_serving(node) || node->node->filling) {
            return false;
        }
        group_facts(node->node->group, &group);
        world_facts(node->node->world, &world);
        if (group.role == GROUP_JOINING || world.committed == 0 ||
            (!group.voter && !sim->rosters.are_used) ||
            node->node->group->member_count != node_set_count(sim_members(sim))) {
            return false;
        }
        committed = world.committed > committed ? world.committed : committed;
    }
    FOR_EACH_NODE (i, sim_members(sim)) {
        struct world_facts world;
        world_facts(sim->nodes[i].node->world, &world);
        if (world.committed + 64 < committed || needs_snapshot(&sim->nodes[i])) {
            return false;
        }
    }
    for (unsigned i = 0; i < SIM_CLIENTS; i++) {
        if (sim->clients[i].last_answer_ns + SERVED_SECONDS * SIM_SECOND < sim->now_ns) {
            return false;
        }
    }
    return sim_moments_settled(sim);
}

struct position {
    uint64_t epoch, digest, last_index, commit_index, term, turns;
};

static struct position position_of(struct sim_node *node)
{
    struct group_facts group;
    struct world_facts world;
    group_facts(node->node->group, &group);
    world_facts(node->node->world, &world);
    return (struct position){world.committed, world.digest, group.last_index, group.commit_index, group.term, node->turns};
}

static void check_equal(struct sim *sim)
{
    struct position first = position_of(&sim->nodes[node_set_next(sim_members(sim), 0)]);
    FOR_EACH_NODE (i, sim->failed == 0 ? sim_members(sim) : 0) {
        struct position other = position_of(&sim->nodes[i]);
        struct sim_state state;
        if (other.epoch != first.epoch || other.commit_index != first.commit_index || other.last_index != first.last_index) {
            sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS quiet, the first node is at epoch %llu, entry %llu of %llu, node %u at epoch %llu, entry %llu of %llu",
                     (unsigned long long)first.epoch, (unsigned long long)first.commit_index, (unsigned long long)first.last_index, i,
                     (unsigned long long)other.epoch, (unsigned long long)other.commit_index, (unsigned long long)other.last_index);
        } else if (other.digest != first.digest) {
            sim_fail(sim, SIM_EXIT_INVARIANT + SIM_ONE_STORY, "ONE-STORY quiet, the first node and node %u differ at epoch %llu", i, (unsigned long long)first.epoch);
        } else if (sim_world_state(&sim->nodes[i], &state) && state.sequence < sim->released) {
            sim_fail(sim, SIM_EXIT_INVARIANT + SIM_DURABLE, "DURABLE quiet, node %u has not all that the outside saw", i);
        }
        sim_worker_check(&sim->nodes[i]);
        sim_scheduler_check(&sim->nodes[i]);
    }
}

/* A bit that flipped and that nobody has come across yet. Whoever finds it starts anew, and if that is the host the world moves: at any time. */
static bool flip_unfound(const struct sim *sim)
{
    bool unfound = false;
    FOR_EACH_NODE (i, sim_members(sim)) {
        unfound |= sim->nodes[i].flipped_life == sim->nodes[i].life;
    }
    return unfound;
}

/* The first node that still works in the background. 0: none. */
static unsigned node_in_upkeep(const struct sim *sim)
{
    FOR_EACH_NODE (i, sim_members(sim)) {
        const struct sim_node *node = &sim->nodes[i];
        if (sim_serving(node) && (store_upkeep_deadline_ns(node->node->store) != UINT64_MAX ||
                                  store_discard_deadline_ns(node->node->store) != UINT64_MAX ||
                                  node->disk.discard != NULL || sim_lacks_moments(node))) {
            return i;
        }
    }
    return 0;
}

/* With the smallest map cache, fetching or freeing dozens of restore points takes seconds. */
static void await_upkeep(struct sim *sim)
{
    const uint64_t limit_ns = sim->now_ns + UPKEEP_SECONDS * SIM_SECOND;
    for (unsigned busy; sim->failed == 0 && (busy = node_in_upkeep(sim)) != 0;) {
        if (sim->now_ns >= limit_ns) {
            sim_fail(sim, SIM_EXIT_LIVENESS,
                     "LIVENESS node %u lacks restore points, or its upkeep does not end", busy);
        }
        sim_run_until(sim, sim->now_ns + 100 * SIM_MS);
    }
}

static bool has_fast_heartbeats(const struct sim_node *node)
{
    const struct group *group = node->node->group;
    const struct timers *timers = &group->timers;
    return timers_heartbeat_ms(timers, group->awake.now_ns, true) != timers->heartbeat_ms;
}

/* Heartbeats stay fast for a while after the last entry, which a late join may just have added. */
static void await_slow_heartbeats(struct sim *sim)
{
    const uint64_t limit_ns = sim->now_ns + TIMERS_QUIET_MS_LEADER * SIM_MS;
    FOR_EACH_NODE (i, sim_members(sim)) {
        const struct sim_node *node = &sim->nodes[i];
        while (sim->failed == 0 && sim->now_ns < limit_ns && sim_serving(node) &&
               has_fast_heartbeats(node)) {
            sim_run_until(sim, sim->now_ns + 100 * SIM_MS);
        }
    }
}

static uint64_t points_fetched(const struct sim *sim)
{
    uint64_t count = 0;
    FOR_EACH_NODE (i, sim_members(sim)) {
        struct catchup_facts facts = {0};
        if (sim_serving(&sim->nodes[i])) {
            catchup_facts(sim->nodes[i].node->catchup, &facts);
        }
        count += facts.moments;
    }
    return count;
}

/* Count the turns of IDLE_SECONDS. A node without room for all restore points still finds some that
 * fit, at no known time; then the count begins again. */
static void run_idle(struct sim *sim, struct position *before)
{
    uint64_t fetched;
    const uint64_t limit_ns = sim->now_ns + UPKEEP_SECONDS * SIM_SECOND;
    do {
        fetched = points_fetched(sim);
        FOR_EACH_NODE (i, sim_members(sim)) {
            before[i].turns = sim->nodes[i].turns;
        }
        sim_run_until(sim, sim->now_ns + IDLE_SECONDS * SIM_SECOND);
    } while (sim->failed == 0 && points_fetched(sim) != fetched && sim->now_ns < limit_ns);
}

void sim_check_quiet(struct sim *sim)
{
    struct position before[SIM_NODES_MAX + 1];
    sim->quiet = true;
    FOR_EACH_NODE (i, sim_members(sim)) {
        sim->nodes[i].node->keeper.every_ms = UINT32_MAX; /* the last moment of a world at rest may be due at any time */
    }
    const uint64_t last_commits_ns = CALM_FLUSHES * sim->nodes[1].site.flush_ns;
    sim_run_until(sim, sim->now_ns + CALM_SECONDS * SIM_SECOND + last_commits_ns);
    await_upkeep(sim);
    FOR_EACH_NODE (i, sim_members(sim)) {
        if (sim->failed == 0 && !sim_serving(&sim->nodes[i])) {
            sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS node %u left without a fault", i);
        }
    }
    if (sim->failed != 0) {
        return;
    }
    FOR_EACH_NODE (i, sim_members(sim)) {
        before[i] = position_of(&sim->nodes[i]);
    }
    check_equal(sim);
    sim_check_all_moments(sim);
    sim_check_clocks(sim);
    if (flip_unfound(sim)) {
        return;
    }
    await_slow_heartbeats(sim);
    run_idle(sim, before);
    FOR_EACH_NODE (i, sim->failed == 0 ? sim_members(sim) : 0) {
        struct position after = position_of(&sim->nodes[i]);
        if (after.epoch != before[i].epoch || after.last_index != before[i].last_index) {
            sim_fail(sim, SIM_EXIT_INVARIANT + SIM_IDLE, "IDLE node %u went from epoch %llu, entry %llu to epoch %llu, entry %llu while nobody did anything", i,
                     (unsigned long long)before[i].epoch, (unsigned long long)before[i].last_index, (unsigned long long)after.epoch,
                     (unsigned long long)after.last_index);
        } else if (after.turns - before[i].turns > TURNS_MAX) {
            sim_fail(sim, SIM_EXIT_INVARIANT + SIM_IDLE, "IDLE node %u took %llu turns in %d s while nobody did anything", i,
                     (unsigned long long)(after.turns - before[i].turns), IDLE_SECONDS);
        } else if (after.term != before[i].term) {
            sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS node %u had an election while nothing was wrong", i);
        }
    }
}
