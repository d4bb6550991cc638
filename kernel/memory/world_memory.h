/* The frames and page tables behind the world's pages: the page functions of struct machine.
 *
 * A resident page has a frame of the pool (kernel/memory/frame_pool.h), and rights. The processor's tables
 * (kernel/memory/own_tables.h, kernel/memory/space.h) give no more than those rights, but may lack the page.
 * The kernel reaches frames through the direct map only, never through the world's addresses, so SMAP stays closed for ever. */
#ifndef EIDOLON_KERNEL_WORLD_MEMORY_H
#define EIDOLON_KERNEL_WORLD_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "include/status.h"
#include "kernel/memory/space.h"

/* Reserves the tables for a world of `bytes` bytes (whole pages, at most ABI_WORLD_BYTES_MAX). `key`
 * is random. Once. NO_MEMORY: the node has too little. */
MUST_CHECK enum status world_memory_init(uint64_t bytes, uint64_t key);
/* Divides the remaining RAM between frames and the page tables of programs. Once, before any page
 * is added and after all other reservations. Returns how many bytes the node lacks for the whole
 * world or FRAME_POOL_BYTES_MIN, whichever is less; it can run only if that is 0. */
MUST_CHECK uint64_t world_memory_init_pool(void);

/* The members of struct machine of these names; `context` is not used. */
uint32_t world_memory_pages_max(void);
uint32_t world_memory_frames_max(void);
void world_memory_pages_sweep(void *context,
                              void (*used)(void *user, uint32_t page, bool by_program), void *user);
uint8_t *world_memory_page_frame(void *context, uint32_t page);
enum status world_memory_page_add(void *context, uint32_t page) MUST_CHECK;
void world_memory_page_remove(void *context, uint32_t page);
void world_memory_page_protect(void *context, uint32_t page, enum page_rights rights);
bool world_memory_page_take_dirty(void *context, uint32_t page);
uint8_t *world_memory_frame_lend(void *context);
void world_memory_frame_return(void *context, uint8_t *frame);
void world_memory_pages_flush(void *context);

/* What the processor knows of programs' tables is void: the world's memory was changed by others
 * than itself. */
void world_memory_spaces_drop(void *context);

/* The world's own code had a page fault at `page`. True: the page is resident, and was only missing
 * from the cached tables; repeat the access. */
bool world_memory_refill(uint32_t page);
/* As world_memory_page_frame, for a read on behalf of ring 3: the next sweep reports the page. */
const uint8_t *world_memory_use(uint32_t page);
/* The number of a resident page's frame, and the reverse. */
uint32_t world_memory_frame_of(uint32_t page);
uint32_t world_memory_page_in(uint32_t frame);

/* May the world write to `page` now, without a fault? */
bool world_memory_writable(uint32_t page);
/* The address spaces of its programs. */
struct spaces *world_memory_spaces(void);

/* For code that cannot call the functions above (kernel/user/isolation.h). Valid for ever. */
struct world_memory_map {
    volatile uint64_t *entries; /* of the first pages */
    const uint64_t *directories; /* of the near window, in a row from address 0 */
    uint64_t near_bytes;
    const uint64_t *far; /* the root's entries for the far window, or zeros */
    bool has_flush_page; /* ABI_FLUSH_PAGE is mapped: the pool contains a large page */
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
