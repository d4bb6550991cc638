#include "kernel/world_memory.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "drivers/processor.h"
#include "include/abi.h"
#include "include/check.h"
#include "kernel/memory.h"
#include "kernel/paging.h"
#include "kernel/space.h"

enum {
    ENTRIES_PER_TABLE = 512,
    WORLD_DIRECTORIES = 5, /* of the GiB in which the largest world lies */
};

static_assert(ABI_WORLD_BASE % LARGE_PAGE_BYTES == 0, "the world starts with a page table of its own");
static_assert(ABI_WORLD_BASE + ABI_WORLD_BYTES_MAX <= (uint64_t)WORLD_DIRECTORIES << 30, "these directories reach all of it");
static_assert(ABI_PAGE_BYTES == PAGE_BYTES, "one page size");

/* What the kernel keeps for a world. */
static struct world_memory {
    uint8_t *frames;
    uint64_t frames_physical;
    volatile uint64_t *entries; /* of all pages in order: the tables are contiguous */
    const uint64_t *pointers, *directories; /* the two levels above them */
    uint32_t pages_max;
    struct spaces *spaces;      /* of its programs */
    struct stale stale;
} memory;

#define ENTRY_OF_WORLD (ENTRY_PRESENT | ENTRY_USER)

static const uint64_t entry_rights[] = {
    [PAGE_NONE] = 0,
    [PAGE_READ] = ENTRY_OF_WORLD | ENTRY_NO_EXECUTE,
    [PAGE_WRITE] = ENTRY_OF_WORLD | ENTRY_WRITABLE | ENTRY_NO_EXECUTE,
    [PAGE_EXECUTE] = ENTRY_OF_WORLD,
};

/* The entry of `page` changes. An entry that was absent is in no TLB. */
static void set_entry(uint32_t page, uint64_t entry)
{
    uint64_t old = memory.entries[page];
    uint64_t lost = old & ~entry & (ENTRY_PRESENT | ENTRY_WRITABLE);
    uint64_t gained = ~old & entry & ENTRY_NO_EXECUTE;
    memory.entries[page] = entry; /* before anything has the processor forget the old one */
    if ((old & ENTRY_PRESENT) != 0 && (lost | gained) != 0) {
        stale_add(&memory.stale, ABI_WORLD_BASE + page * PAGE_BYTES);
    }
    if ((lost & ENTRY_PRESENT) != 0) {
        spaces_remove(memory.spaces, page);
    } else if ((lost & ENTRY_WRITABLE) != 0) {
        spaces_protect(memory.spaces, page);
    }
}

static uint64_t entry_of(const void *table)
{
    return memory_physical(table) | ENTRY_PRESENT | ENTRY_WRITABLE | ENTRY_USER;
}

static void use_tables(uint64_t tables)
{
    write_cr3(tables); /* the world's entries are not global: all of them are looked up anew */
    memory.stale.count = 0;
}

static void leave_spaces(void)
{
    use_tables(memory_physical(memory_root_table()));
}

enum status world_memory_init_spaces(void)
{
    const struct spaces_config config = {
        .reserve = memory_reserve,
        .physical = memory_physical,
        .leave = leave_spaces,
        .spare_bytes = memory_largest(),
        .pages = memory.pages_max,
        .frames = memory.frames_physical,
        .kernel = memory_root_table(),
        .own = memory.pointers,
        .own_first = memory.directories,
        .stale = &memory.stale,
    };
    return spaces_create(&memory.spaces, &config);
}

/* It shows some of the world's own frames, so that it takes no memory. They are zeroed, because RAM
 * may hold anything after a reset. */
static void map_flush_page(uint64_t *pointers, uint64_t *directory, uint64_t bytes)
{
    const uint64_t offset = -memory.frames_physical % LARGE_PAGE_BYTES;
    if (bytes < 2 * LARGE_PAGE_BYTES) {
        return;
    }
    memset(memory.frames + offset, 0, LARGE_PAGE_BYTES);
    directory[ABI_FLUSH_PAGE / LARGE_PAGE_BYTES % ENTRIES_PER_TABLE] =
        (memory.frames_physical + offset) | entry_rights[PAGE_READ] | ENTRY_LARGE | ENTRY_ACCESSED;
    pointers[ABI_FLUSH_PAGE >> 30] = entry_of(directory);
}

