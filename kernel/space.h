/* Address spaces of a world's programs: a cache of page tables that the world keeps in its memory
 * (ABI_CALL_SPACE in include/abi.h).
 *
 * kernel/programs.c reads the world's tables at a fault, checks what they say, and has it shown here,
 * where the processor sees it. So nothing here is saved, replicated or undone: each entry may be
 * dropped at any time and comes back by a fault. Each space has two roots, which share all
 * pages of programs and map the kernel above them. Only the open one maps the world's own memory.
 * In an overlapping space (include/abi_overlap.h) the closed one has pages of the program there.
 *
 * Promises, whatever the world's tables say:
 *   - An entry shows a frame of this world and nothing else (RING).
 *   - Only pages that the world may write to now can be written to at any place; when one is
 *     protected, it is at all places (NO-TEAR).
 *   - A frame that is taken away is shown nowhere when a space is next entered or looked at.
 *   - One call takes at most one pass over the cached tables (BOUND).
 * No I/O, and no memory but what is reserved at first, so tests and fuzzers run it on Linux. Called
 * by kernel/world_memory.c and kernel/programs.c; not callable from a trap. */
#ifndef EIDOLON_KERNEL_SPACE_H
#define EIDOLON_KERNEL_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"
#include "kernel/frame_piece.h"
#include "kernel/stale.h"

struct spaces;

struct spaces_config {
    void *(*reserve)(size_t bytes,
                     size_t alignment); /* zeroed memory, for ever; NULL: none is left */
    uint64_t (*physical)(const void *memory);
    /* The processor uses the kernel's own tables from now on, until spaces_enter. */
    void (*leave)(void);
    size_t spare_bytes;               /* for tables, beyond spaces_bytes_min */
    uint32_t frames;                  /* at most so many */
    const struct frame_piece *pieces; /* borrowed for ever */
    const uint64_t
        *kernel;         /* the root of the kernel's tables, with the world's own memory in them */
    const uint64_t *own; /* the table of its first 512 GiB */
    const uint64_t *own_first; /* the table of its first GiB */
    struct stale *stale;       /* what the processor may still believe; borrowed for ever */
};

/* What spaces_create reserves without spare bytes. */
size_t spaces_bytes_min(uint32_t frames);
/* NO_MEMORY: there is not that much. */
MUST_CHECK enum status spaces_create(struct spaces **out, const struct spaces_config *config);

/* May a program's pages stand there? Not where the kernel or the world's own memory is or may ever
 * be, nor in the last page before, behind which an instruction would end at no address. */
bool space_is_free(uint64_t address);
/* Nor may they in the far window, if the world has one. Is `address` there? */
bool spaces_is_far(const struct spaces *spaces, uint64_t address);

/* The physical address of the tables for the space whose root is `root`, a place in the world; they
 * are made if they are not there. From now on the processor uses them. */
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
/* It uses the kernel's own tables. */
void spaces_left(struct spaces *spaces);

/* The part of a space that 512 pages around an address are in. */
struct space_view {
    uint32_t space, table;
};

/* That of `address`, which is free; made if it is not there. Valid until the next call of a function
 * here but space_shows and space_show. */
struct space_view space_look(struct spaces *spaces, uint64_t root, uint64_t address);
/* Likewise for an address below ABI_OVERLAP_END. The space overlaps from now on. */
struct space_view space_look_overlapping(struct spaces *spaces, uint64_t root, uint64_t address);
/* Does something stand at `address`, which is in the view? */
bool space_shows(struct spaces *spaces, const struct space_view *view, uint64_t address);
/* `frame` stands there from now on. `write` only if the world may write to it
 * now, and if spaces_have_room. */
void space_show(struct spaces *spaces, const struct space_view *view, uint64_t address,
                uint32_t frame, bool write, bool execute);
/* Can one more place be written to? If not, the epoch has to end first. */
bool spaces_have_room(const struct spaces *spaces);

/* The world's entries for these addresses have changed. */
void space_forget(struct spaces *spaces, uint64_t root, uint64_t address, uint64_t bytes);
/* Nobody may write to `frame` any more, at any place. O(places where it could be written to). */
void spaces_protect(struct spaces *spaces, uint32_t frame);
/* `frame` is taken away, and may be reused at once. O(1) if it was shown at one place. All others
 * share one pass over the tables, when a space is next entered or looked at. */
void spaces_remove(struct spaces *spaces, uint32_t frame);
/* Calls `used` for each entry whose accessed bit is set, and clears it. The caller flushes the TLB. */
void spaces_sweep(struct spaces *spaces, void (*used)(void *context, uint32_t frame),
                  void *context);
/* The frame that is cached for a program's `address`. False: none. */
bool space_find(struct spaces *spaces, uint64_t root, uint64_t address, uint32_t *frame);
/* The world's tables may be others: all is looked up anew. */
void spaces_drop(struct spaces *spaces);

/* All invariants, O(tables). For tests. `writable`: may the world write to that frame now? */
void spaces_check(const struct spaces *spaces, bool (*writable)(uint32_t frame));

#endif
