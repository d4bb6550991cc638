/* From freeze to commit: the pipeline of a host.
 *
 *   freeze_epoch      open epoch -> flight CAPTURING       when freeze_due_ns says now and the pipeline has room
 *   capture_step      CAPTURING -> SUBMITTING              all frozen pages are in the delta, the digest is known
 *   submit_part       SUBMITTING -> COMMITTING             each part sealed and appended to the log
 *   world_epoch_committed  COMMITTING -> gone              the gate opens
 *
 * One delta buffer: a freeze waits until the newest flight is COMMITTING, and until the log has room for the largest delta that it can make: what
 * is closed can always be submitted, so the pipeline drains, and the checkpoint that makes room waits for no one. Everything is in bounded
 * steps of the event loop. */
#include <string.h>

#include "include/check.h"
#include "replicate/world/world_internal.h"

static uint64_t ms(uint64_t count)
{
    return count * 1000000u;
}

static bool has_programs(const struct world *world)
{
    return world->record.abi_version >= ABI_VERSION_PROGRAMS;
}

bool world_has_room(const struct world *world)
{
    return image_write_room(world->image) > DIRTY_PAGES_RESERVE;
}

void world_mark_dirty(struct world *world)
{
    if (world->dirty_since_ns == 0) {
        world->dirty_since_ns = world_machine_ns(world) | 1;
    }
}

enum status world_write(struct world *world, uint64_t address, const void *data, size_t bytes)
{
    enum status status = image_write(world->image, address - ABI_WORLD_BASE, data, bytes);
    if (status == STATUS_OK || image_dirty_pages(world->image) > 0) {
        world_mark_dirty(world);
    }
    return status;
}

void world_write_progress(struct world *world)
{
    uint32_t progress[2] = {gate_transmit_released(world->gate), gate_console_released(world->gate)};
    if (progress[0] == world->progress_written && progress[1] == world->console_progress_written) {
        return;
    }
    bool was_short = gate_transmit_short(world->gate, world->image, world->progress_written);
    static_assert(offsetof(struct abi_info, console_released) == offsetof(struct abi_info, transmit_released) + 4, "written together");
    if (world_write(world, ABI_INFO_ADDRESS + offsetof(struct abi_info, transmit_released), progress, sizeof progress) == STATUS_OK) {
        world->progress_written = progress[0];
        world->console_progress_written = progress[1];
        world->wake |= was_short && !gate_transmit_short(world->gate, world->image, progress[0]);
    }
}

void world_stop(struct world *world, uint32_t code, const char *reason)
{
    if (world->record.life != WORLD_LIFE_RUNNING) {
        return;
    }
    world->record.life = WORLD_LIFE_STOPPED;
    world->record.stop_code = code;
    memset(world->record.stop_reason, 0, sizeof world->record.stop_reason);
    for (size_t i = 0; i + 1 < sizeof world->record.stop_reason && reason[i] != '\0'; i++) {
        world->record.stop_reason[i] = reason[i] >= ' ' && reason[i] <= '~' ? reason[i] : '?';
    }
    world->freeze_asked = true;
    world_mark_dirty(world);
    if (!world->is_dry_run) {
        world_log_stop(world);
    }
}

/* -- freeze -- */

/* On a short path, more epochs in flight would only queue before the next reply. */
static bool path_takes_more(const struct world *world)
{
    if (world->flight_count < EPOCHS_IN_FLIGHT_NEAR) {
        return true;
    }
    return world->flight_count < EPOCHS_IN_FLIGHT_MAX && world->ops.round_trip_ns != NULL &&
           world->ops.round_trip_ns(world->ops.context) / ms(EPOCH_PATH_MS) >
               world->flight_count - EPOCHS_IN_FLIGHT_NEAR;
}

static bool pipeline_has_room(const struct world *world)
{
    if (world->outage.is_exceeded && world->flight_count > 0) {
        return false; /* the outage ends when all its epochs are committed */
    }
    if (!path_takes_more(world) || world->held_for_moment || !image_can_freeze(world->image)) {
        return false;
    }
    return world->flight_count == 0 || world_newest_flight(world)->state == FLIGHT_COMMITTING;
}

