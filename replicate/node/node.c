/* The node: creation, boot, the loop's steps, and the binding of its parts. What becomes of the disk stands in node_disk.c, callbacks of the
 * group in node_apply.c, planned moves in node_move.c, the management port in node_management.c. */
#include "replicate/node/node.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "crypto/aegis.h"
#include "crypto/random.h"
#include "include/check.h"
#include "include/event.h"
#include "include/machine_log.h"
#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/dry_run.h"
#include "replicate/world/world_outage.h"

void node_log(const struct node *node, enum log_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    machine_log_arguments(node->machine, level, format, arguments);
    va_end(arguments);
}

uint64_t node_now_ns(const struct node *node)
{
    return node->machine->now_ns(node->machine->context);
}

unsigned node_leader(const struct node *node)
{
    struct group_facts facts;
    group_facts(node->group, &facts);
    return raft_id_node(facts.leader_id);
}

void node_restart(struct node *node, const char *why)
{
    if (node->restarting) {
        return;
    }
    node->restarting = true;
    node_log(node, LOG_ERROR, "this node starts anew: %s", why);
    node->machine->restart(node->machine->context, why);
}

/* Is there anything left to do in this life? */
static bool takes_part(const struct node *node)
{
    return !node->restarting && node->disk == STORE_DISK_OK;
}

/* -- peers -- */

static void own_hello(void *context, unsigned peer, struct peers_hello *hello)
{
    struct node *node = context;
    if (node_awaits_repair(node)) {
        group_damaged_hello(node->damaged_id, hello);
    } else {
        group_own_hello(node->group, peer, hello);
    }
    struct release_hello release = node->release;
    release.capabilities |= node_finalized(node) ? (uint32_t)CAPABILITY_FINALIZED : 0;
    hello->flags |= release_hello_flags(&release);
}

static enum status accept_hello(void *context, unsigned peer, unsigned lane, const struct peers_hello *hello, enum peers_reason *reason)
{
    struct node *node = context;
    (void)lane;
    if (node_awaits_repair(node)) {
        return STATUS_OK; /* nothing is said on the channel; but only who has accepted hears the answer to its own hello */
    }
    if (node->disk != STORE_DISK_OK) {
        *reason = PEERS_REASON_NOT_NOW;
        return STATUS_REFUSED;
    }
    const enum status status = group_accept_hello(node->group, peer, hello, reason);
    if (status == STATUS_OK && !node_finalize_accepts(node, hello)) {
        *reason = PEERS_REASON_NOT_NOW;
        return STATUS_REFUSED;
    }
    return status;
}

static void peer_up(void *context, unsigned peer, unsigned lane, const struct peers_hello *hello)
{
    struct node *node = context;
    if (lane == PEERS_LANE_RAFT && !node_awaits_repair(node)) {
        group_peer_up(node->group, peer, hello);
        node_choose_cipher(node);
        node_clock_peer_up(node, peer);
        node_outage_report(node, peer);
        node_features_peer_up(node, peer);
        node_links_peer_up(node, peer);
        node->last_capabilities[peer] = release_hello_of(hello->flags).capabilities;
        keeper_peer_changed(node, peer);
    } else if (lane == PEERS_LANE_BULK) {
        repair_peer_up(node);
    }
}

static void peer_down(void *context, unsigned peer, unsigned lane)
{
    struct node *node = context;
    if (lane == PEERS_LANE_RAFT) {
        node_probe_peer_down(node, peer);
        node_clock_peer_down(node, peer);
        keeper_peer_changed(node, peer);
        group_peer_down(node->group, peer);
    } else {
        catchup_down(node->catchup, peer);
        node_paging_peer_down(node, peer);
    }
}

static void peer_refused(void *context, unsigned peer, unsigned lane, enum peers_reason reason)
{
    struct node *node = context;
    (void)lane;
    if (!node_awaits_repair(node)) {
        group_peer_refused(node->group, peer, reason);
    } else if (reason == PEERS_REASON_REPAIR) {
        node_repair(node);
    }
}

