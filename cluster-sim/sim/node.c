/* A node's life: its clock and memory, the event loop of replicate/node/node.h in virtual time, power. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/sim/sim.h"
#include "consensus/group_internal.h"
#include "consensus/raft_heap.h"
#include "crypto/identity.h"
#include "include/check.h"
#include "include/disk/hash64.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/store_discard.h"

enum { EVENT_NS = 3000, LOOP_NS = 20000, RESTART_MS = 300, MEMORY_BYTES = 512 << 20 };

/* -- the machine's simple parts -- */

uint64_t sim_node_time(const struct sim_node *node)
{
    int64_t passed = (int64_t)(node->sim->now_ns - node->clock_sim_ns);
    if (node->drift_ppm == 0) {
        return node->clock_node_ns + (uint64_t)passed;
    }
    return node->clock_node_ns + (uint64_t)(passed + passed / 1000 * node->drift_ppm / 1000);
}

void sim_clock_change(struct sim_node *node, uint64_t jump_ns, int64_t drift_ppm)
{
    sim_clock_strays(node, jump_ns);
    node->clock_node_ns = sim_node_time(node) + jump_ns;
    node->clock_sim_ns = node->sim->now_ns;
    node->drift_ppm = drift_ppm;
    node->wake_ns = UINT64_MAX; /* its timers are due at other times now */
    sim_wake(node, EVENT_NS);
}

static uint64_t node_time(void *context)
{
    return sim_node_time(context);
}

static uint64_t node_wall_clock(void *context)
{
    return sim_wall_clock(context);
}

static void node_entropy(void *context, void *buffer, size_t bytes)
{
    struct sim_node *node = context;
    uint8_t *at = buffer;
    for (size_t i = 0; i < bytes; i++) {
        node->entropy = node->entropy * 6364136223846793005ull + 1442695040888963407ull;
        at[i] = (uint8_t)(node->entropy >> 56);
    }
}

/* What a node survives, and only its log shows. */
static void judge_line(struct sim_node *node, const char *line)
{
    if (strstr(line, "too many pages changed before they were written") != NULL) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_BOUND, "BOUND node %u gives up a checkpoint", node->number);
    }
    if (strstr(line, "a page in memory was damaged") != NULL) {
        if (node->flipped_life != node->life) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: a frame has changed without a fault", node->number);
        }
        sim_flip_mended(node);
    }
    const bool holds_two_images = node->sim->disk_bytes >= disk_bytes_min_unpaged(node->sim->world_bytes);
    if (strstr(line, "no room for the leader's checkpoint") != NULL && !holds_two_images && !node->sim->paging.roams) {
        node->damaged = node->rotten = true; /* it has to rejoin */
        node->damaged_id = node->known_id;
        node->known_last_index = 0;
    }
}

static void node_log_line(void *context, enum log_level level, const char *line)
{
    struct sim_node *node = context;
    sim_cores_require_first(node, "writes to the log");
    if (level != LOG_DEBUG) {
        sim_note(node->sim, node->number, "%s", line);
        sim_moments_line(node, line);
        sim_forks_line(node, line);
        judge_line(node, line);
    }
}

static void node_restart_asked(void *context, const char *why)
{
    struct sim_node *node = context;
    node->restart_asked = true;
    snprintf(node->restart_why, sizeof node->restart_why, "%s", why);
}

static void *node_reserve(void *context, size_t bytes, size_t alignment)
{
    struct sim_node *node = context;
    size_t at = (node->memory_used + alignment - 1) / alignment * alignment;
    CHECK(bytes <= MEMORY_BYTES);
    CHECK(at <= MEMORY_BYTES - bytes);
    node->memory_used = at + bytes;
    return node->memory + at;
}

/* -- the loop -- */

bool sim_alive(const struct sim_node *node)
{
    return node->node != NULL;
}

bool sim_serving(const struct sim_node *node)
{
    if (!sim_alive(node) || node->restart_asked || node->node->disk != STORE_DISK_OK) {
        return false;
    }
    return group_running(node->node->group);
}

static void loop(struct sim *sim, void *context, uint64_t generation);

void sim_wake(struct sim_node *node, uint64_t delay_ns)
{
    struct sim *sim = node->sim;
    uint64_t at = sim->now_ns + delay_ns;
    if (!sim_alive(node) || node->wake_ns <= at) {
        return;
    }
    node->wake_ns = at;
    node->wake_generation++;
    sim_at(sim, delay_ns, loop, node, node->wake_generation);
}

static void boot_event(struct sim *sim, void *context, uint64_t life)
{
    struct sim_node *node = context;
    (void)sim;
    if (node->life == life && !sim_alive(node)) {
        sim_return(node);
    }
}

void sim_boot_later(struct sim_node *node, uint64_t delay_ns)
{
    sim_at(node->sim, delay_ns, boot_event, node, node->life);
}