bool world_log_takes(const struct world *world, uint32_t pages)
{
    size_t bytes = DELTA_BYTES_FOR(pages + DIRTY_PAGES_RESERVE);
    uint32_t parts = (uint32_t)((bytes + DELTA_PART_BYTES_MAX - 1) / DELTA_PART_BYTES_MAX);
    return world->ops.room(world->ops.context, parts, bytes);
}

static bool log_has_room(const struct world *world)
{
    return world_log_takes(world, image_dirty_pages(world->image));
}

/* A world that broke its rings has output too: the freeze that it makes due stops it. */
static bool output_pending(const struct world *world)
{
    bool pending = false;
    if (world->record.life != WORLD_LIFE_RUNNING) {
        return false;
    }
    return gate_pending(world->gate, world->image, &pending) != STATUS_OK || pending;
}

static bool sleeps_long(const struct world *world, bool waiting)
{
    return waiting && world->record.wait_deadline_ns >= world_clock_ns(world) + ms(QUIET_PAUSE_MS);
}

/* After a resume epochs lengthen gradually, so that a computation advances between frequent failovers. */
static uint64_t computing_age_ns(const struct world *world)
{
    const uint64_t hosted_for_ns = world->last_freeze_ns - world->hosted_ns;
    return ms(RUNNING_DIRTY_AGE_MS) + (world->size.may_grow ? hosted_for_ns : 0);
}

/* The age at which the open epoch is closed, though the world has nothing to say. */
static uint64_t age_due_ns(const struct world *world, bool waiting)
{
    uint64_t since = world->dirty_since_ns;
    if (!has_programs(world) || world->heard) {
        uint32_t waiting_ms = has_programs(world) ? HEARD_DIRTY_AGE_MS : WAITING_DIRTY_AGE_MS;
        return since + ms(waiting ? waiting_ms : RUNNING_DIRTY_AGE_MS);
    }
    uint64_t latest = since + ms(QUIET_DIRTY_AGE_MS);
    latest += sleeps_long(world, waiting) ? 0 : ms(QUIET_DELAY_MS);
    const bool has_lent = machine_cores_have_threads(world->machine);
    uint64_t runs_since = world->woke_ns > since && !has_lent ? world->woke_ns : since;
    uint64_t computed = runs_since + computing_age_ns(world);
    bool computes = world->record.waiting == 0 || has_lent; /* who is about to wake has not begun */
    return computes && computed < latest ? computed : latest;
}

void world_note_wake(struct world *world)
{
    world->woke_ns = world_machine_ns(world);
    if (!output_pending(world)) {
        world->gathers_since_ns = world->woke_ns;
    }
}

/* Programs serve many clients, and write many pages whatever they do: so their answers are gathered
 * until then, unless the world has done all that it can and no epoch is on its way. */
static uint64_t gathered_ns(const struct world *world)
{
    uint64_t for_ns = GATHER_COMMITS * world->commit_ns;
    return world->gathers_since_ns + (for_ns < ms(GATHER_MS_MAX) ? for_ns : ms(GATHER_MS_MAX));
}

/* When an epoch is closed that has something to say. */
static uint64_t output_due_ns(const struct world *world, bool waiting)
{
    bool alone = world->flight_count == 0;
    if (has_programs(world)) {
        return waiting && alone ? 0 : gathered_ns(world);
    }
    return waiting || alone ? 0 : world->last_freeze_ns + ms(RUNNING_OUTPUT_INTERVAL_MS);
}

/* When the open epoch is to be closed at the latest, if nothing else happens; 0: now; UINT64_MAX: nothing to close. */
static uint64_t freeze_due_ns(const struct world *world)
{
    if (world->freeze_asked) {
        return 0;
    }
    if (world->dirty_since_ns == 0) {
        return UINT64_MAX;
    }
    bool waiting = world->record.waiting != 0 && !world_runnable(world);
    if (epoch_size_left(world) == 0) {
        return 0;
    }
    if (output_pending(world)) {
        return output_due_ns(world, waiting);
    }
    waiting = waiting && !machine_cores_have_threads(world->machine);
    if (!waiting && world->dirty_age_us != 0) {
        return world->dirty_since_ns + world->dirty_age_us * 1000u;
    }
    return age_due_ns(world, waiting);
}

