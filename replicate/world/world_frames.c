#include "replicate/world/world_frames.h"

#include <string.h>

#include "replicate/world/world_internal.h"

enum { FRAME_BYTES_MIN = 14, FRONT_BYTES = offsetof(struct unseen_frame, frame) };

static uint64_t now_ns(const struct world *world)
{
    return world->machine->now_ns(world->machine->context);
}

static void dequeue(struct world *world)
{
    world->queue_first = (world->queue_first + 1) % WORLD_FRAMES_QUEUED_MAX;
    world->queue_count--;
}

static bool put_frame(struct world *world, const struct queued_frame *frame)
{
    struct abi_ring_state state;
    if (!world_has_room(world) || image_read(world->image, ABI_RING_STATE_ADDRESS - ABI_WORLD_BASE,
                                             &state, sizeof state) != STATUS_OK) {
        return false;
    }
    uint32_t pending = world->receive_produced - state.receive_consumed;
    if (pending > ABI_FRAME_SLOTS) {
        world_stop(world, WORLD_STOP_RINGS, "the world broke the rules of its receive ring");
        return false;
    }
    if (pending == ABI_FRAME_SLOTS) {
        return false;
    }
    uint64_t slot = ABI_RECEIVE_ADDRESS +
                    (uint64_t)(world->receive_produced % ABI_FRAME_SLOTS) * ABI_FRAME_SLOT_BYTES;
    const uint8_t *content = (const uint8_t *)frame + offsetof(struct queued_frame, bytes);
    if (world_write(world, slot, content, sizeof frame->bytes + frame->bytes) != STATUS_OK) {
        return false;
    }
    uint32_t produced = world->receive_produced + 1;
    if (world_write(world, ABI_RECEIVE_INFO_ADDRESS, &produced, sizeof produced) != STATUS_OK) {
        return false; /* the slot is not produced: it is written again */
    }
    world->receive_produced = produced;
    world->wake = true;
    world->frames_in++;
    bulk_note_frame(&world->bulk, frame->frame, frame->bytes);
    return true;
}

void world_deliver_frames(struct world *world)
{
    if (!world_keys_deliver(world)) {
        return;
    }
    if (world->queue_count > 0) {
        world_write_progress(world);
    }
    while (world->queue_count > 0 && put_frame(world, &world->queue[world->queue_first])) {
        dequeue(world);
    }
}

static void receive(struct world *world, const void *frame, size_t bytes, uint64_t age_ns)
{
    if (world->record.life != WORLD_LIFE_RUNNING || bytes < FRAME_BYTES_MIN ||
        bytes > ABI_FRAME_BYTES_MAX || world->queue_count == WORLD_FRAMES_QUEUED_MAX) {
        world->frames_dropped++;
        return;
    }
    struct queued_frame *slot =
        &world->queue[(world->queue_first + world->queue_count) % WORLD_FRAMES_QUEUED_MAX];
    slot->came_ns = now_ns(world) - age_ns;
    slot->bytes = (uint32_t)bytes;
    memcpy(slot->frame, frame, bytes);
    world->queue_count++;
    world->heard = true;
    if (world->hosting && !world->paused) {
        world_deliver_frames(world);
    }
}

void world_frame_received(struct world *world, const void *frame, size_t bytes)
{
    receive(world, frame, bytes, 0);
}

size_t world_frames_take(struct world *world, struct unseen_frame *out)
{
    if (world->hosting || world->queue_count == 0) {
        return 0;
    }
    const struct queued_frame *oldest = &world->queue[world->queue_first];
    out->epoch = world->left_epoch;
    out->age_ns = now_ns(world) - oldest->came_ns;
    memcpy(out->frame, oldest->frame, oldest->bytes);
    dequeue(world);
    return FRONT_BYTES + oldest->bytes;
}

enum status world_frames_accept(struct world *world, const void *unseen, size_t bytes)
{
    if (bytes < FRONT_BYTES + FRAME_BYTES_MIN || bytes > FRONT_BYTES + ABI_FRAME_BYTES_MAX) {
        return STATUS_INVALID;
    }
    struct unseen_frame passed;
    memcpy(&passed, unseen, bytes);
    /* It was sent after the resume, which bounds its time on the link. */
    const uint64_t age_ns = passed.age_ns + (now_ns(world) - world->hosted_ns);
    if (!world->hosting || passed.epoch != world->outage.resumed_epoch ||
        (world_outage_is_limited(world) && age_ns / 1000000 >= world->outage.page.limit_ms)) {
        world->frames_dropped++;
    } else {
        receive(world, passed.frame, bytes - FRONT_BYTES, age_ns);
    }
    return STATUS_OK;
}
