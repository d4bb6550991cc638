/* Shadow page tables for a world's programs: a cache of the page tables that the world keeps in its
 * memory (ABI_CALL_SPACE in include/abi/abi.h).
 *
 * At a fault, kernel/user/programs.c validates the world's entry and installs it here for the MMU.
 * Nothing here is saved, replicated or undone: any entry may be dropped, and a fault restores it.
 * Each address space has two roots, which share all pages of programs and map the kernel above
 * them. Only the *open* one maps the world's own memory. In an overlapping space
 * (include/abi/overlap.h) the *closed* one has pages of the program there.
 *
 * Guarantees, whatever the world's tables contain:
 * - Entries map only this world's frames (RING).
 * - A mapping is writable only while the world may write to its page; write protection applies to
 *   all mappings of a page (NO-TEAR).
 * - A removed frame is unmapped everywhere before a space is next entered or looked up.
 * - One call takes at most one pass over the cached tables (BOUND).
 * No I/O, and no allocation after creation, so tests and fuzzers run it on Linux. Called by
 * kernel/memory/world_memory.c and kernel/user/programs.c; not callable from a trap. */
#ifndef EIDOLON_KERNEL_SPACE_H
#define EIDOLON_KERNEL_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"
#include "kernel/memory/frame_piece.h"
#include "kernel/memory/stale.h"

struct spaces;

struct spaces_config {
    void *(*reserve)(size_t bytes,
                     size_t alignment); /* zeroed memory, for ever; NULL: none is left */
    uint64_t (*physical)(const void *memory);
    /* Switch to the kernel's page tables, until spaces_enter. */
    void (*leave)(void);
    size_t spare_bytes;               /* for tables, beyond spaces_bytes_min */
    uint32_t frames;                  /* upper bound */
    const struct frame_piece *pieces; /* borrowed for ever */
    const uint64_t
        *kernel;         /* the root of the kernel's tables, with the world's own memory in them */
    const uint64_t *own; /* the table of its first 512 GiB */
    const uint64_t *own_first; /* the table of its first GiB */
    struct stale *stale;       /* pending TLB invalidations; borrowed for ever */
};

/* What spaces_create reserves without spare bytes. */
size_t spaces_bytes_min(uint32_t frames);
/* NO_MEMORY: `reserve` failed. */
MUST_CHECK enum status spaces_create(struct spaces **out, const struct spaces_config *config);

/* Whether a program may map `address`. Excluded are the ranges reserved for the kernel and the
 * world, and the last user page, where an instruction could end at a non-canonical address. */
bool space_is_free(uint64_t address);
/* Whether `address` is in the world's far window, which programs may not map either. */
bool spaces_is_far(const struct spaces *spaces, uint64_t address);

/* Make the space with `root` (an offset in the world's memory) current, creating it if needed.
 * Returns the physical address of its tables. */
uint64_t spaces_enter(struct spaces *spaces, uint64_t root);
/* The roots of the space that was entered last. They differ only in their first entry and the far
 * window, unless it overlaps. */
struct space_roots {
    bool overlaps;         /* no TLB entry of one root may be used with the other */
    uint64_t open, closed; /* physical addresses */
    uint64_t first_open, first_closed;
    volatile uint64_t *first_entry; /* of the open root */
};
struct space_roots spaces_roots(const struct spaces *spaces);
/* Record that the processor uses the kernel's tables. */
void spaces_left(struct spaces *spaces);

/* One last-level page table of a space: 512 pages. */
struct space_view {
    uint32_t space, table;
};

/* Find or create the view for `address`, which satisfies space_is_free. It is valid until the next
 * call into this module, other than space_shows and space_show. */
struct space_view space_look(struct spaces *spaces, uint64_t root, uint64_t address);
/* As space_look, for an address below ABI_OVERLAP_END. The space overlaps from now on. */
struct space_view space_look_overlapping(struct spaces *spaces, uint64_t root, uint64_t address);
/* Whether `address`, which is in the view, is mapped. */
bool space_shows(struct spaces *spaces, const struct space_view *view, uint64_t address);
/* Map `frame` at `address`. `write` requires that the world may write to it now, and
 * spaces_have_room. False: it would replace a mapping, and space_may_forget says no. */
bool space_show(struct spaces *spaces, const struct space_view *view, uint64_t address,
                uint32_t frame, bool write, bool execute);
/* Whether another writable mapping fits. If not, the epoch has to end first. */
bool spaces_have_room(const struct spaces *spaces);

/* Invalidate a range whose entries the world has changed. */
void space_forget(struct spaces *spaces, uint64_t root, uint64_t address, uint64_t bytes);
/* Write-protect all mappings of `frame`. O(writable mappings). */
void spaces_protect(struct spaces *spaces, uint32_t frame);
/* Reads and clears the dirty bits of the writable mappings of `frame`. One that has come or gone
 * since the last call counts as written. The caller flushes the TLB, and enters or pins a space
 * again before it runs. O(1), but the first call after that reads their writable entries. */
bool spaces_take_dirty(struct spaces *spaces, uint32_t frame);
/* Unmap `frame`, which may be reused at once. O(1) if it has one mapping. All other frames share
 * one pass over the tables, when a space is next entered or looked up. */
void spaces_remove(struct spaces *spaces, uint32_t frame);
/* Calls `used` for each entry whose accessed bit is set, and clears it. The caller flushes the TLB. */
void spaces_sweep(struct spaces *spaces, void (*used)(void *context, uint32_t frame),
                  void *context);
/* The frame that is cached for a program's `address`. False: none. */
bool space_find(struct spaces *spaces, uint64_t root, uint64_t address, uint32_t *frame);
/* Invalidate all spaces, as the world's tables may have changed. */
void spaces_drop(struct spaces *spaces);

/* --- Other cores (space_pins.c) ---
 *
 * A space is *pinned* while another core runs in it. It may gain rights then, but loses none. No
 * space may be pinned during spaces_protect, _take_dirty, _remove, _sweep and _drop. */

struct space_pin {
    unsigned core;
    /* Stops a set of cores and unpins their spaces. False: not now. */
    bool (*stop)(void *context, uint32_t cores);
    void *context;
    /* Results: */
    const uint64_t *closed; /* the root */
    bool is_stale;          /* the core has to flush its TLB, even if it was here last */
};

/* False: too many tables are pinned. */
bool spaces_pin(struct spaces *spaces, uint64_t root, struct space_pin *pin);
void spaces_unpin(struct spaces *spaces, uint64_t root, unsigned core);
/* Ask before space_forget; before space_look. They stop the cores in the way. False: not now. */
bool space_may_forget(struct spaces *spaces, uint64_t root);
bool space_may_look(struct spaces *spaces, uint64_t root);
/* Would space_look, or space_look_overlapping, leave all in place that core 0 may be using? */
bool space_look_only_adds(struct spaces *spaces, uint64_t root, bool overlaps);

/* All invariants, O(tables). For tests. `writable`: may the world write to that frame now? */
void spaces_check(const struct spaces *spaces, bool (*writable)(uint32_t frame));

#endif
