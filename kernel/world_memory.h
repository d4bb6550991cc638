/* The frames and page tables behind the world's pages: the page functions of struct machine.
 *
 * The frame of page n is the n-th of one contiguous pool, reserved at boot: the world's whole memory has its frames, so adding
 * a page cannot fail for want of one. A page is present (it has its frame) or absent; what ring 3 may do with a present page is in its table entry.
 * The kernel reaches frames through the direct map only, never through the world's addresses, so SMAP stays closed for ever. */
#ifndef EIDOLON_KERNEL_WORLD_MEMORY_H
#define EIDOLON_KERNEL_WORLD_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/status.h"
#include "kernel/space.h"

/* Reserve frames and tables for `bytes` bytes of world memory (a multiple of 4096, at most ABI_WORLD_BYTES_MAX) and hang them
 * into the kernel's root table. Once. NO_MEMORY: the node has not that much. */
MUST_CHECK enum status world_memory_init(uint64_t bytes);
/* The same for the spaces of its programs. Once, before any page is added and when all others have
 * reserved theirs: it takes what is left. NO_MEMORY: that is too little. */
MUST_CHECK enum status world_memory_init_spaces(void);

/* The members of struct machine of these names; `context` is not used. */
uint32_t world_memory_pages_max(void);
uint8_t *world_memory_page_frame(void *context, uint32_t page);
enum status world_memory_page_add(void *context, uint32_t page) MUST_CHECK;
void world_memory_page_remove(void *context, uint32_t page);
void world_memory_page_protect(void *context, uint32_t page, enum page_rights rights);
void world_memory_pages_flush(void *context);

/* What the processor knows of programs' tables is void: the world's memory was changed by others
 * than itself. */
void world_memory_spaces_drop(void *context);

/* May the world write to `page` now, without a fault? */
bool world_memory_writable(uint32_t page);
/* The address spaces of its programs. */
struct spaces *world_memory_spaces(void);

/* For code that cannot call the functions above (kernel/isolation.h). Valid for ever. */
struct world_memory_map {
    const uint8_t *frames;      /* of page 0; the others follow */
    volatile uint64_t *entries; /* likewise */
    bool has_flush_page;        /* ABI_FLUSH_PAGE is mapped: the world has 4 MiB or more */
};
struct world_memory_map world_memory_map(void);

/* The tables of the space whose root is `space`, which ring 3 enters next. 0: both roots map the
 * world's own memory and nothing else. */
struct space_roots world_memory_roots(uint64_t space);
/* Before each entry into ring 3, with one of those roots: the processor forgets the rights that were
 * taken away, or with `all` every translation. Only ring 3 uses the world's addresses, so until then
 * nothing old can be used, and what the kernel does between a freeze and the world's next
 * instruction keeps its own translations. */
void world_memory_settle(uint64_t root, bool all);

#endif