/* An operator, who starts a node again whose disk has failed. */
static void look_after(struct sim_node *node)
{
    bool failed = node->node->disk == STORE_DISK_OK && node->node->group->disk_failed;
    if (node_is_removed(node->node) || (node_awaits_repair(node->node) && (node->damaged || node->member.is_new)) ||
        (node->sim->forks.is_unguarded && node->node->disk == STORE_DISK_CORRUPT)) {
        return; /* there is nothing that an operator could do for it */
    }
    if (node->node->disk != STORE_DISK_OK || failed) {
        if (!node->disk.error_told) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_DURABLE, "DURABLE node %u, whose disk works, takes no part: %s", node->number, node->node->disk_reason);
        }
        sim_note(node->sim, node->number, "the operator starts it again: %s", failed ? "a write failed" : node->node->disk_reason);
        sim_crash(node, SIM_SECOND);
    }
}

/* A node whose disk is whole and whose memory was not harmed has no reason to start anew, and one that does hides what it found. */
static void check_restart(struct sim_node *node)
{
    bool image = strstr(node->restart_why, "digest") != NULL || strstr(node->restart_why, "hash") != NULL || strstr(node->restart_why, "comes next") != NULL;
    if (!node->damaged && node->flipped_life != node->life && (image || !node->member.is_new) &&
        !node_is_removed(node->node) && !sim_cores_are_stuck(node)) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + (image ? SIM_ONE_STORY : SIM_DURABLE), "%s node %u, whose disk is whole, starts anew: %s",
                 image ? "ONE-STORY" : "DURABLE", node->number, node->restart_why);
    }
}

static void loop(struct sim *sim, void *context, uint64_t generation)
{
    struct sim_node *node = context;
    if (!sim_alive(node) || generation != node->wake_generation) {
        return;
    }
    node->wake_ns = UINT64_MAX;
    if (node->frozen_until_ns > sim->now_ns) {
        sim_wake(node, node->frozen_until_ns - sim->now_ns);
        return;
    }
    node->turns++;
    bool fills = node->node->filling && node_takes_part(node->node);
    sim_jobs_advance(node);
    node_tick(node->node);
    sim_cores_poll(node);
    sim_clock_turn(node); /* before the program reads it */
    if (fills && !node->node->fill_waits) {
        node->frozen_until_ns = sim->now_ns + sim->fill_step_ns;
    }
    uint64_t took = LOOP_NS;
    if (!node->restart_asked && node_world_runnable(node->node)) {
        took += sim_world_run(node);
    } else if (sim->paging.dry_runs && sim_serving(node) && node_dry_run_begin(node->node)) {
        sim_check_witness(node);
        took += sim_world_dry_run(node);
        node_dry_run_end(node->node);
    }
    sim_check_node(node);
    if (node->restart_asked) {
        sim_note(sim, node->number, "restarts: %s", node->restart_why);
        check_restart(node);
        sim_power_off(node);
        sim_boot_later(node, RESTART_MS * SIM_MS);
        return;
    }
    look_after(node);
    if (!sim_alive(node)) {
        return;
    }
    uint64_t deadline = node_deadline_ns(node->node), now = sim_node_time(node);
    if (node_world_runnable(node->node)) {
        sim_wake(node, took);
    } else if (deadline != UINT64_MAX) {
        uint64_t delay = deadline <= now ? took : deadline - now;
        sim_wake(node, delay < took ? took : delay);
    }
}

/* -- power -- */

void sim_boot(struct sim_node *node)
{
    struct sim *sim = node->sim;
    char reason[REASON_BYTES_MAX] = "";
    CHECK(node->node == NULL);
    if (node->member.is_absent) {
        return;
    }
    sim_roster_refresh(node);
    sim_forks_boot(node);
    node->life++;
    const bool has_last_words = node->restart_asked;
    node->restart_asked = false;
    node->holds_address = false;
    node->wake_ns = UINT64_MAX;
    node->frozen_until_ns = 0;
    node->clock = (struct sim_clock){0};
    node->heard_seen_ns = node->heard_at_ns = node->detections_seen = 0;
    node->checked_commit = node->checked_epoch = node->checked_term = node->checked_first = node->checked_last = 0;
    node->checked_start = node->checked_configuration = node->checked_superblock = node->candidate_ns = 0;
    node->was_leader = node->was_host = false;
    node->machine = (struct machine){
        .context = node,
        .now_ns = node_time,
        .wall_clock_ns = node_wall_clock,
        .entropy = node_entropy,
        .log = node_log_line,
        .restart = node_restart_asked,
        .reserve = node_reserve,
        .is_dedicated = sim->is_dedicated && !node->site.is_emulated,
        .world_elf = sim_world_elf(node->sim),
        .world_elf_bytes = sim_world_elf_bytes(),
    };
    sim_disk_attach(node);
    sim_net_attach(node);
    sim_world_attach(node);
    sim_cores_choose(node);
    node->entropy = sim_random(sim);
    sim_note(sim, node->number, "boots, life %llu", (unsigned long long)node->life);
    enum status status = node_create(&node->node, &node->machine, &node->boot, reason);
    CHECK(status == STATUS_OK);
    raft_heap_bound(SIM_NODES_MAX * (size_t)RAFT_HEAP_BYTES_MAX); /* the heap of a process is that of all its nodes */
    sim_cores_attach(node);
    sim_lan_attach(node);
    sim_roster_attach(node);
    store_discard_set_policy(node->node->store,
                             (struct discard_policy){.period_ms = sim->seed % 2 == 0 ? 1 : 200,
                                                     .run_slots_min = sim->seed % 3 == 0 ? 4 : 1});
    node_set_last_words(node->node, has_last_words ? node->restart_why : "");
    node_start(node->node);
    if (node->rots_at != 0) {
        sim_disk_flip(node, node->rots_at);
        node->rots_at = 0;
    }
    sim_net_connect_all(node);
    sim_wake(node, EVENT_NS);
}

