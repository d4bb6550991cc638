/* The state behind kernel/memory/space.h.
 *
 * Invariants (spaces_check):
 *   1. A table is in the free list, or in the list of one space, whose tables are freed together.
 *   2. A present entry of a last-level table is in one of its `groups`, and `shown` of its frame
 *      names that entry, or is SHOWN_OFTEN or SHOWN_REMOVED.
 *   3. Each writable entry has a record in its frame's list. A record is ignored if its space was
 *      dropped (`life` differs), or its entry now maps another frame.
 *   4. Each TLB entry of the current space matches the tables, is listed in `stale`, or only lacks
 *      write permission.
 *   5. The three tables on the path to address 0 exist twice. A closed one has the entries of its
 *      open twin, except that it leads to the next closed one, and omits the world's own memory.
 *   6. Only in an overlapping space does a closed table have entries in that range, and the open
 *      root an entry for the window, which leads to the second closed table.
 *   7. At least TABLES_LEAST tables belong to no pinned space.
 *   8. Each writable entry is in one of its table's `writable_groups`. If it is dirty, its space
 *      `has_run`. */
#ifndef EIDOLON_KERNEL_SPACE_PRIVATE_H
#define EIDOLON_KERNEL_SPACE_PRIVATE_H

#include "include/abi/overlap.h"
#include "include/abi/paging.h"
#include "kernel/limits.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/space.h"

enum {
    ENTRIES = 512,
    NONE = 0,                  /* in lists: entry 0 is not used */
    LEVELS = 3,                /* tables above the last one */
    TABLES_FIXED = 2 * LEVELS, /* that each space begins with */
    GROUP_ENTRIES = ENTRIES / 32,
    SPACE_HINTS = 1021,
    WINDOW_ENTRY = ABI_OVERLAP_WINDOW >> 39 & (ENTRIES - 1),
    /* What one instruction can touch must fit beside the fixed ones: eight pages in eight places. */
    TABLES_LEAST = 8 * LEVELS + TABLES_FIXED,
};

static_assert(SPACE_TABLES_MIN >= TABLES_LEAST + 1, "each instruction comes to its end");

struct space {
    uint64_t root;                         /* in the world; meaningless if `first` is NONE */
    uint64_t used;                         /* LRU stamp of the last entry into it */
    uint32_t life;                         /* generation: grows when it is dropped */
    uint32_t first;                        /* its tables; NONE: there is no such space */
    uint32_t open[LEVELS], closed[LEVELS]; /* on the way to address 0, the root first */
    bool overlaps;
    bool has_run; /* since its dirty bits were collected */
    uint16_t table_count;
    uint16_t pins;     /* a bit for each other core that runs in it */
    uint16_t coherent; /* ... for each that has flushed its TLB since it last lost a right */
};

/* The reverse mapping of one writable entry. */
struct record {
    uint32_t life;
    uint16_t space;
    uint16_t table, number; /* of its entry */
    uint16_t next;
};

/* The writable entries of one frame. */
struct writers {
    uint16_t first;      /* record */
    bool has_written;    /* one of them, since spaces_take_dirty */
    bool has_old_record; /* one of them is gone */
};

/* What a last-level table maps. */
struct table_use {
    uint64_t address; /* of its first entry */
    uint32_t space;
    uint32_t groups; /* a bit for each GROUP_ENTRIES that may be present; 0 for all other tables */
    uint32_t writable_groups; /* likewise */
};

/* Values of `shown`. Any other value is the frame's only entry: table * ENTRIES + index. */
enum { SHOWN_NOWHERE, SHOWN_OFTEN, SHOWN_REMOVED };

struct spaces {
    struct spaces_config config;
    uint64_t (*tables)[ENTRIES];
    uint64_t tables_physical;
    uint32_t *next_table; /* of the same space, or of the free ones */
    uint32_t table_count, free_table, free_tables;
    struct record *records;
    struct writers *writers; /* by frame */
    bool any_has_run;
    uint32_t free_record, free_records;
    struct table_use *uses;
    uint32_t *shown;                     /* by frame */
    uint32_t removed_first, removed_end; /* all that are SHOWN_REMOVED are among these frames */
    uint64_t far_bytes;                  /* of the far window; 0: the world has none */
    uint64_t clock;
    uint32_t pinned_tables;                      /* of all pinned spaces */
    bool (*stop)(void *context, uint32_t cores); /* struct space_pin */
    void *stop_context;
    struct space *current; /* the processor uses its tables; NULL: the kernel's own */
    struct space spaces[SPACES_MAX];
    uint16_t hints[SPACE_HINTS]; /* by a root: where its space was found last */
};

static_assert(SPACE_TABLES_MAX <= UINT16_MAX && SPACE_RECORDS_MAX <= UINT16_MAX, "their numbers");

/* NULL: `root` has no space. */
struct space *spaces_look_up(struct spaces *spaces, uint64_t root);
/* It is made if need be, and maps no removed frame. */
struct space *spaces_obtain(struct spaces *spaces, uint64_t root);

/* A processor may write through its entries from now on. */
static inline void space_note_run(struct spaces *spaces, struct space *space)
{
    space->has_run = spaces->any_has_run = true;
}

/* -- space_writers.c -- */

void writers_init(struct spaces *spaces);
/* The entry at `number` of the view's table becomes writable. There must be room. */
void writers_add(struct spaces *spaces, const struct space_view *view, uint32_t number,
                 uint32_t frame);
/* This entry is about to be removed or replaced. */
void writers_note_loss(struct spaces *spaces, uint64_t entry);
/* The same for all entries of a table. */
void writers_drop_table(struct spaces *spaces, uint32_t table);

/* -- space.c -- */

void space_invalidate_other_cores(struct space *space);
/* The entry for `address` has lost a right. */
void space_note_stale(struct spaces *spaces, struct space *space, uint64_t address);

static inline uint64_t entry_for(const struct spaces *spaces, uint32_t table)
{
    return (spaces->tables_physical + table * PAGE_BYTES) | ENTRY_PRESENT | ENTRY_WRITABLE |
           ENTRY_USER | ENTRY_ACCESSED;
}

static inline uint64_t window_entry(const struct spaces *spaces, const struct space *space)
{
    return entry_for(spaces, space->closed[1]) | ENTRY_NO_EXECUTE;
}

#endif
