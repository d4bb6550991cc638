/* The four-level page tables of an address space. They are in the world's memory, where the kernel
 * reads them (ABI_CALL_SPACE).
 *
 * An entry is HELD while it references a frame. It is also PRESENT, unless under PROT_NONE.
 * A LOCKED entry has a lock on its frame (frame_locks.h), and keeps the tables above it locked.
 *
 * Other cores walk the tables, and use the pages, while the Linux layer runs. So the functions here
 * recall the space's threads (lending.h) before they free, move or share a page or a table. A mere
 * change of rights needs no recall: tables_forget returns when no core has the old ones. */
#ifndef OBJECTS_LINUX_MEMORY_TABLES_H
#define OBJECTS_LINUX_MEMORY_TABLES_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/memory/frames.h"

#define PROGRAMS_END (1ull << 47)
#define TABLE_ENTRIES 512u
#define TABLE_COVERS (TABLE_ENTRIES * PAGE_BYTES) /* bytes that a leaf table maps */

struct probe;

struct tables {
    uint64_t root;        /* frame of the top-level table; 0: not allocated */
    uint64_t held, count; /* numbers of held pages and of tables */
};

/* Entry bits (include/abi/abi.h). The kernel ignores HELD and LOCKED. */
#define ENTRY_PRESENT (1ull << 0)
#define ENTRY_WRITABLE (1ull << 1)
#define ENTRY_HELD (1ull << 9)
#define ENTRY_LOCKED (1ull << 10)
#define ENTRY_NO_EXECUTE (1ull << 63)

/* Writes an entry at once, and after the content of its frame. */
static inline void tables_store(uint64_t *entry, uint64_t value)
{
    __atomic_store_n(entry, value, __ATOMIC_RELEASE);
}

/* Allocates the root. False: out of memory. */
bool tables_begin(struct tables *tables);
/* Frees all tables. No page may still be held. */
void tables_end(struct tables *tables);
/* Allows mappings at the addresses of the world's own memory (include/abi/overlap.h). */
void tables_mark_overlap(struct tables *tables);
bool tables_overlap(const struct tables *tables);

/* Makes these the active tables, like loading CR3; NULL: none. */
void tables_use(const struct tables *tables);

/* Return the leaf entry for `at`. Entries are consecutive up to the next multiple of TABLE_COVERS.
 * NULL: a table is missing; from tables_make_entry: out of memory. */
uint64_t *tables_entry(const struct tables *tables, uint64_t at);
uint64_t *tables_make_entry(struct tables *tables, uint64_t at);
/* The value of that entry. It is not PRESENT if a table on the way is missing or not resident. */
uint64_t tables_find_resident(const struct tables *tables, uint64_t at, struct probe *probe);
/* Advances *at to the first held page in [*at, end), and returns its entry. NULL: none. */
uint64_t *tables_next(const struct tables *tables, uint64_t *at, uint64_t end);

/* Skips up to *count leaf tables in [at, end), reducing *count. Returns the address reached. */
uint64_t tables_span(const struct tables *tables, uint64_t at, uint64_t end, uint64_t *count);

uint64_t tables_frame(uint64_t entry);
/* Builds an entry from PROT_... bits. Without `own` it is read-only, for copy on write. */
uint64_t tables_entry_for(uint64_t frame, unsigned rights, bool own);

/* Locks or unlocks the held pages of the range. Locking can fail as frame_lock does. A lock follows
 * its page through the functions below, but a copy has none. */
void tables_set_locks(const struct tables *tables, uint64_t first, uint64_t end, bool is_locked);
/* Gives the held `entry`, which is for `at`, a `value` from tables_entry_for. */
void tables_replace(const struct tables *tables, uint64_t at, uint64_t *entry, uint64_t value);

/* Visits the pages from *at on, and their tables, which are pinned. False: the visitor has stopped,
 * and *at is where to continue. */
bool tables_visit(const struct tables *tables, uint64_t *at, frame_visitor *visit);

/* Invalidates the range, like a TLB flush. Call after changing PRESENT entries. */
void tables_forget(const struct tables *tables, uint64_t first, uint64_t end);
void tables_drop(struct tables *tables, uint64_t first, uint64_t end);
/* As tables_drop, but only widens [*lowest, *highest); the caller calls tables_forget. */
void tables_drop_quietly(struct tables *tables, uint64_t first, uint64_t end, uint64_t *lowest,
                         uint64_t *highest);
void tables_protect(struct tables *tables, uint64_t first, uint64_t end, unsigned rights);
/* Moves entries to an empty range. False: out of memory, and no page has moved. */
bool tables_move(struct tables *tables, uint64_t from, uint64_t bytes, uint64_t to);
/* Copies entries for fork(2), copy-on-write unless `shared`. False: out of memory, part done. */
bool tables_copy(struct tables *from, struct tables *to, uint64_t first, uint64_t end, bool shared);
/* Frees the tables that lie entirely within the range, which must hold no page. */
void tables_trim(struct tables *tables, uint64_t first, uint64_t end);

#endif
