#include "kernel/memory/own_tables.h"

#include <string.h>

#include "include/abi/paging.h"
#include "kernel/limits.h"
#include "kernel/memory/memory.h"
#include "kernel/memory/paging.h"

enum {
    ENTRIES = 512,
    NEAR_PAGES = ABI_NEAR_BYTES / PAGE_BYTES,
    FIRST_GIB_PAGES = ((1ull << 30) - ABI_WORLD_BASE) / PAGE_BYTES,
};

static_assert(ABI_WORLD_BASE % LARGE_PAGE_BYTES == 0, "the world starts with a table of its own");
static_assert(ABI_WORLD_BASE + ABI_NEAR_BYTES <= ABI_FLUSH_PAGE >> 30 << 30,
              "the flush page has a directory of its own");
static_assert(ABI_FAR_BASE >> 39 == ROOT_FAR_FIRST &&
                  ABI_FAR_END >> 39 == ROOT_FAR_FIRST + ROOT_FAR_ENTRIES &&
                  ABI_WORLD_BYTES_MAX <= ABI_FAR_END - ABI_FAR_BASE,
              "these entries of the root reach all far pages");

static uint64_t entry_for(const uint64_t *table)
{
    return memory_physical(table) | ENTRY_PRESENT | ENTRY_WRITABLE | ENTRY_USER;
}

/* Reserves `count` tables in a row, to which as many entries from `parent` on lead. */
static uint64_t *add_tables(uint64_t *parent, size_t count)
{
    uint64_t *tables = memory_reserve(count * PAGE_BYTES, PAGE_BYTES);
    for (size_t at = 0; tables != NULL && at < count; at++) {
        parent[at] = entry_for(tables + at * ENTRIES);
    }
    return tables;
}

static enum status init_cache(struct own_tables *tables, uint32_t pages, uint32_t frames)
{
    if (pages > NEAR_PAGES) {
        tables->far_pointers = add_tables(memory_root_table() + ROOT_FAR_FIRST, ROOT_FAR_ENTRIES);
        if (tables->far_pointers == NULL) {
            return STATUS_NO_MEMORY;
        }
    }
    tables->cached_max = OWN_TABLES_MIN + frames / OWN_FRAMES_PER_TABLE;
    tables->cached = memory_reserve_raw(tables->cached_max * PAGE_BYTES, PAGE_BYTES);
    tables->parents = (uint64_t **)memory_reserve_raw(tables->cached_max * sizeof(void *), 64);
    return tables->cached != NULL && tables->parents != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status own_tables_init(struct own_tables *tables, uint32_t pages, uint32_t frames)
{
    const uint32_t near = pages < NEAR_PAGES ? pages : NEAR_PAGES;
    const uint32_t wanted =
        frames > FIRST_GIB_PAGES ? (frames + ENTRIES - 1) / ENTRIES * ENTRIES : FIRST_GIB_PAGES;
    *tables = (struct own_tables){.fixed_pages = near < wanted ? near : wanted};
    tables->flush_directory = memory_reserve(PAGE_BYTES, PAGE_BYTES);
    tables->pointers = add_tables(memory_root_table(), 1);
    if (tables->flush_directory == NULL || tables->pointers == NULL) {
        return STATUS_NO_MEMORY;
    }
    const uint64_t last = ABI_WORLD_BASE + near * PAGE_BYTES - 1;
    tables->directories = add_tables(tables->pointers, (last >> 30) + 1);
    if (tables->directories == NULL) {
        return STATUS_NO_MEMORY;
    }
    tables->fixed = add_tables(tables->directories + ABI_WORLD_BASE / LARGE_PAGE_BYTES,
                               (tables->fixed_pages + ENTRIES - 1) / ENTRIES);
    if (tables->fixed == NULL) {
        return STATUS_NO_MEMORY;
    }
    return tables->fixed_pages < pages ? init_cache(tables, pages, frames) : STATUS_OK;
}

void own_tables_map_flush_page(struct own_tables *tables, uint64_t physical)
{
    tables->flush_directory[ABI_FLUSH_PAGE / LARGE_PAGE_BYTES % ENTRIES] =
        physical | ENTRY_PRESENT | ENTRY_USER | ENTRY_NO_EXECUTE | ENTRY_LARGE | ENTRY_ACCESSED;
    tables->pointers[ABI_FLUSH_PAGE >> 30] = entry_for(tables->flush_directory);
}

static uint64_t *pointer_for(const struct own_tables *tables, uint64_t address)
{
    return address < ABI_FAR_BASE ? &tables->pointers[address >> 30]
                                  : &tables->far_pointers[(address - ABI_FAR_BASE) >> 30];
}

static uint64_t *entry_below(uint64_t entry, uint64_t number)
{
    return (uint64_t *)memory_direct(entry & ENTRY_ADDRESS) + number % ENTRIES;
}

volatile uint64_t *own_tables_find(const struct own_tables *tables, uint32_t page)
{
    const uint64_t address = abi_address_of(page * PAGE_BYTES);
    uint64_t *entry = pointer_for(tables, address);
    for (unsigned shift = 21; shift >= 12; shift -= 9) {
        if (*entry == 0) {
            return NULL;
        }
        entry = entry_below(*entry, address >> shift);
    }
    return entry;
}

volatile uint64_t *own_tables_make(struct own_tables *tables, uint32_t page, struct stale *stale)
{
    if (tables->cached_count + 2 > tables->cached_max && own_tables_find(tables, page) == NULL) {
        while (tables->cached_count > 0) {
            *tables->parents[--tables->cached_count] = 0;
        }
        stale_add_all(stale);
    }
    const uint64_t address = abi_address_of(page * PAGE_BYTES);
    uint64_t *entry = pointer_for(tables, address);
    for (unsigned shift = 21; shift >= 12; shift -= 9) {
        if (*entry == 0) {
            uint64_t *table = tables->cached + (size_t)tables->cached_count * ENTRIES;
            memset(table, 0, PAGE_BYTES);
            tables->parents[tables->cached_count++] = entry;
            *entry = entry_for(table);
        }
        entry = entry_below(*entry, address >> shift);
    }
    return entry;
}
