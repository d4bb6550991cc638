#include "tests/native/dirty.h"

#include <string.h>
#include <sys/mman.h>

#include "kernel/memory/memory.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/world_memory.h"
#include "tests/native/host.h"
#include "tests/native/layout.h"

enum { PAGE_WORDS = PAGE_BYTES / sizeof(uint64_t) };

/* By page of RAM. A copy is valid if the page has stayed writable since it was made. */
static PERSISTENT uint64_t (*copies)[PAGE_WORDS];
static PERSISTENT bool *is_valid;

__typeof__(world_memory_page_protect) __real_world_memory_page_protect,
    __wrap_world_memory_page_protect;
__typeof__(world_memory_page_take_dirty) __real_world_memory_page_take_dirty,
    __wrap_world_memory_page_take_dirty;

void dirty_create(void)
{
    copies = host_allocate(memory_total(), MAP_SHARED);
    is_valid = host_allocate(memory_total() / PAGE_BYTES * sizeof *is_valid, MAP_SHARED);
}

static uint64_t index_of(const void *frame)
{
    return ((uint64_t)frame - NATIVE_RAM_BASE) / PAGE_BYTES;
}

void __wrap_world_memory_page_protect(void *context, uint32_t page, enum page_rights rights)
{
    __real_world_memory_page_protect(context, page, rights);
    is_valid[index_of(world_memory_page_frame(context, page))] = false;
}

/* Vectorized, unlike the library's memcmp. */
static bool differs(const uint64_t *page, const uint64_t *copy)
{
    uint64_t changes = 0;
    for (unsigned at = 0; at < PAGE_WORDS; at++) {
        changes |= page[at] ^ copy[at];
    }
    return changes != 0;
}

bool __wrap_world_memory_page_take_dirty(void *context, uint32_t page)
{
    const bool is_marked = __real_world_memory_page_take_dirty(context, page);
    const void *frame = world_memory_page_frame(context, page);
    const uint64_t index = index_of(frame);
    if (is_valid[index] && !differs(frame, copies[index])) {
        return is_marked;
    }
    memcpy(copies[index], frame, PAGE_BYTES);
    is_valid[index] = true;
    return true;
}
