#include "replicate/world/epoch/world_slices.h"

#include <string.h>

#include "replicate/world/world_internal.h"

/* The bytes of the first whole items. What ends it early is found again when it is the first. */
static enum status measure_slice(const struct world *world, const uint8_t *items, size_t bytes,
                                 size_t *out)
{
    enum status status = STATUS_OK;
    size_t offset = *out = 0;
    for (uint32_t count = 0; count < SLICE_PAGES && status == STATUS_OK; count++) {
        struct page_item item;
        status = page_item_next(items, bytes, world->machine->pages_max, &offset, &item);
        *out = status == STATUS_OK ? offset : *out;
    }
    return *out > 0 ? STATUS_OK : status;
}

/* Each slice is cut out of the buffer and of its header. What is left is a delta without items. */
enum status world_slices_step(struct world *world, struct world_slices *slices)
{
    struct delta_wire_header header;
    uint8_t *items = world_delta_buffer(world) + sizeof header;
    if (!slices->is_complete && slices->bytes < SLICE_BYTES_MIN) {
        return STATUS_EMPTY;
    }
    memcpy(&header, world->delta_buffer, sizeof header);
    if (slices->bytes < sizeof header || header.run_bytes == 0 || header.version != DELTA_VERSION) {
        return world_apply_delta(world, slices->bytes);
    }
    const size_t left = slices->bytes - sizeof header;
    size_t bytes;
    enum status status =
        measure_slice(world, items, left < header.run_bytes ? left : header.run_bytes, &bytes);
    if (status != STATUS_OK) {
        return STATUS_INVALID;
    }
    status = world_apply_items(world, items, bytes);
    if (status != STATUS_OK) {
        return status;
    }
    image_tear(world->image);
    header.run_bytes -= (uint32_t)bytes;
    memcpy(world->delta_buffer, &header, sizeof header);
    memmove(items, items + bytes, left - bytes);
    slices->bytes -= bytes;
    return STATUS_BUSY;
}
