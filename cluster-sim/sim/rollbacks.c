/* The faults that damage.c avoids. First the cluster grows, shrinks and fails over, while its disks
 * are copied. Then each round rolls back disks or whole hosts, or cuts the ends of logs: of any
 * nodes, and while any others are down.
 *
 * A round that a majority can survive must end in health. After any other the world may wait or
 * fork, which ends the run. forks.c judges both. */
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "consensus/group_internal.h"
#include "consensus/log_internal.h"
#include "replicate/node/node_internal.h"

enum {
    STEP_MS = 50,
    CHANGE_MS = 60000, /* for a change of members, or a rejoin */
    MEET_MS = 8000,    /* for all nodes to find each other, and to settle what they can */
    MARK_MS = 1000,    /* a log's end is recorded elsewhere by then */
};

static node_set some_of(struct sim *sim, node_set nodes, unsigned percent)
{
    node_set chosen = 0;
    FOR_EACH_NODE (number, nodes) {
        chosen |= sim_chance(sim, percent) ? node_set_of(number) : 0;
    }
    return chosen;
}

static bool is_healthy(struct sim *sim)
{
    const struct sim_node *leader = sim_host(sim);
    return leader != NULL && leader->holds_address &&
           sim->rosters.proposals[0].head.generation == 0 &&
           node_roster_head(leader->node)->generation == sim->rosters.draft.head.generation &&
           group_roster_reached(leader->node->group) &&
           group_ready(leader->node->group) == sim_members(sim);
}

/* A client of each running world. Those of client.c would not follow a world into its past. */
static void send_request(struct sim_node *node)
{
    struct sim_state state;
    if (sim_serving(node) && node->holds_address && sim_world_state(node, &state)) {
        struct sim_frame frame = {.request = state.last[0] + 1};
        frame.sum = sim_frame_sum(&frame);
        node_world_frame_received(node->node, &frame, sizeof frame);
        sim_wake(node, 3000);
    }
}

static void work(struct sim *sim, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms && sim->failed == 0; passed += STEP_MS) {
        FOR_EACH_NODE (number, sim->forks.is_unguarded ? some_of(sim, sim_members(sim), 40) : 0) {
            send_request(&sim->nodes[number]);
        }
        script_pass_ms(sim, ms - passed < STEP_MS ? ms - passed : STEP_MS);
    }
}

/* --- The past --- */

/* As a hypervisor's snapshot: at one instant, whether the nodes run or not. */
static void take_copies(struct sim *sim)
{
    const unsigned percent = sim_chance(sim, 15) ? 100 : 15;
    FOR_EACH_NODE (number, sim_members(sim)) {
        struct sim_node *node = &sim->nodes[number];
        if (!node->member.is_absent && (node->disk.older == NULL || sim_chance(sim, percent))) {
            sim_note(sim, number, "its disk is copied");
            sim_disk_keep_copy(node);
            node->timeline.older_holding = node->timeline.holding;
            node->timeline.older_boot = node->boot;
            node->timeline.older_trailer = node->member.trailer;
        }
    }
}

/* To one voter, three or five. The other machines stay as spares. */
static void change_voters(struct sim *sim)
{
    static const unsigned sizes[] = {1, 3, 3, 3, 5};
    struct roster_draft draft = sim->rosters.draft;
    const unsigned size = sizes[sim_below(sim, sizeof sizes / sizeof *sizes)];
    const unsigned known = node_set_count(sim_members(sim));
    const node_set machines = node_set_up_to(size > known ? size : known);
    node_set voters = 0;
    while (node_set_count(voters) < size) {
        voters |= node_set_of(sim_pick(sim, machines));
    }
    FOR_EACH_NODE (number, machines) {
        if (draft.head.nodes[number - 1].role == ROSTER_NONE) {
            sim_draft_new_key(sim, &draft, number, true);
        }
        draft.head.nodes[number - 1].role =
            node_set_has(voters, number) ? ROSTER_VOTER : ROSTER_SPARE;
    }
    (void)sim_roster_propose(sim, 0, &draft, SIM_SIGNER_ADMIN);
}

static void interrupt(struct sim *sim)
{
    const node_set away =
        sim_chance(sim, 30) ? sim_members(sim) : some_of(sim, sim_members(sim), 30);
    script_switch_off(sim, away);
    work(sim, sim_below(sim, 1000));
    take_copies(sim);
    script_switch_on(sim, away);
}

static void make_past(struct sim *sim)
{
    sim->forks.is_watched = true;
    script_await(sim, is_healthy, CHANGE_MS, "the cluster starts");
    for (uint64_t left = 1 + sim_below(sim, 4); left > 0 && sim->failed == 0; left--) {
        work(sim, sim_below(sim, 2500));
        if (sim_chance(sim, 70)) {
            take_copies(sim);
        }
        if (sim_chance(sim, 60)) {
            change_voters(sim);
            work(sim, sim_below(sim, 2500));
            take_copies(sim);
        } else {
            interrupt(sim);
        }
        script_await(sim, is_healthy, CHANGE_MS, "the roster is reached while all nodes run");
    }
    sim->forks.is_unguarded = true;
    FOR_EACH_NODE (number, sim_members(sim)) {
        sim->nodes[number].damaged = true;
    }
}

/* --- The faults. Each switches its victims off. --- */

