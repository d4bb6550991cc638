/* The node: creation, boot, the loop's steps, and the binding of its parts. What becomes of the disk stands in node_disk.c, callbacks of the
 * group in node_apply.c, planned moves in node_move.c, the management port in node_management.c. */
#include "replicate/node/node.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "crypto/aegis.h"
#include "crypto/random.h"
#include "crypto/roster.h"
#include "include/agent/management.h"
#include "include/event.h"
#include "include/machine_log.h"
#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/dry_run.h"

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

bool node_takes_part(const struct node *node)
{
    return !node->restarting && node->disk == STORE_DISK_OK;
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

static bool only_stores(void *context)
{
    return node_is_witness(context);
}

static bool first_time(void *context, uint64_t *wall_ns)
{
    return node_clock_first_time(context, wall_ns);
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
    node->slices_index = 0;
    node_begin_filling(node);
}

static struct catchup_load current_load(void *context)
{
    const struct node *node = context;
    const struct histogram *commits = &world_times(node->world)->commit;
    return (struct catchup_load){commits->count, commits->sum_ns, world_runnable(node->world)};
}

static void lacks_memory(void *context)
{
    node_lacks_memory(context);
}

static void lacks_room(void *context, uint32_t number)
{
    if (number != 0) {
        keeper_fetch_lacks_room(context, number);
    } else if (!keeper_sacrifice(context, MOMENT_RANK_NAMED)) {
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
    const uint32_t all = node_common_capabilities(node, ABSENT_AS_LAST_OR_NONE);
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
    out->node_count = 0;
    out->term = facts.term;
    FOR_EACH_NODE (number, node_members(node)) {
        bool self = number == node->boot->node_number;
        struct group_member_facts member = {.raft_id = facts.raft_id, .role = facts.voter ? DISK_ROLE_VOTER : DISK_ROLE_STANDBY};
        if (!self) {
            group_member(node->group, number, &member);
        }
        out->nodes[out->node_count++] = (struct abi_node_status){
            .number = number,
            .up = self || heard_lately(node, &member),
            .voter = member.raft_id != 0 && member.role == DISK_ROLE_VOTER,
            .host = self,
        };
    }
}

static int64_t move(void *context, uint64_t target)
{
    const bool is_worse =
        target <= MACHINE_PEERS_MAX && node_soundness_is_worse(context, (unsigned)target);
    return is_worse ? -ABI_EAGAIN : node_move_request(context, target);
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
    const struct peers_events events = node_peers_events(node);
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
        .load = current_load,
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
                .outage_event = outage_event, .has_majority = has_majority, .first_time = first_time,
                .epoch_pages = epoch_pages, .may_change = may_change, .round_trip_ns = round_trip_ns,
                .only_stores = only_stores},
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
    node->members = node_set_up_to(boot->node_count);
    node->started_ns = machine->now_ns(machine->context);
    node->release = release_hello_own();
    node->release.capabilities |= machine->is_dedicated ? (uint32_t)CAPABILITY_DEDICATED : 0;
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
    status = node_roster_create(node);
    status = status == STATUS_OK ? create_parts(node) : status;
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
    if (status == STATUS_CORRUPT) { /* one wrong transfer must not cost the disk */
        status = group_start(node->group, store_superblock(node->store), why);
    }
    if (status == STATUS_CORRUPT) {
        node_await_repair(node, why);
    } else if (status == STATUS_STALE) {
        node_await_rejoin(node, why);
    } else if (status != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the group cannot start: %s (%s)", why, status_sentence(status));
    }
}

void node_start(struct node *node)
{
    node_events_start(node);
    node_memory_start(node);
    node_agreement_start(node);
    node_roster_load(node);
    if (node->disk == STORE_DISK_OK) {
        node_open_disk(node);
    }
    node_roster_save(node);
    node_choose_cipher(node);
    struct image_facts cache;
    image_facts(world_image(node->world), &cache);
    if (cache.frames < POOL_FRAMES_MIN) {
        node_paging_lacks_frames(node);
    }
    if (node->disk == STORE_DISK_OK) {
        node_site_start(node);
        node_begin_filling(node);
        start_group(node);
    } else if (node_awaits_repair(node)) {
        char why[REASON_BYTES_MAX];
        const enum status status = group_inspect(node->group, store_superblock(node->store), why);
        (void)status; /* whatever it could read counts */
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
    if (node->site.is_taken) {
        world_host_withdrawn(node->world, MANAGEMENT_TAKEN_OVER);
    } else {
        world_host(node->world);
    }
    node_clock_steer(node);
    node_outage_resumed(node);
    struct world_facts facts;
    world_facts(node->world, &facts);
    node_log(node, LOG_INFO, "this node hosts the world from epoch %llu on", (unsigned long long)facts.epoch);
    node_events_resumed(node);
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
            enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_RESUMED, NULL, 0, NULL, 0);
            (void)status; /* without it, a move's source passes no frames on, and reports a failure */
        }
    }
}

