#include "replicate/world/world_code.h"

#include <string.h>

#include "include/abi/abi.h"
#include "include/check.h"
#include "replicate/limits.h"
#include "replicate/world/world_internal.h"

enum { CODE_PAGES = ABI_CODE_BYTES / ABI_PAGE_BYTES };

/* Of two pages that are compared or change places: too much for the kernel's stack. */
static uint8_t contents[2][ABI_PAGE_BYTES];

static uint32_t page_of(uint64_t address)
{
    return (uint32_t)((address - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
}

bool world_code_read(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    const struct machine *machine = world->machine;
    uint64_t offset = arguments[0], address = arguments[1], bytes = arguments[2];
    uint64_t left = offset < machine->world_elf_bytes ? machine->world_elf_bytes - offset : 0;
    bytes = bytes < left ? bytes : left;
    if (bytes > 0 &&
        !world_give(world, address, (const uint8_t *)machine->world_elf + offset, (size_t)bytes)) {
        return false;
    }
    *result = bytes;
    return true;
}

/* Reads both pages; do they differ? */
static bool read_pair(const struct world *world, uint32_t one, uint32_t other)
{
    const uint32_t pages[2] = {one, other};
    for (unsigned i = 0; i < 2; i++) {
        enum status status =
            image_read(world->image, pages[i] * ABI_PAGE_BYTES, contents[i], sizeof contents[i]);
        CHECK(status == STATUS_OK); /* both are reserved */
    }
    return memcmp(contents[0], contents[1], sizeof contents[0]) != 0;
}

/* Make all pages writable that will change, so that nothing can fail half-way. */
static bool prepare(struct world *world, uint32_t code, uint32_t heap)
{
    for (uint32_t i = 0; i < CODE_PAGES; i++) {
        if (read_pair(world, code + i, heap + i) &&
            (image_touch_write(world->image, code + i) != STATUS_OK ||
             image_touch_write(world->image, heap + i) != STATUS_OK)) {
            return false;
        }
    }
    return true;
}

static bool exchange(struct world *world, uint32_t code, uint32_t heap, uint64_t *result)
{
    uint32_t differing = 0;
    for (uint32_t i = 0; i < CODE_PAGES; i++) {
        differing += read_pair(world, code + i, heap + i);
    }
    if (!world_rules_live_update_fits(differing)) {
        *result = (uint64_t)-ABI_E2BIG;
        return true;
    }
    bool has_room = 2 * differing + DIRTY_PAGES_RESERVE <= image_write_room(world->image);
    if (!has_room || !prepare(world, code, heap)) {
        world_wait_for_room(world);
        return false;
    }
    for (uint32_t i = 0; i < CODE_PAGES; i++) {
        if (read_pair(world, code + i, heap + i)) {
            uint64_t places[2] = {ABI_WORLD_BASE + (code + i) * ABI_PAGE_BYTES,
                                  ABI_WORLD_BASE + (heap + i) * ABI_PAGE_BYTES};
            for (unsigned j = 0; j < 2; j++) {
                enum status status =
                    world_write(world, places[j], contents[1 - j], sizeof contents[j]);
                CHECK(status == STATUS_OK); /* they are writable already */
            }
        }
    }
    *result = 0;
    return true;
}

/* The pages that have come stay reserved while the world waits for the others. */
bool world_code_exchange(struct world *world, const uint64_t arguments[4], uint64_t *result)
{
    const uint32_t code = page_of(ABI_IMAGE_BASE), heap = page_of(arguments[0]);
    static_assert(2 * CODE_PAGES <= DIRTY_PAGES_MAX, "all can be reserved");
    image_release(world->image);
    if (image_room_max(world->image) < 2 * CODE_PAGES + ACCESS_PAGES_MAX) {
        *result = (uint64_t)-ABI_E2BIG;
        return true;
    }
    for (uint32_t i = 0; i < 2 * CODE_PAGES; i++) {
        const uint32_t page = (i < CODE_PAGES ? code : heap) + i % CODE_PAGES;
        const enum status status = image_reserve(world->image, page);
        if (status != STATUS_OK) {
            world_wait_for(world, status, WORLD_NEEDS_CONTENT);
            return false;
        }
    }
    const bool is_done = exchange(world, code, heap, result);
    image_release(world->image);
    return is_done;
}
