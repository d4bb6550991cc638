/* States of a world on this node and the functions behind each transition:
 *
 *   standby  --world_apply_delta--> standby      one epoch further
 *   standby  --world_host-------->  host         resume at the last committed epoch, or birth
 *   host     --world_step_down--->  standby      everything uncommitted is taken back, newest first
 *   host     --world_stop-------->  host         life STOPPED in the record; an epoch tells all nodes
 *   any      --world_reset------->  empty        at the commit of a RESET entry
 *
 * Invariants:
 *   1. committed <= epoch; flights are the epochs committed+1..epoch, oldest first; on a standby there are none.
 *   2. While hosting, `record` belongs to the open epoch; committed_record to `committed`.
 *   3. On a standby, image and record are exactly those of `committed` (NO-TEAR), except between
 *      the steps of a large delta (image_is_torn), and until world_is_settled. */
#include "replicate/world/world.h"

#include <stdio.h>
#include <string.h>

#include "include/abi/defects.h"
#include "include/check.h"
#include "include/machine_log.h"
#include "replicate/world/world_internal.h"

static void *reserve(const struct machine *machine, size_t bytes)
{
    return machine->reserve(machine->context, bytes, 64);
}

static enum page_rights segment_rights(void *context, uint32_t page)
{
    const struct world *world = context;
    return world_rules_page_rights(&world->record, page);
}

static void before_change(void *context, uint32_t page, const uint8_t *captured)
{
    const struct world *world = context;
    world->ops.before_change(world->ops.context, page, captured);
}

/* A follower pins all pages of a delta at once, and keeps an eighth of its frames for reads. */
static uint32_t epoch_pages_for(const struct machine *machine)
{
    if (machine->frames_max >= EPOCH_WIDE_FRAMES_MIN) {
        return EPOCH_PAGES_WIDE;
    }
    const uint32_t needed = FIXED_PAGES + EPOCH_PAGES_LARGE + ACCESS_PAGES_MAX;
    return machine->frames_max / 8 * 7 >= needed ? EPOCH_PAGES_LARGE : DIRTY_PAGES_MAX;
}

