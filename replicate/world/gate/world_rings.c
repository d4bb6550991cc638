/* How far the world has come in its frame rings, and what a freeze erases (include/abi/rings.h). */
#include <string.h>

#include "include/abi/rings.h"
#include "include/check.h"
#include "replicate/world/world_internal.h"

/* NULL: the open epoch has not written to its page. */
static struct abi_frame_slot *dirty_slot(struct world *world, uint64_t ring, uint32_t count)
{
    const uint64_t offset = (uint64_t)(count % ABI_FRAME_SLOTS) * ABI_FRAME_SLOT_BYTES;
    return image_dirty_bytes(world->image, ring - ABI_WORLD_BASE + offset);
}

static struct abi_ring_state ring_state(const struct world *world)
{
    struct abi_ring_state state;
    enum status status =
        image_read(world->image, ABI_RING_STATE_ADDRESS - ABI_WORLD_BASE, &state, sizeof state);
    CHECK(status == STATUS_OK); /* every world has that page */
    return state;
}

uint32_t world_frames_pending(const struct world *world)
{
    return world->receive_produced - ring_state(world).receive_consumed;
}

static void erase_consumed(struct world *world)
{
    const uint64_t came = world->frames_in - world->frames_in_frozen;
    for (uint32_t age = world_frames_pending(world); age < came && age < ABI_FRAME_SLOTS; age++) {
        struct abi_frame_slot *slot =
            dirty_slot(world, ABI_RECEIVE_ADDRESS, world->receive_produced - 1 - age);
        if (slot != NULL && slot->bytes <= ABI_FRAME_BYTES_MAX) {
            memset(slot, 0, sizeof slot->bytes + slot->bytes);
        }
    }
    world->frames_in_frozen = world->frames_in;
}

void world_erase_frames(struct world *world, uint32_t transmit_first)
{
    erase_consumed(world);
    for (uint32_t count = transmit_first; count != gate_transmit_taken(world->gate); count++) {
        struct abi_frame_slot *slot = dirty_slot(world, ABI_TRANSMIT_ADDRESS, count);
        if (slot != NULL && slot->frame[ABI_FRAME_EXPENDABLE] == 1) {
            memset(slot->frame, 0, ABI_FRAME_BYTES_MAX);
            slot->bytes = ABI_FRAME_ERASED_BYTES;
        }
    }
}
