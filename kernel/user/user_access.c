#include "kernel/user/user_access.h"

#include <string.h>

#include "include/abi/paging.h"
#include "include/check.h"
#include "kernel/memory/space.h"
#include "kernel/memory/world_memory.h"

static bool takes_miss(const struct user_access *access)
{
    const struct user_registers *registers = access->registers;
    return node_world_takes_miss(access->node, user_is_foreign(registers), registers->rip);
}

/* Most faults are writes to resident pages, so takes_miss is called only for a miss. */
bool user_access_touch(struct user_access *access, uint32_t page, bool write)
{
    const bool may_tell = access->at_miss == USER_MISS_MAY_REPORT &&
                          access->registers->fault_handler != 0 &&
                          (user_is_foreign(access->registers) ||
                           (world_memory_page_frame(NULL, page) == NULL && takes_miss(access)));
    access->outcome = node_world_touch(access->node, page, write, may_tell);
    if (user_access_must_report(access) && !takes_miss(access)) {
        access->outcome = node_world_touch(access->node, page, write, false);
    }
    access->missed_page = page;
    access->missed_write = write;
    return !user_access_missed(access);
}

static __attribute__((noinline)) const uint8_t *ask_for(struct user_access *access, uint32_t page)
{
    if (user_access_missed(access) ||
        !node_world_allows(access->node, abi_address_of(page * ABI_PAGE_BYTES), false, false)) {
        return NULL;
    }
    if (access->at_miss == USER_MISS_GIVES_UP || !node_world_runnable(access->node)) {
        access->outcome = NODE_TOUCH_WAITS;
        return NULL;
    }
    if (!user_access_touch(access, page, false)) {
        return NULL;
    }
    const uint8_t *frame = world_memory_use(page);
    CHECK(frame != NULL);
    return frame;
}

/* NULL: a miss, or the page is in none of the world's segments. */
static inline const uint8_t *frame_of(struct user_access *access, uint32_t page)
{
    const uint8_t *frame = world_memory_use(page);
    return frame != NULL ? frame : ask_for(access, page);
}

static inline uint64_t read_word(struct user_access *access, uint32_t table, uint64_t number)
{
    const uint8_t *frame = frame_of(access, table);
    return frame != NULL ? user_entry_at(frame, number) : 0;
}

uint64_t user_access_entry(struct user_access *access, struct user_target target, uint32_t *table)
{
    const struct heap_pages *heap = &access->heap;
    const uint64_t root = abi_place_of(access->registers->space) / ABI_PAGE_BYTES;
    if (!(target.overlaps || space_is_free(target.address)) || root < heap->first ||
        root >= heap->end || spaces_is_far(world_memory_spaces(), target.address)) {
        return 0;
    }
    uint64_t entry = read_word(access, (uint32_t)root, target.address >> 39);
    const uint64_t mark = access->registers->isolated != 0 ? entry & ABI_ENTRY_OVERLAPS : 0;
    if (!world_rules_entry_maps(heap, entry & ~mark) || (target.overlaps && mark == 0)) {
        return 0;
    }
    for (unsigned shift = 30; shift >= 12; shift -= 9) {
        *table = user_page_of(entry);
        entry = read_word(access, *table, target.address >> shift);
        if (!world_rules_entry_maps(heap, entry)) {
            return 0;
        }
    }
    return entry;
}

static const uint8_t *frame_at(struct user_access *access, uint64_t address, bool only_own)
{
    const uint64_t page = abi_place_of(address) / ABI_PAGE_BYTES;
    if (page < access->heap.end && (only_own || access->registers->keys == 0)) {
        return frame_of(access, (uint32_t)page);
    }
    uint32_t table;
    const struct user_target target = user_target_of(access->registers, address);
    const uint64_t entry = only_own ? 0 : user_access_entry(access, target, &table);
    return entry != 0 ? frame_of(access, user_page_of(entry)) : NULL;
}

static bool copy(struct user_access *access, uint64_t address, uint8_t *to, size_t bytes,
                 bool only_own)
{
    while (bytes > 0) {
        const size_t offset = address % ABI_PAGE_BYTES;
        const size_t part = ABI_PAGE_BYTES - offset < bytes ? ABI_PAGE_BYTES - offset : bytes;
        const uint8_t *frame = frame_at(access, address, only_own);
        if (frame == NULL) {
            return false;
        }
        memcpy(to, frame + offset, part);
        to += part;
        address += part;
        bytes -= part;
    }
    return true;
}

bool user_access_read(struct user_access *access, uint64_t address, void *data, size_t bytes)
{
    return copy(access, address, data, bytes, false);
}

bool user_access_read_own(struct user_access *access, uint64_t address, void *data, size_t bytes)
{
    return copy(access, address, data, bytes, true);
}

/* The instruction's page is resident. The world's tables for it may not be, but then the processor
 * has used a cached entry. */
uint8_t user_access_last_byte(struct node *node, const struct user_registers *registers)
{
    struct user_access access = user_access_begin(node, registers, USER_MISS_GIVES_UP);
    const uint64_t address = registers->rip - 1;
    const uint8_t *bytes = frame_at(&access, address, false);
    uint32_t frame;
    if (bytes == NULL && space_find(world_memory_spaces(), registers->space, address, &frame)) {
        bytes = world_memory_use(world_memory_page_in(frame));
    }
    return bytes != NULL ? bytes[address % ABI_PAGE_BYTES] : 0;
}