static enum status create_buffers(struct world *world)
{
    const struct machine *machine = world->machine;
    world->epoch_pages_max = epoch_pages_for(machine);
    world->delta_buffer = reserve(machine, DELTA_BYTES_FOR(world->epoch_pages_max));
    world->part_buffer = reserve(machine, DELTA_PART_BYTES_MAX);
    world->queue = reserve(machine, WORLD_QUEUE_BYTES + ABI_FRAME_SLOT_BYTES);
    world->access.copy = reserve(machine, sizeof *world->access.copy);
    if (world->delta_buffer == NULL || world->part_buffer == NULL || world->queue == NULL ||
        world->access.copy == NULL || world_parts_create(world) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    return world_paging_create(world);
}

enum status world_create(struct world **out, const struct world_config *config)
{
    struct world *world = reserve(config->machine, 2 * sizeof *world);
    if (world == NULL) {
        return STATUS_NO_MEMORY;
    }
    world->before_dry_run = world + 1;
    world->machine = config->machine;
    world->boot = config->boot;
    world->keys = config->keys;
    world->ops = config->ops;
    const struct image_config image_config = {
        .machine = config->machine,
        .before_change = before_change,
        .segment_rights = segment_rights,
        .context = world,
        .source = config->source,
    };
    enum status status = image_create(&world->image, &image_config);
    if (status == STATUS_OK) {
        status = gate_create(&world->gate, config->machine);
    }
    if (status == STATUS_OK) {
        status = create_buffers(world);
    }
    if (status == STATUS_OK) {
        *out = world;
    }
    return status;
}

struct image *world_image(struct world *world)
{
    return world->image;
}

const struct world_record *world_committed_record(const struct world *world)
{
    return &world->committed_record;
}

/* -- standby -- */

void world_log_stop(const struct world *world)
{
    machine_log(world->machine, LOG_WARNING, "the world is stopped: %s", world->record.stop_reason);
}

static void take_record(struct world *world, const struct world_record *record, uint64_t epoch, uint64_t digest)
{
    bool segments_changed = world->record.segment_count != record->segment_count ||
                            memcmp(world->record.segments, record->segments, sizeof record->segments) != 0;
    bool stopped = record->life == WORLD_LIFE_STOPPED && world->record.life != WORLD_LIFE_STOPPED;
    world->record = *record;
    world->committed_record = *record;
    if (stopped) {
        world_log_stop(world);
    }
    world->epoch = world->committed = epoch;
    world->committed_digest = digest;
    world->committed_checks = image_checks(world->image);
    world->came_ns = world_machine_ns(world);
    if (segments_changed) {
        image_refresh_rights(world->image);
    }
}

/* Is the image the one whose digest and checks the host told with this record? */
static bool is_told(const struct world *world, const struct world_record *record, uint64_t digest)
{
    bool checks_told = record->checks_epoch == record->epoch;
    return image_digest(world->image) + world_record_hash(record) == digest &&
           (!checks_told || image_checks(world->image) == record->checks);
}

const char *world_processor_lacks(const struct machine *machine, uint32_t abi)
{
    if (abi >= ABI_VERSION_AVX && machine->lacks_cpu_v3) {
        return "x86-64-v3";
    }
    return abi >= ABI_VERSION_PROGRAMS ? machine->lacks_for_programs : NULL;
}

/* A machine that cannot run a world's programs must not take it over. */
static bool is_served(const struct world *world, const struct world_record *record)
{
    return world_processor_lacks(world->machine, record->abi_version) == NULL ||
           (world->ops.only_stores != NULL && world->ops.only_stores(world->ops.context));
}

enum status world_load(struct world *world, const struct world_record *record, uint64_t epoch, uint64_t digest)
{
    CHECK(!world->hosting);
    if (!is_served(world, record)) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (epoch != 0 && record->life != WORLD_LIFE_NONE && !is_told(world, record, digest)) {
        return STATUS_CORRUPT;
    }
    take_record(world, record, epoch, digest);
    return STATUS_OK;
}

uint32_t world_epoch_pages_max(const struct world *world)
{
    return world->epoch_pages_max;
}

uint8_t *world_delta_buffer(struct world *world)
{
    CHECK(!world->hosting);
    return world->delta_buffer;
}

enum status world_apply_items(struct world *world, const uint8_t *items, size_t bytes)
{
    const uint64_t digest =
        image_digest(world->image) + world_record_hash(&world->committed_record);
    if (world->committed != 0 && digest != world->committed_digest &&
        !image_is_torn(world->image)) {
        return STATUS_CORRUPT;
    }
    enum status status = image_prepare(world->image, items, bytes);
    if (status == STATUS_CORRUPT || status == STATUS_IO_ERROR) {
        world_paging_fail(world, status);
        return STATUS_BUSY;
    }
    if (status == STATUS_NO_MEMORY && image_pressure(world->image) != IMAGE_CALM) {
        return STATUS_FULL;
    }
    if (status == STATUS_OK) {
        status = image_scrub_prepared(world->image);
    }
    if (status == STATUS_STALE) {
        return STATUS_BUSY;
    }
    return status == STATUS_OK ? image_apply_prepared(world->image) : status;
}

enum status world_apply_delta(struct world *world, size_t bytes)
{
    CHECK(!world->hosting);
    CHECK(world_is_settled(world));
    uint64_t began_ns = world_machine_ns(world);
    struct delta delta;
    enum status status = delta_decode(world->delta_buffer, bytes, world->boot->world_memory_bytes, &delta);
    if (status != STATUS_OK) {
        return status;
    }
    if (delta.world != WORLD_NUMBER) {
        return STATUS_INVALID;
    }
    if (!is_served(world, &delta.record)) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (delta.epoch != world->epoch + 1) {
        return STATUS_STALE;
    }
    status = world_apply_items(world, delta.items, delta.item_bytes);
    world->apply_ns += world_machine_ns(world) - began_ns;
    if (status != STATUS_OK) {
        return status;
    }
    const bool agrees = is_told(world, &delta.record, delta.digest);
    /* A checkpoint stores this record, and a start takes the sum from it without reading pages. */
    if (delta.record.checks_epoch == delta.record.epoch) {
        delta.record.checks = image_checks(world->image);
    }
    uint64_t digest = image_digest(world->image) + world_record_hash(&delta.record);
    take_record(world, &delta.record, delta.epoch, digest);
    histogram_add(&world->times.apply, world->apply_ns);
    world->apply_ns = 0;
    return agrees ? STATUS_OK : STATUS_REFUSED;
}

enum status world_reset(struct world *world, uint64_t epoch)
{
    if (epoch != world->committed + 1) {
        return STATUS_STALE;
    }
    CHECK(world->flight_count == 0); /* it was asked for while the world was stopped and drained */
    world_cores_drop(world);
    world_access_keep(world);
    image_clear(world->image);
    epoch_size_begin(world);
    gate_discard(world->gate);
    /* A checkpoint may fall on this epoch: its record must be as good as any. */
    const struct world_record nothing = {
        .version = WORLD_RECORD_VERSION,
        .abi_version = ABI_VERSION_OLDEST, /* all releases agree on it */
        .world_number = WORLD_NUMBER,
        .life = WORLD_LIFE_NONE,
        .memory_bytes = world->boot->world_memory_bytes,
        .epoch = epoch,
    };
    take_record(world, &nothing, epoch, image_digest(world->image) + world_record_hash(&nothing));
    world->reset_epoch = epoch;
    world_outage_leave(world);
    if (!world->hosting && world->clock.epoch < epoch) {
        world->clock = (struct world_clock){0};
    }
    world->dirty_since_ns = 0;
    world->queue_bytes = 0;
    world->blocked = world->freeze_asked = false;
    world->awaits = WORLD_AWAITS_NOTHING;
    if (world->hosting) {
        world_try_birth(world);
    }
    return STATUS_OK;
}

/* -- host -- */

void world_set_ssh(struct world *world, const struct boot_ssh *ssh)
{
    world->ssh = ssh;
}

void world_set_network(struct world *world, const struct boot_network *network)
{
    world->network = network;
}

/* What the kernel notes in the ABI page, behind all that a world looks at: the history that was drawn when it last went back to a moment, which holds as
 * long as the boot configuration names the same one as then. */
struct rewound {
    uint64_t history, boot_history;
};
enum { REWOUND_OFFSET = ABI_PAGE_BYTES - sizeof(struct rewound) };
static_assert(ABI_UNDO_ADDRESS - ABI_INFO_ADDRESS + sizeof(struct abi_undo) <= REWOUND_OFFSET,
              "behind all that a world reads");

static struct rewound read_rewound(const struct world *world)
{
    struct rewound rewound;
    enum status status = image_read(world->image, REWOUND_OFFSET, &rewound, sizeof rewound);
    CHECK(status == STATUS_OK);
    return rewound;
}

static void tell_network(const struct world *world, struct abi_info *info)
{
    const struct boot_network *network = world->network;
    memcpy(info->mac, world->boot->world_mac, sizeof info->mac);
    memcpy(info->address, world->boot->world_address, sizeof info->address);
    memcpy(info->netmask, network->world_netmask, sizeof info->netmask);
    memcpy(info->gateway, network->world_gateway, sizeof info->gateway);
    memcpy(info->resolver, network->world_resolver, sizeof info->resolver);
    info->vlan = network->vlan;
    struct rewound rewound = read_rewound(world);
    if (info->history == 0 || info->history != rewound.history || network->history != rewound.boot_history) {
        info->history = network->history;
    }
}

void world_tell_surroundings(const struct world *world, struct abi_info *info)
{
    if (world->network != NULL) {
        tell_network(world, info);
    }
}

/* The world goes on from a backup. What it had said and nobody has released belongs to the former history: it may have left there. */
static void begin_history(const struct world *world, struct abi_info *info)
{
    struct abi_ring_state state;
    enum status status = image_read(world->image, ABI_RING_STATE_ADDRESS - ABI_WORLD_BASE, &state, sizeof state);
    CHECK(status == STATUS_OK);
    info->history_from_ns = world->record.wall_clock_ns;
    if (state.transmit_produced - info->transmit_released <= ABI_FRAME_SLOTS) { /* else the gate stops the world */
        info->transmit_released = state.transmit_produced;
    }
}

const struct moment_rewind *world_last_rewind(const struct world *world)
{
    const struct moment_rewind *rewind =
        world->ops.moments != NULL ? &world->ops.moments(world->ops.context)->rewind : NULL;
    return rewind != NULL && rewind->epoch == world->committed ? rewind : NULL;
}

/* A restore point from before a step back must not bring its date along. */
static uint64_t recorded_wall_ns(const struct world *world)
{
    const struct moment_rewind *rewind = world_last_rewind(world);
    return rewind != NULL ? rewind->wall_clock_ns : world->record.wall_clock_ns;
}

/* If the world has just gone back to a moment, it lives that time once more. */
static void tell_rewind(struct world *world, struct abi_info *info)
{
    const struct moment_rewind *rewind = world_last_rewind(world);
    if (rewind == NULL) {
        return;
    }
    struct rewound rewound = {.boot_history = world->network != NULL ? world->network->history : 0};
    world->machine->entropy(world->machine->context, &rewound.history, sizeof rewound.history);
    rewound.history = rewound.history >> 1 | 1; /* none of those that have a meaning */
    enum status status = world_write(world, ABI_INFO_ADDRESS + REWOUND_OFFSET, &rewound, sizeof rewound);
    CHECK(status == STATUS_OK); /* nothing else is dirty: there is room */
    begin_history(world, info);
    info->history = rewound.history;
    info->history_from_ns = rewind->time_ms * 1000000u;
    info->off_ns = rewind->present != 0 ? rewind->off_ns : info->off_ns;
}

static void announce_resume(struct world *world, uint32_t kind)
{
    struct abi_info info;
    const struct machine *machine = world->machine;
    enum status status = image_read(world->image, ABI_INFO_ADDRESS - ABI_WORLD_BASE, &info, sizeof info);
    CHECK(status == STATUS_OK);
    info.resumed++;
    info.resume_kind = kind;
    uint64_t history = info.history;
    world_tell_surroundings(world, &info);
    if (info.history != history) {
        begin_history(world, &info);
    }
    tell_rewind(world, &info);
    info.off_ns += world_clock_set_since(&world->clock, world->record.clock_ns, recorded_wall_ns(world));
    world->resumed = info.resumed;
    world->progress_written = info.transmit_released;
    world->console_progress_written = info.console_released;
    struct abi_receive_info receive;
    status = image_read(world->image, ABI_RECEIVE_INFO_ADDRESS - ABI_WORLD_BASE, &receive, sizeof receive);
    CHECK(status == STATUS_OK);
    world->receive_produced = receive.produced;
    status = world_write(world, ABI_INFO_ADDRESS, &info, sizeof info);
    CHECK(status == STATUS_OK); /* nothing else is dirty: there is room */
    world_keys_write(world);
    world_access_deliver(world);
    if (world->is_dry_run) {
        return;
    }
    gate_resume(world->gate, info.transmit_released, info.console_released);
    gate_resume_health(world->gate, world->image);
    world_outage_resume(world, info.history != history);
    machine->world_address_hold(machine->context, !world->is_withdrawn);
}

static bool begins_history(const struct world *world)
{
    struct abi_info info;
    enum status status =
        image_read(world->image, ABI_INFO_ADDRESS - ABI_WORLD_BASE, &info, sizeof info);
    CHECK(status == STATUS_OK);
    const uint64_t history = info.history;
    world_tell_surroundings(world, &info);
    return info.history != history ||
           (world->ops.moments != NULL &&
            world->ops.moments(world->ops.context)->rewind.epoch == world->committed);
}

static void end_suspension(struct world *world, uint32_t kind)
{
    world->record.life = WORLD_LIFE_RUNNING;
    world->record.stop_code = 0;
    memset(world->record.stop_reason, 0, sizeof world->record.stop_reason);
    world->wake = world->freeze_asked = true;
    world_cores_drop(world);
    announce_resume(world, kind);
}

enum status world_suspend(struct world *world, const char *reason, bool only_if_idle)
{
    CHECK(world->hosting);
    if (world->record.life == WORLD_LIFE_NONE) {
        return STATUS_REFUSED;
    }
    if (!only_if_idle || world->record.waiting != 0 ||
        world_register(world->registers, WORLD_REGISTERS_PROGRAM_OFFSET) != 0) {
        world_stop(world, WORLD_STOP_SUSPENDED, reason);
    }
    return world->record.life == WORLD_LIFE_STOPPED && world_drained(world) ? STATUS_OK
                                                                            : STATUS_BUSY;
}

void world_withdraw(struct world *world, const char *reason)
{
    CHECK(world->hosting);
    if (world->record.life == WORLD_LIFE_RUNNING) {
        world_stop(world, WORLD_STOP_SUSPENDED, reason);
        world->machine->world_address_hold(world->machine->context, false);
    }
}

bool world_stays_suspended(const struct world *world, const char *reason)
{
    return world_record_is_suspended(&world->record) &&
           strcmp(world->record.stop_reason, reason) == 0 && !begins_history(world);
}

enum status world_resume(struct world *world)
{
    CHECK(world->hosting);
    if (world_record_is_suspended(&world->record)) {
        if (world_drained(world) && !world->paused) {
            end_suspension(world, ABI_RESUME_TAKEOVER);
        }
        return STATUS_BUSY;
    }
    if (world->record.life != WORLD_LIFE_RUNNING) {
        return STATUS_REFUSED;
    }
    return world->committed_record.life == WORLD_LIFE_RUNNING ? STATUS_OK : STATUS_BUSY;
}

void world_host(struct world *world)
{
    CHECK(!world->hosting);
    CHECK(world->flight_count == 0);
    CHECK(!image_is_torn(world->image));
    CHECK(world_is_settled(world));
    uint64_t now = world_machine_ns(world);
    bool ran_here = world->record.host_node == world->boot->node_number;
    uint32_t kind = ran_here && !world->hosted_before ? ABI_RESUME_POWER : ABI_RESUME_TAKEOVER;
    world->hosting = true;
    world->hosted_before = true;
    world->stalled_ns = world->undo_repeats = 0;
    memcpy(world->registers, world->record.registers, sizeof world->registers);
    world->paused = world->freezes_held = world->blocked = world->freeze_asked = false;
    world->awaits = WORLD_AWAITS_NOTHING;
    world->wake = true;
    world->queue_bytes = 0;
    world->dirty_since_ns = 0;
    world->last_freeze_ns = world->hosted_ns = now;
    epoch_size_begin(world);
    if (world->machine->pages_replaced != NULL) {
        world->machine->pages_replaced(world->machine->context);
    }
    if (world->record.life == WORLD_LIFE_NONE) {
        world_try_birth(world);
    } else if (world->record.life == WORLD_LIFE_RUNNING ||
               world_record_is_suspended(&world->record)) {
        world->clock_guessed = !world_clock_resume(&world->clock, world->record.clock_ns,
                                                   recorded_wall_ns(world), world->came_ns, now);
        if (world->record.life == WORLD_LIFE_RUNNING) {
            announce_resume(world, kind);
        } else if (begins_history(world)) {
            end_suspension(world, kind);
        }
    }
}

void world_host_withdrawn(struct world *world, const char *reason)
{
    world->is_withdrawn = true;
    world_host(world);
    world_withdraw(world, reason);
    world->is_withdrawn = false;
}

void world_step_down(struct world *world)
{
    if (!world->hosting) {
        return;
    }
    world->machine->world_address_hold(world->machine->context, false);
    world_cores_roll_back(world);
    world->undone_epochs += world->flight_count;
    world->flight_count = 0;
    gate_discard(world->gate);
    world->hosting = false;
    world->paused = world->freezes_held = world->blocked = world->freeze_asked = false;
    world->awaits = WORLD_AWAITS_NOTHING;
    world->part_sealed = false;
    world->left_epoch = world->committed;
    world->dirty_since_ns = 0;
    world->delta_bytes = 0;
    world_outage_leave(world);
    world->epoch = world->committed;
    bool segments_changed = memcmp(world->record.segments, world->committed_record.segments, sizeof world->record.segments) != 0;
    world->record = world->committed_record;
    if (segments_changed && world_is_settled(world)) {
        image_refresh_rights(world->image);
    }
    /* The clocks go on: whoever hosts next has them, too. */
    uint64_t now = world_machine_ns(world);
    world->came_ns = now - (world_clock_at(&world->clock, now) - world->record.clock_ns);
    world->clock.epoch = world->committed;
}

enum status world_grow(struct world *world)
{
    struct world_record *record = &world->record;
    uint64_t bytes = world->boot->world_memory_bytes;
    CHECK(world->hosting);
    if (record->life != WORLD_LIFE_RUNNING) {
        return STATUS_REFUSED;
    }
    if (bytes > record->memory_bytes && bytes > ABI_WORLD_BYTES_MAX_UNPAGED &&
        bytes > world_paging_wishes(world).bytes_max) {
        return STATUS_UNSUPPORTED;
    }
    if (record->memory_bytes == bytes || world->paused || !world_has_room(world)) {
        return world->committed_record.memory_bytes == bytes ? STATUS_OK : STATUS_BUSY;
    }
    struct abi_info info;
    enum status status = image_read(world->image, 0, &info, sizeof info);
    CHECK(status == STATUS_OK);
    info.heap_bytes += bytes - record->memory_bytes;
    info.memory_bytes = bytes;
    status = world_write(world, ABI_INFO_ADDRESS, &info, sizeof info);
    CHECK(status == STATUS_OK); /* there is room */
    uint32_t first, end;
    world_heap(world, &first, &end);
    for (uint32_t i = 0; i < record->segment_count; i++) {
        if (record->segments[i].first_page == first) {
            record->segments[i].pages = (uint32_t)(bytes / ABI_PAGE_BYTES) - first;
        }
    }
    record->memory_bytes = bytes;
    world->freeze_asked = true;
    return STATUS_BUSY;
}

bool world_hosting(const struct world *world)
{
    return world->hosting;
}

void world_pause(struct world *world, bool pause)
{
    world->paused = pause;
    if (pause && world->dirty_since_ns != 0) {
        world->freeze_asked = true;
    }
}

void world_hold_freezes(struct world *world, bool hold)
{
    world->freezes_held = hold;
}

bool world_pipeline_empty(const struct world *world)
{
    return world->flight_count == 0;
}

bool world_drained(const struct world *world)
{
    return world->flight_count == 0 && image_dirty_pages(world->image) == 0 && !world->freeze_asked;
}

uint8_t *world_registers(struct world *world)
{
    return world->registers;
}

/* -- time -- */

uint64_t world_clock_ns(const struct world *world)
{
    return world_clock_at(&world->clock, world_machine_ns(world));
}

uint64_t world_wall_clock_ns(const struct world *world)
{
    return world_clock_wall_at(&world->clock, world_machine_ns(world));
}

void world_time(const struct world *world, uint64_t at_ns, struct world_time *out)
{
    *out = (struct world_time){
        .world_ns = world_clock_at(&world->clock, at_ns),
        .wall_ns = world_clock_wall_at(&world->clock, at_ns),
        .epoch = world->committed,
    };
}

void world_follow_time(struct world *world, const struct world_time *time,
                       const struct clock_span *age, bool from_host)
{
    if (!world->hosting && time->epoch >= world->reset_epoch) {
        world_clock_follow(&world->clock, time->world_ns, time->wall_ns, age, from_host);
        world->clock.epoch = time->epoch;
    }
}

void world_epoch_came(struct world *world, uint64_t epoch, uint64_t came_ns)
{
    if (!world->hosting && epoch == world->committed && came_ns != 0) {
        world->came_ns = came_ns;
    }
}

uint64_t world_off_ns(const struct world *world)
{
    uint64_t off_ns;
    enum status status = image_read(world->image, offsetof(struct abi_info, off_ns), &off_ns, sizeof off_ns);
    CHECK(status == STATUS_OK);
    return off_ns;
}

static bool may_set_clock(struct world *world)
{
    return world->hosting && world->record.life == WORLD_LIFE_RUNNING && world_has_room(world);
}

/* The world learns of a step by a change of off_ns. */
static void announce_step(struct world *world, uint64_t added_ns)
{
    const uint64_t off_ns = world_off_ns(world) + added_ns;
    const uint64_t place = ABI_INFO_ADDRESS + offsetof(struct abi_info, off_ns);
    enum status status = world_write(world, place, &off_ns, sizeof off_ns);
    CHECK(status == STATUS_OK); /* there is room */
    world->wake = true;         /* timers of the wall clock may be overdue */
}

bool world_real_time(struct world *world, uint64_t real_ns)
{
    if (!may_set_clock(world)) {
        return false;
    }
    uint64_t now_ns = shared_clock_begin_change(&world->clock_sequence, world->machine);
    uint64_t set_ns = world_clock_steer(&world->clock, real_ns, now_ns);
    shared_clock_end_change(&world->clock_sequence);
    if (set_ns != 0) {
        announce_step(world, set_ns);
        world_outage_update(world, false);
    }
    return true;
}

bool world_step_wall_clock(struct world *world, uint64_t wall_ns)
{
    if (!may_set_clock(world) || world->paused) {
        return false;
    }
    const uint64_t now_ns = shared_clock_begin_change(&world->clock_sequence, world->machine);
    world_outage_step(world, world_clock_wall_at(&world->clock, now_ns), wall_ns);
    world_clock_set(&world->clock, now_ns, world_clock_at(&world->clock, now_ns), wall_ns,
                    world->clock.epoch);
    shared_clock_end_change(&world->clock_sequence);
    announce_step(world, 1); /* it is no time off */
    world->freeze_asked = true;
    return true;
}

/* -- facts -- */

void world_facts(struct world *world, struct world_facts *out)
{
    struct image_facts image;
    image_facts(world->image, &image);
    *out = (struct world_facts){
        .life = world->record.life,
        .host = world->hosting,
        .paused = world->paused,
        .only_looked_at = world->network != NULL && world->network->history == ABI_HISTORY_STILL,
        .epoch = world->epoch,
        .committed = world->committed,
        .digest = world->committed_digest,
        .checks = world->committed_checks,
        .resumed = world->resumed,
        .stalled_ns = world->stalled_ns,
        .memory_bytes = world->record.memory_bytes != 0 ? world->record.memory_bytes : world->boot->world_memory_bytes,
        .freezes = world->freezes,
        .freeze_pages = world->freeze_pages,
        .delta_bytes = world->delta_bytes_sum,
        .delta_item_bytes = world->delta_item_bytes,
        .delta_pages = world->delta_pages,
        .delta_runs = world->delta_runs,
        .delta_changed_bytes = world->delta_changed_bytes,
        .write_faults = world->write_faults,
        .dry_runs = world->dry_runs.count,
        .undone_epochs = world->undone_epochs,
        .frames_in = world->frames_in,
        .frames_dropped = world->frames_dropped,
        .frames_out = gate_frames_released(world->gate),
        .in_flight = world->flight_count,
        .dirty_pages = image_dirty_pages(world->image),
        .present_pages = image.used,
    };
    memcpy(out->reason, world->record.stop_reason, sizeof out->reason);
    if (world->hosting && world->record.life == WORLD_LIFE_NONE && world->unborn_reason != NULL) {
        (void)snprintf(out->reason, sizeof out->reason, "%s", world->unborn_reason);
    }
    out->reason[sizeof out->reason - 1] = '\0';
}

const struct abi_notices *world_notices(const struct world *world)
{
    return world->hosting && world->record.life == WORLD_LIFE_RUNNING ? gate_notices(world->gate) : NULL;
}

const struct world_times *world_times(const struct world *world)
{
    return &world->times;
}

void world_check(const struct world *world)
{
    CHECK(world->committed + world->flight_count == world->epoch);
    CHECK(world->hosting || world->flight_count == 0);
    for (uint32_t i = 0; i < world->flight_count; i++) {
        const struct flight *flight = &world->flights[(world->flight_first + i) % EPOCHS_IN_FLIGHT_MAX];
        CHECK(flight->epoch == world->committed + 1 + i);
        CHECK(i + 1 == world->flight_count || flight->state == FLIGHT_COMMITTING);
    }
    gate_check(world->gate);
    image_check(world->image);
}