enum status world_set_dirty_age(struct world *world, uint64_t age_us)
{
    if (age_us != 0 && (age_us < DIRTY_AGE_US_MIN || age_us > DIRTY_AGE_US_MAX)) {
        return STATUS_INVALID;
    }
    world->dirty_age_us = age_us;
    return STATUS_OK;
}

/* It stays blocked if epochs in flight have the shadows that it needs. */
static void unblock(struct world *world, uint64_t at_ns)
{
    if (world->blocked && !world->freeze_asked && world_has_room(world)) {
        histogram_add(&world->times.full, at_ns - world->blocked_ns);
        world->blocked = false;
    }
}

static void freeze_epoch(struct world *world)
{
    struct flight *flight = world_flight(world, world->flight_count);
    uint64_t epoch = world->epoch + 1;
    flight->frozen_ns = world_machine_ns(world);
    flight->capture_ns = flight->seal_ns = 0;
    world_outage_store(world);
    world_write_progress(world);
    const uint32_t transmit_first = gate_transmit_taken(world->gate);
    if (gate_close_epoch(world->gate, world->image, epoch) != STATUS_OK) {
        world_stop(world, WORLD_STOP_RINGS, "the world broke the rules of its transmit or console ring");
    } else if (has_programs(world)) {
        world_erase_frames(world, transmit_first);
    }
    world->record.epoch = epoch;
    world->record.clock_ns = world_clock_ns(world);
    world->record.wall_clock_ns = world_wall_clock_ns(world);
    world->record.host_node = world->boot->node_number;
    memcpy(world->record.registers, world->registers, sizeof world->registers);
    flight->state = FLIGHT_CAPTURING;
    flight->epoch = epoch;
    flight->record = world->record;
    world->freezes++;
    world->freeze_pages += image_dirty_pages(world->image);
    delta_writer_init(&world->delta, world->delta_buffer, DELTA_BYTES_FOR(world->epoch_pages_max));
    image_freeze(world->image, &world->delta, epoch_size_choose_hot(world, flight->frozen_ns));
    epoch_size_begin(world);
    world->flight_count++;
    world->epoch = epoch;
    world->dirty_since_ns = 0;
    if (image_dirty_pages(world->image) > 0) {
        world_mark_dirty(world); /* no fault will tell */
    }
    world->heard = false;
    world->freeze_asked = false;
    unblock(world, flight->frozen_ns);
    world->last_freeze_ns = world->gathers_since_ns = world_machine_ns(world);
    histogram_add(&world->times.freeze, world->last_freeze_ns - flight->frozen_ns);
}

/* -- capture and submission of the newest flight -- */

static void capture_step(struct world *world, struct flight *flight)
{
    uint64_t began_ns = world_machine_ns(world);
    uint32_t pages = has_programs(world) ? CAPTURE_STEP_PAGES_PROGRAMS : CAPTURE_STEP_PAGES;
    bool captured = image_capture_step(world->image, pages);
    flight->capture_ns += world_machine_ns(world) - began_ns;
    if (!captured) {
        return;
    }
    histogram_add(&world->times.capture, flight->capture_ns);
    flight->record.checks = image_checks(world->image);
    flight->record.checks_epoch = flight->epoch;
    flight->digest = image_digest(world->image) + world_record_hash(&flight->record);
    world->delta_bytes = delta_finish(&world->delta, WORLD_NUMBER, flight->epoch, flight->digest, &flight->record);
    world->delta_bytes_sum += world->delta_bytes;
    world->delta_item_bytes += world->delta.items.bytes;
    world->delta_pages += world->delta.items.count;
    world->delta_runs += world->delta.items.runs;
    world->delta_changed_bytes += world->delta.items.changed_bytes;
    world->parts = (uint32_t)((world->delta_bytes + DELTA_PART_BYTES_MAX - 1) / DELTA_PART_BYTES_MAX);
    world->parts_submitted = 0;
    lookahead_begin(world->parts_ahead, world->parts);
    world->part_sealed = false;
    flight->state = FLIGHT_SUBMITTING;
}

