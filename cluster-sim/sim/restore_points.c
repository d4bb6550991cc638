/* Repeatedly creates and drops restore points and rewinds the world, by the same requests as the
 * command. Invariants, whichever nodes fail:
 *
 *   ONE-STORY  in a rewind's epoch, each node has the pages and registers that the leader had
 *              when it created the restore point; eventually all nodes have the same list
 *   DURABLE    an acknowledged rewind happens exactly once; an undamaged disk can always read
 *              its restore points; eventually all disks have every page that any has; no
 *              restore point is dropped for space while there is plenty
 *   GATE       the world's history changes at each rewind, and at no other time
 *   TIME       a rewind sets no clock back
 *
 * The clients are rewound with the world: earlier traffic is lost. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi/abi.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

enum { ASK_MS = 15, PAUSE_MS = 1500, EVERY_MS = 700, KILL_PERCENT = 35, KILL_MS = 120 };

/* An epoch that a host has submitted a list behind. */
struct sim_kept {
    uint64_t digest, pages_digest, clock_ns;
    uint8_t registers[WORLD_REGISTERS_BYTES];
    struct sim_state state;
};

static void fail(struct sim_node *node, enum sim_invariant invariant, const char *what)
{
    static const char *const names[] = {[SIM_GATE] = "GATE",
                                        [SIM_ONE_STORY] = "ONE-STORY",
                                        [SIM_DURABLE] = "DURABLE",
                                        [SIM_TIME] = "TIME"};
    sim_fail(node->sim, SIM_EXIT_INVARIANT + (int)invariant, "%s node %u: %s", names[invariant],
             node->number, what);
}

/* -- what was kept -- */

static const struct sim_kept *kept_of(const struct sim_past *past, uint64_t digest)
{
    for (size_t i = past->kept_count; i-- > 0;) {
        if (past->kept[i].digest == digest) {
            return &past->kept[i];
        }
    }
    return NULL;
}

static void note_kept(struct sim_node *node)
{
    struct sim_past *past = &node->sim->past;
    const struct world *world = node->node->world;
    uint64_t epoch, digest;
    struct sim_state state;
    if (!world_last_closed(world, &epoch, &digest) || kept_of(past, digest) != NULL ||
        !sim_world_state(node, &state)) {
        return;
    }
    const struct world_record *record =
        world->flight_count > 0 ? &world_newest_flight(world)->record : &world->committed_record;
    past->kept = sim_slot(past->kept, &past->kept_size, past->kept_count, sizeof *past->kept);
    struct sim_kept *kept = &past->kept[past->kept_count++];
    *kept = (struct sim_kept){
        .digest = digest, .pages_digest = image_digest(world->image), .clock_ns = record->clock_ns};
    memcpy(kept->registers, record->registers, sizeof kept->registers);
    kept->state = state;
}

/* The first node has applied a rewind. */
static void note_rewind(struct sim_node *node, const struct moment_list *list)
{
    struct sim *sim = node->sim;
    struct sim_past *past = &sim->past;
    const struct moment *moment = restore_point_in(list, list->rewind.number);
    const struct moment *present = restore_point_in(list, list->rewind.present);
    if (moment == NULL || present == NULL || list->rewind.token == past->token_done) {
        fail(node, SIM_DURABLE, "the world goes back twice, or without a way back");
        return;
    }
    const struct sim_kept *kept = kept_of(past, moment->digest);
    CHECK(kept != NULL);
    sim_note(sim, node->number, "the world went back to request %llu in order",
             (unsigned long long)kept->state.sequence);
    past->target = (size_t)(kept - past->kept);
    past->clock_ns = kept_of(past, present->digest)->clock_ns;
    past->epoch = list->rewind.epoch;
    past->token_done = list->rewind.token;
    past->rewinds++;
    sim_clients_go_back(sim, &kept->state);
}

static void check_gone_back(struct sim_node *node, const struct world_record *record,
                            uint64_t pages_digest)
{
    const struct sim_past *past = &node->sim->past;
    const struct sim_kept *kept = &past->kept[past->target];
    if (pages_digest != kept->pages_digest ||
        memcmp(record->registers, kept->registers, sizeof kept->registers) != 0) {
        fail(node, SIM_ONE_STORY, "after a rewind it has not the image of the moment");
    } else if (record->clock_ns < past->clock_ns) {
        fail(node, SIM_TIME, "the world's clock went back with it");
    }
}

