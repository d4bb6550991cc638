#include "replicate/world/gate/world_frames.h"

#include <string.h>

#include "replicate/world/world_internal.h"

enum { FRAME_BYTES_MIN = 14, FRONT_BYTES = offsetof(struct unseen_frame, frame) };

struct queued_frame {
    uint64_t came_ns; /* machine time */
    uint32_t bytes;   /* from here on, as in a slot of the ring */
    uint8_t frame[];
};

static_assert(sizeof(struct queued_frame) + ABI_FRAME_BYTES_MAX <= ABI_FRAME_SLOT_BYTES,
              "the room behind the ring takes any record");

static uint32_t record_bytes(size_t frame_bytes)
{
    return (uint32_t)(offsetof(struct queued_frame, frame) + frame_bytes + 7) & ~7u;
}

/* A record that begins near the ring's end continues behind it, and counts as if it wrapped. */
static struct queued_frame *queued_at(const struct world *world, uint32_t offset)
{
    return (void *)(world->queue + (world->queue_first + offset) % WORLD_QUEUE_BYTES);
}

/* An empty queue begins again at its start, which is in the processor's cache. */
static void dequeue(struct world *world)
{
    const uint32_t bytes = record_bytes(queued_at(world, 0)->bytes);
    world->queue_bytes -= bytes;
    world->queue_first =
        world->queue_bytes > 0 ? (world->queue_first + bytes) % WORLD_QUEUE_BYTES : 0;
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
    return true;
}

void world_deliver_frames(struct world *world)
{
    if (!world_keys_deliver(world) || !world_access_admits_frames(world)) {
        return;
    }
    if (world->queue_bytes > 0) {
        world_write_progress(world);
    }
    while (world->queue_bytes > 0 && put_frame(world, queued_at(world, 0))) {
        dequeue(world);
    }
}

static unsigned read16(const uint8_t *at)
{
    return (unsigned)at[0] << 8 | at[1];
}

/* A TCP segment with ACK alone, and no data. It needs no epoch of its own: if a failover loses it,
 * the world repeats what it had sent. Only the epoch's end depends on this, so no checksum does. */
static bool is_bare_ack(const uint8_t *frame, size_t bytes)
{
    enum { IPV4 = 0x0800, IPV6 = 0x86dd, IPV6_BYTES = 40, TCP = 6, TCP_BYTES = 20, ACK = 0x10 };
    const unsigned type = read16(frame + FRAME_BYTES_MIN - 2);
    const uint8_t *ip = frame + FRAME_BYTES_MIN;
    if ((type != IPV4 && type != IPV6) || bytes < FRAME_BYTES_MIN + IPV6_BYTES) {
        return false;
    }
    const size_t tcp_at = type == IPV4 ? (ip[0] & 15u) * 4 : IPV6_BYTES;
    const size_t end = type == IPV4 ? read16(ip + 2) : IPV6_BYTES + read16(ip + 4);
    return ip[type == IPV4 ? 9 : 6] == TCP && FRAME_BYTES_MIN + tcp_at + TCP_BYTES <= bytes &&
           ip[tcp_at + 13] == ACK && end == tcp_at + (size_t)(ip[tcp_at + 12] >> 4) * 4;
}

static void receive(struct world *world, const void *frame, size_t bytes, uint64_t age_ns)
{
    if (world->record.life != WORLD_LIFE_RUNNING || bytes < FRAME_BYTES_MIN ||
        bytes > ABI_FRAME_BYTES_MAX ||
        world->queue_bytes + record_bytes(bytes) > WORLD_QUEUE_BYTES) {
        world->frames_dropped++;
        return;
    }
    struct queued_frame *slot = queued_at(world, world->queue_bytes);
    world->heard_ns = world_machine_ns(world);
    slot->came_ns = world->heard_ns - age_ns;
    slot->bytes = (uint32_t)bytes;
    memcpy(slot->frame, frame, bytes);
    world->queue_bytes += record_bytes(bytes);
    if (!world->heard && !is_bare_ack(frame, bytes)) {
        world->heard = true;
        /* The epoch's age starts again, or an old one would end just before the reply. */
        world->dirty_since_ns = world->dirty_since_ns != 0 ? world->heard_ns | 1 : 0;
    }
    if (world->hosting && !world->paused) {
        world_deliver_frames(world);
    }
}

void world_frame_received(struct world *world, const void *frame, size_t bytes)
{
    receive(world, frame, bytes, 0);
}

uint64_t world_frame_wait_ns(const struct world *world)
{
    const uint64_t wait_ns = world->commit_ns / FRAME_WAIT_PARTS;
    return wait_ns > ABI_TICK_NS_MIN ? wait_ns : ABI_TICK_NS_MIN;
}

bool world_frame_is_overdue(const struct world *world, uint64_t computed_ns)
{
    return world->record.waiting == 0 && computed_ns >= world_frame_wait_ns(world) &&
           world_frames_pending(world) != 0;
}

size_t world_frames_take(struct world *world, struct unseen_frame *out)
{
    if (world->hosting || world->queue_bytes == 0) {
        return 0;
    }
    const struct queued_frame *oldest = queued_at(world, 0);
    out->epoch = world->left_epoch;
    out->age_ns = world_machine_ns(world) - oldest->came_ns;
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
    const uint64_t age_ns = passed.age_ns + (world_machine_ns(world) - world->hosted_ns);
    if (!world->hosting || passed.epoch != world->outage.resumed_epoch ||
        (world_outage_is_limited(world) && age_ns / 1000000 >= world->outage.page.limit_ms)) {
        world->frames_dropped++;
    } else {
        receive(world, passed.frame, bytes - FRONT_BYTES, age_ns);
    }
    return STATUS_OK;
}