void world_finish_capture(struct world *world)
{
    while (world->flight_count > 0 && world_newest_flight(world)->state == FLIGHT_CAPTURING) {
        capture_step(world, world_flight(world, world->flight_count - 1));
    }
}

static void seal_part(struct world *world, struct flight *flight)
{
    uint64_t began_ns = world_machine_ns(world);
    world_parts_seal_next(world);
    world->part_sealed = true;
    flight->seal_ns += world_machine_ns(world) - began_ns;
}

static void submit_part(struct world *world, struct flight *flight)
{
    if (!world->part_sealed) {
        seal_part(world, flight);
    }
    if (world->ops.submit(world->ops.context, &world->part_entry, world->part_body) != STATUS_OK) {
        return; /* no room, or a transfer: tried again with the next tick */
    }
    world->part_sealed = false;
    world->parts_submitted++;
    if (world->parts_submitted == world->parts) {
        flight->state = FLIGHT_COMMITTING;
        if (world->size.may_grow && world->gathers_since_ns == world->last_freeze_ns) {
            world->gathers_since_ns = world_machine_ns(world); /* it has hardly run since the freeze */
        }
        histogram_add(&world->times.seal, flight->seal_ns);
    }
}

/* A checkpoint under way has to copy pages before they change, and cannot copy a large epoch. */
static bool can_capture(const struct world *world)
{
    return world_newest_flight(world)->state == FLIGHT_CAPTURING &&
           (!image_capture_is_large(world->image) || world->ops.may_change(world->ops.context));
}

/* Is there work for the very next tick? */
static bool work_pending(const struct world *world)
{
    if (world->flight_count == 0) {
        return false;
    }
    const struct flight *newest = world_newest_flight(world);
    return can_capture(world) || (newest->state == FLIGHT_SUBMITTING && !world->part_sealed);
}

static bool is_up_to_date(const struct world *world)
{
    return world->flight_count == 0 && freeze_due_ns(world) > world_machine_ns(world) &&
           world->ops.has_majority(world->ops.context);
}

void world_tick(struct world *world)
{
    if (!world->hosting) {
        return;
    }
    if (world->record.life == WORLD_LIFE_NONE) {
        world_try_birth(world);
    }
    if (world->record.life == WORLD_LIFE_RUNNING && !world->paused) {
        world_deliver_frames(world);
        world_cluster_review(world);
    }
    epoch_size_review(world, world_machine_ns(world));
    world_outage_update(world, world_outage_is_limited(world) && is_up_to_date(world));
    if (!world->freezes_held && pipeline_has_room(world) && freeze_due_ns(world) <= world_machine_ns(world) &&
        log_has_room(world) && world_cores_save(world)) {
        freeze_epoch(world);
    }
    if (world->flight_count == 0) {
        return;
    }
    struct flight *newest = world_flight(world, world->flight_count - 1);
    if (can_capture(world)) {
        capture_step(world, newest);
    }
    if (newest->state == FLIGHT_SUBMITTING && !image_is_damaged(world->image)) {
        submit_part(world, newest);
    }
}

/* When to interrupt a running world, to look for its output. */
static uint64_t look_due_ns(const struct world *world, uint64_t now)
{
    const bool is_quiet = world->size.may_grow && !world->heard && world->flight_count == 0 &&
                          now - world->gathers_since_ns >= ms(2 * QUIET_OUTPUT_INTERVAL_MS);
    const uint64_t usual_ns = ms(is_quiet ? QUIET_OUTPUT_INTERVAL_MS : RUNNING_OUTPUT_INTERVAL_MS);
    if (!has_programs(world)) {
        return now + usual_ns;
    }
    const uint64_t reply_ns = world_frame_wait_ns(world) + (now - world->heard_ns) / 2;
    const uint64_t look = now + (reply_ns < usual_ns ? reply_ns : usual_ns);
    return gathered_ns(world) > look ? gathered_ns(world) : look;
}