static void check_history(struct sim_node *node, const struct world *world)
{
    struct sim_past *past = &node->sim->past;
    struct abi_info info;
    if (!image_knows(world->image, 0) || !sim_page_peek(node, 0, &info, sizeof info)) {
        return;
    }
    bool is_new = info.history != 0 && info.history != past->history;
    if (is_new != (past->history_epoch != past->epoch)) {
        fail(node, SIM_GATE,
             is_new ? "a history begins without a rewind" : "a rewind begins no history");
    }
    past->history = info.history;
    past->history_epoch = past->epoch;
}

void sim_check_moments(struct sim_node *node)
{
    struct sim_past *past = &node->sim->past;
    const struct keeper *keeper = &node->node->keeper;
    const struct world *world = node->node->world;
    const struct checkpoint *checkpoint = store_checkpoint(node->node->store);
    if (keeper->submitted) {
        note_kept(node);
    }
    if (keeper->list.rewind.epoch > past->epoch) {
        note_rewind(node, &keeper->list);
    }
    if (past->epoch == 0 || node->node->filling || world->flight_count > 0 ||
        !world_is_settled(world)) {
        return;
    }
    if (checkpoint->epoch == past->epoch) {
        check_gone_back(node, &checkpoint->record,
                        checkpoint->digest - world_record_hash(&checkpoint->record));
    }
    if (world->committed == past->epoch) {
        check_gone_back(node, &world->committed_record, image_digest(world->image));
    } else if (world->committed > past->epoch) {
        check_history(node, world);
    }
}

static bool disks_are_harmed(const struct sim *sim)
{
    return (sim->faults &
            (1u << SIM_FAULT_ROT | 1u << SIM_FAULT_LYING | 1u << SIM_FAULT_DISK_ERROR)) != 0;
}

void sim_moments_line(struct sim_node *node, const char *line)
{
    if (!disks_are_harmed(node->sim) &&
        strstr(line, "cannot be read from this node's disk") != NULL) {
        fail(node, SIM_DURABLE, line);
    }
    if (strstr(line, "the disks are nearly full") != NULL) {
        const struct store *store = node->node->store;
        if (store_free_slots(store) > store_superblock(store)->store_slots / 4) {
            fail(node, SIM_DURABLE, "it drops a restore point while a quarter of its disk is free");
        }
    }
}

/* -- who asks -- */

static void take_answer(void *context, const char *line)
{
    struct sim_node *node = context;
    struct sim_past *past = &node->sim->past;
    bool failed = strncmp(line, "error ", 6) == 0 && strstr(line, "NOT_LEADER") == NULL &&
                  strstr(line, "BUSY") == NULL && strstr(line, "INVALID") == NULL;
    if (strncmp(line, "rewound 1", 9) == 0 && past->token_done != past->token) {
        fail(node, SIM_DURABLE, "it calls a rewind done that was not");
    }
    if (failed || strstr(line, "kept 1") == line || strstr(line, "dropped 1") == line ||
        strstr(line, "rewound 1") == line || strstr(line, "set 1") == line) {
        sim_note(node->sim, node->number, "%s: %s", past->line, line);
        past->line[0] = '\0';
    }
}

static void report_all(struct sim *sim, const char *line)
{
    for (unsigned i = 1; i <= sim->node_count && line[0] != '\0'; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (sim_serving(node) && node->frozen_until_ns <= sim->now_ns) {
            node_management_line(node->node, line, strlen(line), take_answer, node);
            sim_wake(node, 3000);
        }
    }
}

bool sim_moments_ask(struct sim *sim)
{
    report_all(sim, sim->past.line);
    return sim->past.line[0] == '\0';
}

static bool all_hold(struct sim *sim, uint32_t number)
{
    bool all = true;
    FOR_EACH_NODE (i, sim_members(sim)) {
        const struct sim_node *node = &sim->nodes[i];
        all = all && sim_serving(node) && !node->damaged &&
              store_moment_held(node->node->store, number);
    }
    return all;
}

/* During a rewind, kill a node or make it lose the restore point. */
static void disturb_event(struct sim *sim, void *context, uint64_t number)
{
    (void)context;
    struct sim_node *node = &sim->nodes[1 + sim_below(sim, sim->node_count)];
    if (sim->healed) {
        return;
    }
    if (sim->node_count > 1 && node_set_has(sim_members(sim), node->number) &&
        (!sim->rosters.are_used || sim_rosters_allow_damage(sim)) &&
        all_hold(sim, (uint32_t)number) && !node->node->leading && sim_chance(sim, 50)) {
        sim_note(sim, node->number, "FAULT it does without moment %u", (unsigned)number);
        store_moment_forget(node->node->store, (uint32_t)number);
        node = sim_chance(sim, 50) ? sim_host(sim) : NULL;
    }
    if (node != NULL) {
        sim_crash(node, sim_below(sim, 2 * SIM_SECOND));
    }
}