static void remember_facts(struct sim_node *node)
{
    if (node->node->disk != STORE_DISK_OK || node->node->group->raft_id == 0) {
        return;
    }
    struct group_facts facts; /* also of a group that a failed write has stopped */
    group_facts(node->node->group, &facts);
    if (facts.raft_id != node->known_id || facts.last_index > node->known_last_index) {
        node->known_last_index = facts.last_index;
    }
    node->known_id = facts.raft_id;
    node->known_boot = facts.boot_number;
}

uint64_t sim_delta_bytes(const struct sim_node *node)
{
    struct world_facts world = {0};
    if (sim_alive(node)) {
        world_facts(node->node->world, &world);
    }
    return world.delta_bytes;
}

/* All that was reserved is zero again. A few touched pages are sooner cleared here than given back and faulted in anew. */
static void give_memory_back(struct sim_node *node)
{
    enum { PAGES = MEMORY_BYTES / 4096, FEW = 2048 };
    static unsigned char resident[PAGES];
    size_t pages = (node->memory_used + 4095) / 4096, touched = 0;
    int status = mincore(node->memory, node->memory_used, resident);
    CHECK(status == 0);
    for (size_t page = 0; page < pages; page++) {
        touched += resident[page] & 1;
    }
    if (touched > FEW) {
        status = madvise(node->memory, node->memory_used, MADV_DONTNEED);
        CHECK(status == 0);
    }
    for (size_t page = 0; page < pages && touched <= FEW; page++) {
        if ((resident[page] & 1) != 0) {
            memset(node->memory + page * 4096, 0, 4096);
        }
    }
    node->memory_used = 0;
}

void sim_power_off(struct sim_node *node)
{
    if (!sim_alive(node)) {
        return;
    }
    remember_facts(node);
    node->sim->delta_bytes += sim_delta_bytes(node);
    node->sim->paging.read_blocks += store_read_blocks(node->node->store);
    node->sim->paging.node_visits += store_node_visits(node->node->store);
    if (node->node->group->library_open) {
        raft_close(&node->node->group->raft, NULL); /* only to give its heap back */
    }
    node->node = NULL;
    node->holds_address = false;
    node->life++;
    sim_net_node_off(node);
    sim_disk_power_cut(node);
    sim_cores_drop(node);
    give_memory_back(node);
    sim_frames_drop(node);
}

/* Of destroyed nodes, by number. The next seed uses them again, which saves page faults. */
static void *spare_memories[SIM_NODES_MAX + 1];

void sim_node_destroy(struct sim_node *node)
{
    sim_power_off(node);
    sim_disk_destroy(node);
    if (spare_memories[node->number] != NULL) {
        sim_sparse_destroy(spare_memories[node->number], MEMORY_BYTES);
    }
    spare_memories[node->number] = node->memory;
    sim_frames_destroy(node);
    sim_survey_destroy(node);
}

void sim_node_create(struct sim *sim, unsigned number)
{
    struct sim_node *node = &sim->nodes[number];
    node->sim = sim;
    node->number = number;
    node->clock_node_ns = sim->uptime_ns != 0 ? sim->uptime_ns : sim_below(sim, 1000 * SIM_SECOND);
    sim_frames_create(node);
    sim_survey_create(node);
    node->memory =
        spare_memories[number] != NULL ? spare_memories[number] : sim_sparse_create(MEMORY_BYTES);
    spare_memories[number] = NULL;
    struct boot_config *boot = &node->boot;
    *boot = (struct boot_config){
        .magic = BOOT_CONFIG_MAGIC,
        .version = BOOT_CONFIG_VERSION,
        .bytes = sizeof *boot,
        .node_number = number,
        .node_count = sim->first_count,
        .world_memory_bytes = sim->world_bytes,
        .world_program = sim->paging.small_pools ? BOOT_WORLD_LINUX : BOOT_WORLD_PYTHON,
        .heartbeat_ms = 50,
        .election_timeout_ms = 200,
        .sealing_key = {7},
        .cluster_id = {9},
        .identity_seed = {(uint8_t)number},
    };
    for (unsigned i = 0; i < sim->first_count; i++) {
        boot->node_macs[i][0] = 2;
        boot->node_macs[i][5] = (uint8_t)(i + 1);
        struct identity identity;
        const uint8_t seed[32] = {(uint8_t)(i + 1)};
        identity_from_seed(&identity, seed);
        memcpy(boot->identities[i], identity.public_key, sizeof boot->identities[i]);
    }
    boot->checksum = hash64(BOOT_CONFIG_MAGIC, boot, offsetof(struct boot_config, checksum));
}