enum status world_memory_init(uint64_t bytes)
{
    CHECK(bytes % PAGE_BYTES == 0);
    CHECK(bytes <= ABI_WORLD_BYTES_MAX);
    uint64_t tables = (bytes + LARGE_PAGE_BYTES - 1) / LARGE_PAGE_BYTES;
    uint64_t *pointers = memory_reserve(PAGE_BYTES, PAGE_BYTES);
    uint64_t *directories = memory_reserve((WORLD_DIRECTORIES + 1) * PAGE_BYTES, PAGE_BYTES);
    uint64_t *page_tables = memory_reserve(tables * PAGE_BYTES, PAGE_BYTES);
    memory.frames = memory_reserve_raw(bytes, PAGE_BYTES); /* a page is zeroed when it is added */
    if (pointers == NULL || directories == NULL || page_tables == NULL || memory.frames == NULL) {
        return STATUS_NO_MEMORY;
    }
    for (size_t i = 0; i < tables; i++) {
        directories[ABI_WORLD_BASE / LARGE_PAGE_BYTES + i] = entry_of(page_tables + i * ENTRIES_PER_TABLE);
    }
    for (size_t i = 0; i < WORLD_DIRECTORIES; i++) {
        pointers[i] = entry_of(directories + i * ENTRIES_PER_TABLE);
    }
    memory_root_table()[0] = entry_of(pointers);
    memory.frames_physical = memory_physical(memory.frames);
    memory.entries = page_tables;
    memory.pages_max = (uint32_t)(bytes / PAGE_BYTES);
    memory.pointers = pointers;
    memory.directories = directories;
    map_flush_page(pointers, directories + WORLD_DIRECTORIES * ENTRIES_PER_TABLE, bytes);
    return STATUS_OK;
}

uint32_t world_memory_pages_max(void)
{
    return memory.pages_max;
}

uint8_t *world_memory_page_frame(void *context, uint32_t page)
{
    (void)context;
    CHECK(page < memory.pages_max);
    return (memory.entries[page] & ENTRY_HAS_FRAME) != 0 ? memory.frames + page * PAGE_BYTES : NULL;
}

enum status world_memory_page_add(void *context, uint32_t page)
{
    (void)context;
    CHECK(page < memory.pages_max);
    CHECK((memory.entries[page] & ENTRY_HAS_FRAME) == 0);
    memset(memory.frames + page * PAGE_BYTES, 0, PAGE_BYTES);
    set_entry(page, ENTRY_HAS_FRAME);
    return STATUS_OK;
}

void world_memory_page_remove(void *context, uint32_t page)
{
    (void)context;
    CHECK(page < memory.pages_max);
    CHECK((memory.entries[page] & ENTRY_HAS_FRAME) != 0);
    set_entry(page, 0);
}

void world_memory_page_protect(void *context, uint32_t page, enum page_rights rights)
{
    (void)context;
    CHECK(page < memory.pages_max);
    CHECK((memory.entries[page] & ENTRY_HAS_FRAME) != 0);
    CHECK(rights <= PAGE_EXECUTE);
    set_entry(page, (memory.frames_physical + page * PAGE_BYTES) | ENTRY_HAS_FRAME | entry_rights[rights]);
}

/* world_memory_settle does that before each entry. */
void world_memory_pages_flush(void *context)
{
    (void)context;
}

bool world_memory_writable(uint32_t page)
{
    return page < memory.pages_max && (memory.entries[page] & ENTRY_WRITABLE) != 0;
}

struct spaces *world_memory_spaces(void)
{
    return memory.spaces;
}

void world_memory_spaces_drop(void *context)
{
    (void)context;
    spaces_drop(memory.spaces);
}

struct world_memory_map world_memory_map(void)
{
    return (struct world_memory_map){
        .frames = memory.frames,
        .entries = memory.entries,
        .has_flush_page = memory.pointers[ABI_FLUSH_PAGE >> 30] != 0,
    };
}

struct space_roots world_memory_roots(uint64_t space)
{
    if (space == 0) {
        const uint64_t root = memory_physical(memory_root_table());
        spaces_left(memory.spaces);
        return (struct space_roots){.open = root, .closed = root};
    }
    (void)spaces_enter(memory.spaces, space);
    return spaces_roots(memory.spaces);
}

void world_memory_settle(uint64_t root, bool all)
{
    if (all || root != read_cr3() || memory.stale.count > STALE_ADDRESSES_MAX) {
        use_tables(root);
        return;
    }
    for (uint32_t i = 0; i < memory.stale.count; i++) {
        invalidate_page(memory.stale.addresses[i]);
    }
    memory.stale.count = 0;
}
