/* The page tables that map a world's own memory, in both windows (include/abi/paging.h).
 *
 * The first pages have *fixed* tables: as many pages as the node has frames, and at least those in
 * the first GiB of addresses. So a world that fits in RAM has no others. The tables of all other
 * pages are a cache, which is emptied when it is full. The entries that address spaces copy
 * (kernel/memory/space.h) never change after boot. Called by kernel/memory/world_memory.c. */
#ifndef EIDOLON_KERNEL_OWN_TABLES_H
#define EIDOLON_KERNEL_OWN_TABLES_H

#include <stdint.h>

#include "include/status.h"
#include "kernel/memory/stale.h"

struct own_tables {
    volatile uint64_t *fixed; /* the entries of the pages below `fixed_pages` */
    uint32_t fixed_pages;
    uint32_t cached_count, cached_max;
    uint64_t *pointers, *directories; /* of the near window */
    uint64_t *far_pointers;           /* NULL: the world has no far pages */
    uint64_t *flush_directory;
    uint64_t *cached;
    uint64_t **parents; /* the entry that leads to each cached table */
};

/* Reserves tables for a world of `pages` pages on at most `frames` frames, and links them into the
 * kernel's root table. */
MUST_CHECK enum status own_tables_init(struct own_tables *tables, uint32_t pages, uint32_t frames);
/* Maps ABI_FLUSH_PAGE to the large page at `physical`. Before any address space exists. */
void own_tables_map_flush_page(struct own_tables *tables, uint64_t physical);

/* The entry of `page`. NULL: its table is not cached. */
volatile uint64_t *own_tables_find(const struct own_tables *tables, uint32_t page);
/* As own_tables_find, but creates the table. That may empty the cache, as recorded in `stale`. */
volatile uint64_t *own_tables_make(struct own_tables *tables, uint32_t page, struct stale *stale);

#endif