static enum status peer_message(void *context, unsigned peer, unsigned lane, const struct peers_message *message)
{
    struct node *node = context;
    if (node_awaits_repair(node)) {
        return STATUS_REFUSED; /* two that wait have nothing to say to each other, and nobody else accepted us */
    }
    if (lane == PEERS_LANE_RAFT && message->type >= GROUP_MESSAGE_FIRST && message->type <= GROUP_MESSAGE_LAST) {
        return group_message(node->group, peer, message);
    }
    if (lane == PEERS_LANE_BULK && message->type >= CATCHUP_MESSAGE_FIRST && message->type <= CATCHUP_MESSAGE_LAST) {
        return catchup_message(node->catchup, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_RESUMED && message->header_bytes == 0 && message->body_bytes == 0) {
        node_move_resumed(node, peer);
        return STATUS_OK;
    }
    if (lane == PEERS_LANE_RAFT && (message->type == NODE_MESSAGE_CONTRADICTION || message->type == NODE_MESSAGE_ALONE)) {
        return node_agreement_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && (message->type == NODE_MESSAGE_PROBE || message->type == NODE_MESSAGE_PROBE_ANSWER)) {
        return node_probe_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_DISK_HEALTH) {
        return node_disk_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT &&
        (message->type == NODE_MESSAGE_LINK_REPORT || message->type == NODE_MESSAGE_LINK_ECHO)) {
        return node_links_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_FEATURES) {
        return node_features_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_CLOCK) {
        return node_clock_message(node, peer, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_AVAILABLE) {
        return node_outage_message(node, message);
    }
    if (lane == PEERS_LANE_RAFT && message->type == NODE_MESSAGE_MOMENTS) {
        return keeper_message(node, peer, message);
    }
    if (lane == PEERS_LANE_BULK &&
        (message->type == NODE_MESSAGE_REPAIR || message->type == NODE_MESSAGE_REPAIR_ANSWER)) {
        return repair_message(node, peer, message);
    }
    if (lane == PEERS_LANE_BULK && message->type == NODE_MESSAGE_WARM) {
        return node_paging_message(node, peer, message);
    }
    return STATUS_INVALID;
}

uint32_t node_peer_capabilities(const struct node *node, unsigned peer)
{
    const struct peers_hello *hello = peers_hello_of(node->peers, peer, PEERS_LANE_RAFT);
    return hello == NULL ? 0 : release_hello_of(hello->flags).capabilities & node->release.capabilities;
}

uint32_t node_capabilities(const struct node *node)
{
    uint32_t all = node->release.capabilities;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        all &= peer != node->boot->node_number ? node_peer_capabilities(node, peer) : all;
    }
    return all;
}

static void before_change(void *context, uint32_t page, const uint8_t *captured)
{
    struct node *node = context;
    store_page_changing(node->store, page, captured);
}

static bool all_serve(void *context, uint32_t abi)
{
    const uint32_t needed = abi == ABI_VERSION_AVX ? CAPABILITY_AVX : CAPABILITY_PROGRAMS;
    return abi < ABI_VERSION_PROGRAMS || (node_capabilities(context) & needed) != 0;
}

static const struct moment_list *moments(void *context)
{
    const struct node *node = context;
    return &node->keeper.list;
}

static void report(void *context, const char *text)
{
    node_event(context, LOG_ERROR, EVENT_DEFECT, "%s", text);
}

static int64_t crash_point(void *context, uint64_t epoch, uint64_t spared)
{
    return keeper_crash_point(context, epoch, spared);
}

static int64_t crash_event(void *context, const char *text, bool is_loss)
{
    return keeper_crash_event(context, text, is_loss);
}

static int64_t outage_event(void *context, const char *text)
{
    return node_outage_event(context, text);
}

static bool has_majority(void *context)
{
    return node_majority(context);
}

/* A checkpoint from a peer is durable and the group begins anew behind it: the image follows. */
static void installed(void *context, const struct group_snapshot *snapshot)
{
    struct node *node = context;
    (void)snapshot;
    node->assembly_next = node->assembly_parts = 0;
    node_begin_filling(node);
}

static void lacks_memory(void *context)
{
    node_lacks_memory(context);
}

static void lacks_room(void *context)
{
    if (!keeper_sacrifice(context, MOMENT_RANK_NAMED)) {
        node_await_rejoin(context,
                          "page store: no room for the leader's checkpoint beside its own");
    }
}

/* -- the world's questions -- */

static enum status submit(void *context, const struct group_entry *entry, const uint8_t *body)
{
    struct node *node = context;
    uint64_t index;
    return group_submit(node->group, entry, body, &index);
}

/* A log without room for an epoch waits for a checkpoint, whatever its own threshold says. */
static bool room(void *context, uint32_t entries, size_t bytes)
{
    struct node *node = context;
    if (group_room(node->group, entries, bytes)) {
        return true;
    }
    node->checkpoint_wanted |= !group_transferring(node->group);
    return false;
}

/* A peer that is down counts as it was, so that a failover does not slow the world down. */
static uint32_t epoch_pages(void *context)
{
    const struct node *node = context;
    uint32_t all = node_finalized(node) ? node->release.capabilities : 0;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        all &= peer != node->boot->node_number ? node->last_capabilities[peer] : all;
    }
    if ((all & CAPABILITY_WIDE_EPOCHS) != 0) {
        return EPOCH_PAGES_WIDE;
    }
    return (all & CAPABILITY_LARGE_EPOCHS) != 0 ? EPOCH_PAGES_LARGE : DIRTY_PAGES_MAX;
}

