/* The page tables of a space, in the world's memory, as the kernel reads them (ABI_CALL_SPACE), and
 * the frames that they lead to.
 *
 * A page is held from when it comes until it is dropped. It is of use only while its entry is
 * PRESENT, too: of a region without any right it is not. */
#ifndef OBJECTS_LINUX_MEMORY_TABLES_H
#define OBJECTS_LINUX_MEMORY_TABLES_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/memory/frames.h"

#define PROGRAMS_END (1ull << 47)
#define TABLE_ENTRIES 512u
#define TABLE_COVERS (TABLE_ENTRIES * PAGE_BYTES) /* a last one */

struct probe;

struct tables {
    uint64_t root;        /* a frame; 0: there is no memory for it */
    uint64_t held, count; /* pages, and tables */
};

/* Of an entry, as include/abi.h has them. HELD is the world's own. */
#define ENTRY_PRESENT (1ull << 0)
#define ENTRY_WRITABLE (1ull << 1)
#define ENTRY_HELD (1ull << 9)
#define ENTRY_NO_EXECUTE (1ull << 63)

/* False: there is no memory. */
bool tables_begin(struct tables *tables);
/* Nothing is held any more. */
void tables_end(struct tables *tables);
/* They may map the addresses of the world's own memory from now on (include/abi_overlap.h). */
void tables_mark_overlap(struct tables *tables);
bool tables_overlap(const struct tables *tables);

/* The kernel looks there from now on; NULL: nowhere. */
void tables_use(const struct tables *tables);

/* The entry of an address; those behind it follow, up to the next multiple of TABLE_COVERS. NULL:
 * there is none; from tables_make_entry: out of memory. */
uint64_t *tables_entry(const struct tables *tables, uint64_t at);
uint64_t *tables_make_entry(struct tables *tables, uint64_t at);
/* The value of that entry. It is not PRESENT if a table on the way is missing or not resident. */
uint64_t tables_find_resident(const struct tables *tables, uint64_t at, struct probe *probe);
/* The next page that is held, from *at on, which becomes its address. NULL: none before `end`. */
uint64_t *tables_next(const struct tables *tables, uint64_t *at, uint64_t end);

/* Where the stretch from `at` on ends that has *count last tables, at most at `end`. *count becomes
 * what is left of it. */
uint64_t tables_span(const struct tables *tables, uint64_t at, uint64_t end, uint64_t *count);

uint64_t tables_frame(uint64_t entry);
/* For a frame with these rights; it is writable only if it is `own`: no others see what is written. */
uint64_t tables_entry_for(uint64_t frame, unsigned rights, bool own);

/* Visits the pages from *at on, and their tables, which are pinned. False: the visitor has stopped,
 * and *at is where to continue. */
bool tables_visit(const struct tables *tables, uint64_t *at, frame_visitor *visit);

/* Entries of pages that were PRESENT have changed. */
void tables_forget(const struct tables *tables, uint64_t first, uint64_t end);
void tables_drop(struct tables *tables, uint64_t first, uint64_t end);
/* As tables_drop, but only widens [*lowest, *highest); the caller calls tables_forget. */
void tables_drop_quietly(struct tables *tables, uint64_t first, uint64_t end, uint64_t *lowest,
                         uint64_t *highest);
void tables_protect(struct tables *tables, uint64_t first, uint64_t end, unsigned rights);
/* To addresses that hold nothing. False: there is no memory, and nothing has changed. */
bool tables_move(struct tables *tables, uint64_t from, uint64_t bytes, uint64_t to);
/* Another space holds the same ones, and who writes first gets a copy, unless they are `shared`.
 * False: there is no memory; what was copied stays. */
bool tables_copy(struct tables *from, struct tables *to, uint64_t first, uint64_t end, bool shared);
/* Tables for these addresses only are given back: nothing is held there. */
void tables_trim(struct tables *tables, uint64_t first, uint64_t end);

#endif