static void roll_back(struct sim *sim, node_set victims)
{
    work(sim, sim_below(sim, 3000));
    script_switch_off(sim, victims);
    FOR_EACH_NODE (number, victims) {
        struct sim_node *node = &sim->nodes[number];
        struct sim_timeline *timeline = &node->timeline;
        if (node->disk.older == NULL) {
            continue;
        }
        timeline->has_old_boot_module = sim_chance(sim, 50);
        sim_note(sim, number, "FAULT its %s is rolled back",
                 timeline->has_old_boot_module ? "host" : "disk");
        sim_disk_put_back(node);
        timeline->holding = timeline->older_holding;
        timeline->holding.is_copy = sim->forks.may_fork = true;
        if (timeline->has_old_boot_module) {
            node->boot = timeline->older_boot;
            node->member.trailer = timeline->older_trailer;
        }
        sim->injected[SIM_FAULT_OLD_DISK]++;
    }
}

/* NULL: the node takes no part. */
static const struct log *log_of(const struct sim_node *node)
{
    return sim_serving(node) ? node->node->group->log : NULL;
}

static void zero_batches_after(struct sim_node *node, uint64_t sequence)
{
    const struct disk_superblock *superblock = &node->disk.created;
    uint8_t *region = node->disk.bytes + superblock->log_offset;
    for (uint64_t at = 0; at < superblock->log_bytes; at += DISK_BLOCK_BYTES) {
        struct log_batch batch;
        memcpy(&batch, region + at, sizeof batch);
        if (batch.magic == LOG_BATCH_MAGIC && batch.sequence > sequence &&
            batch.bytes <= superblock->log_bytes - at) {
            memset(region + at, 0, batch.bytes);
        }
    }
}

static bool checkpoint_covers(const struct sim_node *node, uint64_t index)
{
    struct disk_superblock copies[2];
    memcpy(&copies[0], node->disk.bytes, sizeof *copies);
    memcpy(&copies[1], node->disk.bytes + DISK_BLOCK_BYTES, sizeof *copies);
    return copies[0].raft_index >= index || copies[1].raft_index >= index;
}

/* Unless it loses nothing, a cut takes an entry that was flushed MARK_MS ago and is still needed.
 * The loss of only later ones looks like a torn write. */
static void cut_logs(struct sim *sim, node_set victims)
{
    uint64_t kept[SIM_NODES_MAX + 1] = {0}, marked[SIM_NODES_MAX + 1] = {0};
    FOR_EACH_NODE (number, victims) {
        const struct log *log = log_of(&sim->nodes[number]);
        kept[number] = log != NULL ? log->flushed_sequence : 0;
    }
    work(sim, 200 + sim_below(sim, 1000));
    FOR_EACH_NODE (number, victims) {
        const struct log *log = log_of(&sim->nodes[number]);
        if (log != NULL && log_slot_of(log, log->persisted)->sequence > kept[number]) {
            marked[number] = log->persisted;
        }
    }
    (sim_chance(sim, 50) ? work : script_pass_ms)(sim, MARK_MS);
    FOR_EACH_NODE (number, victims) {
        struct sim_node *node = &sim->nodes[number];
        const bool has_rested = log_of(node) != NULL && log_of(node)->last == marked[number];
        script_switch_off(sim, node_set_of(number));
        if (marked[number] != 0 && (has_rested || !checkpoint_covers(node, marked[number]))) {
            sim_note(sim, number, "FAULT the end of its log reads as zeros");
            zero_batches_after(node, kept[number]);
            node->timeline.holding = (struct sim_holding){0};
            sim->injected[SIM_FAULT_ROT]++;
        }
    }
}

/* --- Rounds --- */

/* With `hides`, the fault leaves no trace on its disk, so only nodes that run can notice it. */
static void run_round(struct sim *sim, void (*fault)(struct sim *, node_set), bool hides)
{
    const node_set members = sim_members(sim), voters = sim->rosters.voters;
    const node_set victims =
        node_set_of(sim_pick(sim, members)) | some_of(sim, members, sim_chance(sim, 30) ? 50 : 0);
    const bool has_outage = sim_chance(sim, 50);
    script_switch_off(sim, some_of(sim, members & ~victims, has_outage ? 30 : 0));
    fault(sim, victims);
    script_switch_off(sim, some_of(sim, members & ~victims, has_outage ? 70 : 0));
    work(sim, sim_below(sim, 1500));
    script_switch_on(sim, victims | some_of(sim, members, 50));
    work(sim, sim_below(sim, 5000));
    if (has_outage && sim_chance(sim, 30)) {
        const node_set restarted = some_of(sim, members, 50);
        script_switch_off(sim, restarted);
        script_switch_on(sim, restarted);
    }
    script_switch_on(sim, members);
    work(sim, MEET_MS / 4);
    script_pass_ms(sim, MEET_MS);
    const bool is_minority = node_set_is_majority(voters & ~victims, voters);
    if (is_minority && !(hides && (has_outage || node_set_count(victims) > 1))) {
        script_await(sim, is_healthy, CHANGE_MS, "the majority repairs the other disks");
    }
    sim_forks_check_reported(sim);
    sim->forks.has_ended = !is_healthy(sim);
    sim->forks.rounds++;
}

static void run(struct sim *sim, void (*fault)(struct sim *, node_set), bool hides)
{
    make_past(sim);
    do {
        run_round(sim, fault, hides);
        take_copies(sim);
    } while (sim->failed == 0 && !sim->forks.has_ended && sim->now_ns < sim->end_ns);
}

void sim_rollbacks_run(struct sim *sim)
{
    run(sim, roll_back, true);
}

void sim_cut_logs_run(struct sim *sim)
{
    run(sim, cut_logs, false);
}