static bool may_change(void *context)
{
    const struct node *node = context;
    return !store_copies_short(node->store);
}

static uint64_t round_trip_ns(void *context)
{
    return node_links_majority_ns(context);
}

static bool heard_lately(const struct node *node, const struct group_member_facts *member)
{
    uint64_t limit = 2ull * node->boot->election_timeout_ms * 1000000u;
    return member->link && member->heard_ns != 0 && node_now_ns(node) - member->heard_ns <= limit;
}

static void describe(void *context, struct abi_status *out)
{
    struct node *node = context;
    struct group_facts facts;
    group_facts(node->group, &facts);
    out->node = node->boot->node_number;
    out->node_count = node->boot->node_count;
    out->term = facts.term;
    for (unsigned number = 1; number <= node->boot->node_count; number++) {
        bool self = number == node->boot->node_number;
        struct group_member_facts member = {.raft_id = facts.raft_id, .role = facts.voter ? DISK_ROLE_VOTER : DISK_ROLE_STANDBY};
        if (!self) {
            group_member(node->group, number, &member);
        }
        out->nodes[number - 1] = (struct abi_node_status){
            .number = number,
            .up = self || heard_lately(node, &member),
            .voter = member.raft_id != 0 && member.role == DISK_ROLE_VOTER,
            .host = self,
        };
    }
}

static int64_t move(void *context, uint64_t target)
{
    return node_move_request(context, target);
}

/* -- creation -- */

static enum status create_group(struct node *node)
{
    const struct group_config config = {
        .machine = node->machine,
        .boot = node->boot,
        .peers = NULL,
        .keys = &node->keys,
        .ops = node_group_ops(node),
    };
    enum status status = group_create(&node->group, &config);
    if (status != STATUS_OK) {
        return status;
    }
    struct peers_config peers_config = {
        .machine = node->machine,
        .identity = &node->identity,
        .identities = node->boot->identities,
        .self = node->boot->node_number,
        .node_count = node->boot->node_count,
        .election_timeout_ns = node->boot->election_timeout_ms * 1000000ull,
    };
    memcpy(peers_config.cluster_id, node->boot->cluster_id, sizeof peers_config.cluster_id);
    const struct peers_events events = {
        .context = node,
        .own_hello = own_hello,
        .accept = accept_hello,
        .up = peer_up,
        .down = peer_down,
        .refused = peer_refused,
        .message = peer_message,
    };
    status = peers_create(&peers_config, &events, &node->peers);
    if (status != STATUS_OK) {
        return status;
    }
    group_set_peers(node->group, node->peers);
    const struct catchup_config catchup_config = {
        .machine = node->machine,
        .store = node->store,
        .group = node->group,
        .peers = node->peers,
        .image = world_image(node->world),
        .keys = &node->keys,
        .world_pages_max = (uint32_t)(node->boot->world_memory_bytes / ABI_PAGE_BYTES),
        .world_number = WORLD_NUMBER,
        .self = node->boot->node_number,
        .installed = installed,
        .lacks_memory = lacks_memory,
        .lacks_room = lacks_room,
        .want_checkpoint = node_want_checkpoint,
        .context = node,
    };
    return catchup_create(&node->catchup, &catchup_config);
}