void node_tick(struct node *node)
{
    node_cores_tick(node);
    node_disk_retry_tick(node);
    node_roster_tick(node);
    if (node_awaits_repair(node)) {
        peers_tick(node->peers, node_now_ns(node));
        peers_flush(node->peers);
    }
    if (!node_takes_part(node)) {
        return;
    }
    if (node->assembly_reads) { /* a read may have ended */
        node->assembly_reads = false;
        group_offer_again(node->group);
    }
    group_set_dedicated(node->group, node_all_are_dedicated(node));
    group_tick(node->group);
    if (node_takes_part(node)) {
        peers_tick(node->peers, node_now_ns(node));
        catchup_tick(node->catchup);
    }
    if (node_takes_part(node)) {
        node_site_tick(node);
        node_arp_tick(node);
        repair_tick(node);
    }
    if (node_takes_part(node)) {
        node_blocked_tick(node);
    }
    if (node_takes_part(node) && node->filling && !node->blocked.skips &&
        world_is_settled(node->world)) {
        node_fill_step(node);
    }
    if (node_takes_part(node) && !node->filling) {
        node_paging_tick(node);
    }
    if (node_takes_part(node) && node->leading && !node->filling && !world_hosting(node->world) &&
        !node->agreement.is_in_doubt && !node->agreement.gives_way &&
        world_is_settled(node->world) && node_features_allow_resume(node) &&
        node_soundness_allows_resume(node) && node_site_allows_resume(node) &&
        node_locks_allow_resume(node) && node_access_allows_resume(node)) {
        resume_world(node);
    }
    if (node_takes_part(node)) {
        node_roster_submit_tick(node);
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
    if (node_takes_part(node)) {
        node_clock_tick(node);
        node_outage_tick(node);
        node_agreement_tick(node);
        node_divergence_tick(node);
        node_memory_tick(node);
        node_events_tick(node);
    }
    if (node_takes_part(node)) {
        node_probe_tick(node);
        peers_flush(node->peers);
    }
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t parts_deadline_ns(const struct node *node)
{
    if (node_awaits_repair(node)) {
        return peers_deadline_ns(node->peers);
    }
    if (!node_takes_part(node)) {
        return node_disk_retry_deadline_ns(node);
    }
    if (node->filling && !node->fill_waits && world_is_settled(node->world)) {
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
    deadline = earlier(deadline, node_site_deadline_ns(node));
    deadline = earlier(deadline, node_features_deadline_ns(node));
    deadline = earlier(deadline, node_disk_health_deadline_ns(node));
    deadline = earlier(deadline, node_disk_retry_deadline_ns(node));
    deadline = earlier(deadline, node_agreement_deadline_ns(node));
    deadline = earlier(deadline, node_memory_deadline_ns(node));
    deadline = earlier(deadline, node_probe_deadline_ns(node));
    deadline = earlier(deadline, node_clock_deadline_ns(node));
    deadline = earlier(deadline, node_outage_deadline_ns(node));
    deadline = earlier(deadline, keeper_deadline_ns(node));
    deadline = earlier(deadline, repair_deadline_ns(node));
    return earlier(deadline, store_deadline_ns(node->store));
}

uint64_t node_deadline_ns(const struct node *node)
{
    return earlier(earlier(parts_deadline_ns(node), node_roster_deadline_ns(node)),
                   node_cores_deadline_ns(node));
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
    return node_takes_part(node) && !node->filling && !node->leading && !node_is_witness(node) &&
           node->boot->heartbeat_ms > DRY_RUN_MS && group_can_pause(node->group) &&
           dry_run_begin(node->world);
}

void node_dry_run_end(struct node *node)
{
    dry_run_end(node->world);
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
    roster_initial(&node->roster.head, node->boot, ssh != NULL ? ssh->owner_key : NULL);
}

void node_set_network(struct node *node, const struct boot_network *network)
{
    world_set_network(node->world, network);
    node_arp_set_network(node, network);
    node->features.is_exempt = network != NULL && network->history == ABI_HISTORY_STILL;
}