uint64_t world_deadline_ns(const struct world *world)
{
    if (!world->hosting) {
        return UINT64_MAX;
    }
    uint64_t now = world_machine_ns(world);
    bool runnable = world_runnable(world);
    if (work_pending(world)) {
        return runnable ? now + CAPTURE_SLICE_US * 1000u : 0;
    }
    uint64_t deadline = UINT64_MAX;
    if (world->flight_count > 0 && world_newest_flight(world)->state != FLIGHT_COMMITTING) {
        deadline = now + ms(RUNNING_OUTPUT_INTERVAL_MS); /* refused for lack of room */
    }
    if (machine_cores_are_late(world->machine)) {
        return deadline; /* the core wakes us */
    }
    const bool has_lent = machine_cores_have_threads(world->machine);
    if (has_lent && image_dirty_pages(world->image) > DIRTY_PAGES_MAX && deadline == UINT64_MAX) {
        deadline = now + ms(EPOCH_SAMPLE_MS); /* for epoch_size_review */
    }
    if (pipeline_has_room(world) && !world->freezes_held) {
        uint64_t due = freeze_due_ns(world);
        if (due <= now && !log_has_room(world)) {
            due = now + ms(RUNNING_OUTPUT_INTERVAL_MS);
        }
        deadline = due < deadline ? due : deadline;
    }
    if (runnable) {
        const uint64_t look = look_due_ns(world, now);
        deadline = look < deadline ? look : deadline;
    }
    if (!runnable && world->record.life == WORLD_LIFE_RUNNING && world->record.waiting != 0 && !world->paused &&
        !image_capture_excludes_world(world->image) && !world_outage_holds(&world->outage) &&
        !(has_lent && world->blocked) &&
        world->awaits == WORLD_AWAITS_NOTHING && world->record.wait_deadline_ns != UINT64_MAX) {
        uint64_t clock = world_clock_ns(world);
        uint64_t left = world->record.wait_deadline_ns > clock ? world->record.wait_deadline_ns - clock : 0;
        const uint64_t hour = ms(3600u * 1000u); /* the world's deadline may be any number */
        uint64_t due = now + (left < hour ? left : hour);
        deadline = due < deadline ? due : deadline;
    }
    return deadline;
}

void world_hold_for_moment(struct world *world, bool hold)
{
    world->held_for_moment = hold;
}

bool world_last_closed(const struct world *world, uint64_t *epoch, uint64_t *digest)
{
    *epoch = world->epoch;
    *digest = world->flight_count == 0 ? world->committed_digest : world_newest_flight(world)->digest;
    return world->flight_count == 0 || world_newest_flight(world)->state == FLIGHT_COMMITTING;
}

/* -- commit -- */

void world_epoch_committed(struct world *world, uint64_t epoch)
{
    CHECK(world->hosting);
    CHECK(world->flight_count > 0);
    struct flight *oldest = world_flight(world, 0);
    CHECK(oldest->epoch == epoch);
    CHECK(oldest->state == FLIGHT_COMMITTING);
    world->committed = epoch;
    world->committed_digest = oldest->digest;
    world->committed_checks = oldest->record.checks;
    world->committed_record = oldest->record;
    world->flight_first = (world->flight_first + 1) % EPOCHS_IN_FLIGHT_MAX;
    world->flight_count--;
    world_outage_update(world, true);
    gate_release_epoch(world->gate, epoch);
    image_commit(world->image);
    uint64_t took_ns = world_machine_ns(world) - oldest->frozen_ns;
    unblock(world, oldest->frozen_ns + took_ns);
    world->commit_ns = (3 * world->commit_ns + took_ns) / 4;
    histogram_add(&world->times.commit, took_ns);
    if (world->record.wait_epoch != 0 && world->record.wait_epoch <= epoch) {
        world->wake = true;
    }
    /* A world that filled its ring may wait for slots with nothing else to wake it. */
    if (world->record.life == WORLD_LIFE_RUNNING && gate_transmit_short(world->gate, world->image, world->progress_written) &&
        !gate_transmit_short(world->gate, world->image, gate_transmit_released(world->gate))) {
        world_write_progress(world);
    }
}