static enum status create_parts(struct node *node)
{
    struct store_config store_config = {
        .machine = node->machine,
        .keys = &node->keys,
        .node_number = node->boot->node_number,
        .world_pages_max = (uint32_t)(node->boot->world_memory_bytes / ABI_PAGE_BYTES),
        .awaits_repairs = true,
    };
    const uint32_t frames = node->machine->frames_max;
    if (frames < STORE_SMALL_POOL_FRAMES && frames < store_config.world_pages_max) {
        store_config.cached_nodes = STORE_CACHED_NODES_MIN;
        store_config.round_pages = frames > 2 * STORE_FANOUT ? frames : 2 * STORE_FANOUT;
    }
    memcpy(store_config.cluster_id, node->boot->cluster_id, sizeof store_config.cluster_id);
    enum status status = store_create(&node->store, &store_config);
    if (status != STATUS_OK) {
        return status;
    }
    const struct world_config world_config = {
        .machine = node->machine,
        .boot = node->boot,
        .keys = &node->keys,
        .ops = {.context = node, .submit = submit, .room = room, .describe = describe, .move = move, .before_change = before_change, .all_serve = all_serve,
                .moments = moments, .report = report, .crash_point = crash_point, .crash_event = crash_event,
                .outage_event = outage_event, .has_majority = has_majority,
                .epoch_pages = epoch_pages, .may_change = may_change, .round_trip_ns = round_trip_ns},
        .source = repair_source(node),
    };
    status = world_create(&node->world, &world_config);
    if (status == STATUS_OK) {
        status = node_probe_create(node);
    }
    if (status == STATUS_OK) {
        status = disk_watch_create(&node->disk_watch, node->machine);
    }
    if (status != STATUS_OK) {
        return status;
    }
    return create_group(node);
}

/* A checkpoint may leave half of the log in use. */
static bool takes_epochs_of(const struct node *node, uint32_t pages)
{
    return pages <= world_epoch_pages_max(node->world) &&
           DELTA_BYTES_FOR(pages) <= disk_log_bytes(node->machine->disk_bytes) / 5 * 2;
}

enum status node_create(struct node **out, const struct machine *machine, const struct boot_config *boot, char reason[REASON_BYTES_MAX])
{
    struct node *node = machine->reserve(machine->context, sizeof *node, 64);
    if (node == NULL) {
        snprintf(reason, REASON_BYTES_MAX, "this machine has no memory left for the node");
        return STATUS_NO_MEMORY;
    }
    node->machine = machine;
    node->boot = boot;
    node->started_ns = machine->now_ns(machine->context);
    node->release = release_hello_own();
    node->release.capabilities |= CAPABILITY_OUTAGES;
    node->release.capabilities |= machine->lacks_for_programs == NULL ? (uint32_t)CAPABILITY_PROGRAMS : 0;
    if (boot->cpu_level == BOOT_CPU_V3 && world_processor_lacks(machine, ABI_VERSION_AVX) == NULL) {
        node->release.capabilities |= CAPABILITY_AVX;
    }
    node_clock_init(node);
    enum status status = crypto_init(machine);
    if (status != STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "the cryptographic library does not work on this machine: %s", status_sentence(status));
        return status;
    }
    node->release.capabilities |= aegis_is_fast() ? (uint32_t)CAPABILITY_AES : 0;
    seal_keys_derive(&node->keys, boot->sealing_key, boot->cluster_id);
    status = identity_from_pinned_seed(&node->identity, boot->identity_seed, boot->identities[boot->node_number - 1]);
    if (status != STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "the boot configuration's identity is not the one that it pins for this node");
        return status;
    }
    status = create_parts(node);
    if (status != STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "the node cannot be set up for a world of %llu MiB: %s; give the node more memory",
                 (unsigned long long)(boot->world_memory_bytes >> 20), status_sentence(status));
        return status;
    }
    node->release.capabilities |=
        (takes_epochs_of(node, EPOCH_PAGES_LARGE) ? (uint32_t)CAPABILITY_LARGE_EPOCHS : 0) |
        (takes_epochs_of(node, EPOCH_PAGES_WIDE) ? (uint32_t)CAPABILITY_WIDE_EPOCHS : 0);
    *out = node;
    return STATUS_OK;
}

/* -- boot -- */

static void start_group(struct node *node)
{
    char why[REASON_BYTES_MAX] = "";
    enum status status = group_start(node->group, store_superblock(node->store), why);
    if (status == STATUS_CORRUPT) {
        node_await_repair(node, why);
    } else if (status != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the group cannot start: %s (%s)", why, status_sentence(status));
    }
}

void node_start(struct node *node)
{
    node_events_start(node);
    node_open_disk(node);
    node_choose_cipher(node);
    struct image_facts cache;
    image_facts(world_image(node->world), &cache);
    if (cache.frames < POOL_FRAMES_MIN) {
        node_paging_lacks_frames(node);
    }
    if (node->disk == STORE_DISK_OK) {
        node_begin_filling(node);
        start_group(node);
    }
}

/* -- links -- */