static void choose_request(struct sim *sim, const struct moment_list *list)
{
    struct sim_past *past = &sim->past;
    unsigned long long token = ++past->token;
    uint64_t pick = sim_below(sim, 100);
    unsigned number = list->count > 0 ? list->moments[sim_below(sim, list->count)].number : 0;
    if (number == 0 || pick < 15) {
        (void)snprintf(past->line, sizeof past->line, "moments keep %llu m%llu", token, token);
    } else if (pick < 42) {
        (void)snprintf(past->line, sizeof past->line, "moments drop %u", number);
    } else if (sim->discards && pick < 60) {
        (void)snprintf(past->line, sizeof past->line, "moments retention %s",
                       pick < 54 ? "5 60" : "10 20160");
    } else {
        (void)snprintf(past->line, sizeof past->line, "rewind %llu %u", token, number);
        if (sim_chance(sim, KILL_PERCENT)) {
            sim_at(sim, sim_below(sim, KILL_MS * SIM_MS), disturb_event, NULL, number);
        }
    }
}

static void ask_event(struct sim *sim, void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    struct sim_past *past = &sim->past;
    struct sim_node *host = sim_host(sim);
    char every[32];
    (void)snprintf(every, sizeof every, "moments every %d", sim->healed ? 0 : EVERY_MS);
    report_all(sim, every);
    if (past->line[0] == '\0' && !sim->healed && host != NULL) {
        choose_request(sim, &host->node->keeper.list);
    }
    report_all(sim, past->line);
    past->asks = past->line[0] != '\0' || !sim->healed;
    if (past->asks) {
        uint64_t pause_ms = past->line[0] != '\0' ? ASK_MS : sim_below(sim, PAUSE_MS);
        sim_at(sim, pause_ms * SIM_MS, ask_event, NULL, 0);
    }
}

void sim_moments_start(struct sim *sim)
{
    sim->past.asks = true;
    sim_at(sim, SIM_SECOND, ask_event, NULL, 0);
}

/* -- in the end -- */

/* Named and undo points may exceed the limit of a disk that has them. A node whose own disk has no
 * room for another image beside its headroom then cannot fetch them all. */
static bool is_crowded_out(const struct sim_node *node)
{
    bool exceeds_limit = false;
    FOR_EACH_NODE (i, sim_members(node->sim)) {
        const struct sim_node *other = &node->sim->nodes[i];
        exceeds_limit |= sim_serving(other) && store_points_slots(other->node->store) >
                                                   store_points_slots_max(other->node->store);
    }
    const struct store *store = node->node->store;
    return exceeds_limit && store_free_slots(store) < 2 * store_headroom_slots(store);
}

bool sim_lacks_moments(const struct sim_node *node)
{
    const struct moment_list *list = &node->node->keeper.list;
    for (uint32_t row = 0; row < list->count; row++) {
        const uint32_t number = list->moments[row].number;
        if (!store_moment_held(node->node->store, number) &&
            keeper_holders(node->node, number) > 0) {
            return !is_crowded_out(node);
        }
    }
    return false;
}

bool sim_moments_settled(struct sim *sim)
{
    bool settled = !sim->past.asks;
    FOR_EACH_NODE (i, sim_members(sim)) {
        settled = settled && (disks_are_harmed(sim) || !sim_lacks_moments(&sim->nodes[i]));
    }
    return settled;
}

static void read_restore_point(struct sim_node *node, uint32_t number)
{
    struct store_holder holder;
    for (uint32_t at = 0; store_holder(node->node->store, at, &holder); at++) {
        if (holder.role == STORE_ROLE_RESTORE_POINT && holder.moment == number &&
            !sim_map_verify(node, &holder)) {
            fail(node, SIM_DURABLE, "a page of a moment was overwritten");
        }
    }
}

void sim_check_all_moments(struct sim *sim)
{
    const unsigned lowest = node_set_next(sim_members(sim), 0);
    const struct moment_list *first = store_moments(sim->nodes[lowest].node->store);
    FOR_EACH_NODE (i, sim_members(sim)) {
        struct sim_node *node = &sim->nodes[i];
        const struct moment_list *list = store_moments(node->node->store);
        if (memcmp(list, first, sizeof *list) != 0) {
            fail(node, SIM_ONE_STORY, "its disk has another list of moments than the first node");
        }
        if (list->count > 0 && !disks_are_harmed(sim) && store_idle(node->node->store)) {
            read_restore_point(node, list->moments[0].number);
            read_restore_point(node, list->moments[sim_below(sim, list->count)].number);
        }
    }
}