void node_link_up(struct node *node, unsigned peer, unsigned lane)
{
    struct group_facts facts = {0};
    if (node->disk == STORE_DISK_OK) {
        group_facts(node->group, &facts);
    }
    if (node->restarting || (!facts.started && !node_awaits_repair(node))) {
        node->machine->link_reset(node->machine->context, peer, lane); /* nothing can be said yet of this incarnation: a new link comes soon */
        return;
    }
    peers_link_up(node->peers, peer, lane);
}

void node_link_data(struct node *node, unsigned peer, unsigned lane, const void *data, size_t bytes)
{
    if (!node->restarting) {
        peers_link_data(node->peers, peer, lane, data, bytes);
    }
}

void node_link_down(struct node *node, unsigned peer, unsigned lane)
{
    if (!node->restarting) {
        peers_link_down(node->peers, peer, lane);
    }
}

/* -- the loop -- */

static void resume_world(struct node *node)
{
    world_host(node->world);
    node_clock_steer(node);
    node_outage_resumed(node);
    struct world_facts facts;
    world_facts(node->world, &facts);
    node_log(node, LOG_INFO, "this node hosts the world from epoch %llu on", (unsigned long long)facts.epoch);
    node_events_resumed(node);
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        if (peer != node->boot->node_number && peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
            enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_RESUMED, NULL, 0, NULL, 0);
            (void)status; /* it only ends a measurement: a lost one shows there as unknown */
        }
    }
}

void node_tick(struct node *node)
{
    node_disk_retry_tick(node);
    if (node_awaits_repair(node)) {
        peers_tick(node->peers, node_now_ns(node));
        peers_flush(node->peers);
    }
    if (!takes_part(node)) {
        return;
    }
    if (node->assembly_reads) { /* a read may have ended */
        node->assembly_reads = false;
        group_offer_again(node->group);
    }
    group_tick(node->group);
    if (takes_part(node)) {
        peers_tick(node->peers, node_now_ns(node));
        catchup_tick(node->catchup);
    }
    if (takes_part(node)) {
        node_arp_tick(node);
        repair_tick(node);
    }
    if (takes_part(node) && node->filling) {
        node_fill_step(node);
    }
    if (takes_part(node) && !node->filling) {
        node_paging_tick(node);
    }
    if (takes_part(node) && node->leading && !node->filling && !world_hosting(node->world) &&
        node_features_allow_resume(node) && node_arp_is_claimed(node) &&
        node_locks_allow_resume(node)) {
        resume_world(node);
    }
    if (takes_part(node)) {
        keeper_tick(node);
        world_tick(node->world);
        peers_flush(node->peers); /* the others work on an epoch while our own disk does */
        group_write(node->group);
        node_features_tick(node);
        node_disk_health_tick(node);
        node_links_tick(node);
        node_placement_tick(node);
        node_move_tick(node);
        node_checkpoint_tick(node);
        node_keep_tick(node);
        keeper_peers_tick(node);
    }
    if (takes_part(node)) {
        node_clock_tick(node);
        node_outage_tick(node);
        node_agreement_tick(node);
        node_events_tick(node);
    }
    if (takes_part(node)) {
        node_probe_tick(node);
        peers_flush(node->peers);
    }
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t node_deadline_ns(const struct node *node)
{
    if (node_awaits_repair(node)) {
        return peers_deadline_ns(node->peers);
    }
    if (!takes_part(node)) {
        return node_disk_retry_deadline_ns(node);
    }
    if (node->filling && !node->fill_waits) {
        return 0;
    }
    uint64_t deadline = earlier(group_deadline_ns(node->group), peers_deadline_ns(node->peers));
    if (node->filling) {
        deadline = earlier(deadline, node_now_ns(node) + PAGE_SOURCE_RETRY_NS);
    } else {
        deadline = earlier(deadline, node_paging_deadline_ns(node));
        deadline = earlier(deadline, node_locks_deadline_ns(node));
    }
    deadline = earlier(deadline, catchup_deadline_ns(node->catchup));
    deadline = earlier(deadline, world_deadline_ns(node->world));
    deadline = earlier(deadline, node_move_deadline_ns(node));
    deadline = earlier(deadline, node_arp_deadline_ns(node));
    deadline = earlier(deadline, node_features_deadline_ns(node));
    deadline = earlier(deadline, node_disk_health_deadline_ns(node));
    deadline = earlier(deadline, node_disk_retry_deadline_ns(node));
    deadline = earlier(deadline, node_agreement_deadline_ns(node));
    deadline = earlier(deadline, node_probe_deadline_ns(node));
    deadline = earlier(deadline, node_clock_deadline_ns(node));
    deadline = earlier(deadline, node_outage_deadline_ns(node));
    deadline = earlier(deadline, keeper_deadline_ns(node));
    deadline = earlier(deadline, repair_deadline_ns(node));
    return earlier(deadline, store_deadline_ns(node->store));
}

bool node_majority(const struct node *node)
{
    if (node->restarting || node->disk != STORE_DISK_OK) {
        return false;
    }
    struct group_facts facts;
    group_facts(node->group, &facts);
    return facts.majority;
}

/* -- the world -- */

bool node_world_runnable(const struct node *node)
{
    return !node->restarting && world_runnable(node->world);
}

bool node_dry_run_begin(struct node *node)
{
    return takes_part(node) && !node->filling && !node->leading &&
           node->boot->heartbeat_ms > DRY_RUN_MS && group_can_pause(node->group) &&
           dry_run_begin(node->world);
}

void node_dry_run_end(struct node *node)
{
    dry_run_end(node->world);
}

uint8_t *node_world_registers(struct node *node)
{
    return world_registers(node->world);
}

void node_world_page_fault(struct node *node, uint64_t address, bool write, bool execute)
{
    world_page_fault(node->world, address, write, execute);
}

enum node_touch node_world_touch(struct node *node, uint32_t page, bool write, bool may_tell)
{
    static const enum node_touch results[] = {
        [WORLD_TOUCH_READY] = NODE_TOUCH_READY,
        [WORLD_TOUCH_WAITS] = NODE_TOUCH_WAITS,
        [WORLD_TOUCH_MISS] = NODE_TOUCH_MISS,
        [WORLD_TOUCH_LOST] = NODE_TOUCH_LOST,
    };
    return results[world_touch(node->world, page, write, may_tell)];
}

bool node_world_awaits_page(const struct node *node)
{
    return world_awaits_page(node->world);
}

bool node_world_takes_miss(const struct node *node, bool of_program, uint64_t rip)
{
    return world_takes_miss(node->world, of_program, rip);
}

void node_world_faulted(struct node *node, const char *reason)
{
    world_faulted(node->world, reason);
}

uint32_t node_world_abi(const struct node *node)
{
    return world_abi(node->world);
}

void node_world_heap(const struct node *node, uint32_t *first, uint32_t *end)
{
    world_heap(node->world, first, end);
}

bool node_world_allows(const struct node *node, uint64_t address, bool write, bool execute)
{
    return world_allows(node->world, address, write, execute);
}

bool node_world_give(struct node *node, uint64_t address, const void *data, size_t bytes)
{
    return world_give(node->world, address, data, bytes);
}

void node_world_stalls(struct node *node, uint64_t for_ns, uint64_t address)
{
    world_stalls(node->world, for_ns, address);
}

void node_world_wait_for_room(struct node *node)
{
    world_wait_for_room(node->world);
}

/* A peer that is down counts as it was. */
static bool is_known_to_lack(const struct node *node, uint32_t capability)
{
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        const uint32_t known = node->last_capabilities[peer];
        if (known != 0 && (known & capability) == 0) {
            return true;
        }
    }
    return false;
}

bool node_world_call(struct node *node, uint64_t number, const uint64_t arguments[4], uint64_t *result)
{
    if (number == ABI_CALL_OUTAGE_LIMIT && !world_outage_is_limited(node->world) &&
        is_known_to_lack(node, CAPABILITY_OUTAGES)) {
        *result = (uint64_t)-ABI_ENOSYS; /* as the leader, that peer would ignore the limit */
        return true;
    }
    return world_call(node->world, number, arguments, result);
}

void node_world_frame_received(struct node *node, const void *frame, size_t bytes)
{
    if (!node->restarting) {
        world_frame_received(node->world, frame, bytes);
    }
}

void node_set_last_words(struct node *node, const char *text)
{
    snprintf(node->last_words, sizeof node->last_words, "%s", text);
}

void node_set_first(struct node *node, const struct boot_first *first)
{
    node->first = first;
}

void node_set_ssh(struct node *node, const struct boot_ssh *ssh)
{
    world_set_ssh(node->world, ssh);
}

void node_set_network(struct node *node, const struct boot_network *network)
{
    world_set_network(node->world, network);
    node_arp_set_network(node, network);
    node->features.is_exempt = network != NULL && network->history == ABI_HISTORY_STILL;
}
