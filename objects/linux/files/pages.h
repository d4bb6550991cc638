/* A file's content: a radix tree of page frames, 512 per table, as deep as the last page needs.
 *
 * Only compaction moves a frame, and not while it is mapped, so growth copies nothing and keeps
 * mappings valid. An unwritten page is a hole: it costs nothing and reads as zeros. Cloned pages
 * share a frame until one of them is written (ficlone.h). */
#ifndef OBJECTS_LINUX_FILES_PAGES_H
#define OBJECTS_LINUX_FILES_PAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/memory/frames.h"

#define PAGES_NONE UINT64_MAX

struct probe;

/* A zeroed struct is empty. */
struct pages {
    uint64_t root;  /* a table, or the only page; 0: there is nothing */
    uint64_t count; /* allocated pages */
    uint32_t levels;
    bool may_have_clones; /* it was the source or the target of a clone */
    bool has_stale_tail;  /* the bytes after the end of the file are still to be cleared */
    bool is_memory;       /* anonymous shared memory, which a full disk does not stop */
    uint8_t reserved;
};

/* The frame with this page; 0: it is a hole. */
uint64_t pages_find(const struct pages *pages, uint64_t number);
/* As pages_find, but also 0 if a table on the way is not resident (paging/paging.h). */
uint64_t pages_find_resident(const struct pages *pages, uint64_t number, struct probe *probe);
/* As pages_find, but a hole gets a page of zeros. 0: there is no memory. */
uint64_t pages_take(struct pages *pages, uint64_t number);
/* Makes page `to` share the frame of `from`, not a hole. False: out of memory, no page changed. */
bool pages_clone(struct pages *target, uint64_t to, struct pages *source, uint64_t from);
/* Whether another page, of any file, has this frame of `pages` too. False for frame 0. */
bool pages_is_cloned(const struct pages *pages, uint64_t frame);
/* How often this frame of `pages` is mapped, through any file. */
uint32_t pages_mapping_count(const struct pages *pages, uint64_t frame);
/* Gives a cloned page a copy of its frame, and returns that. 0: there is no memory. */
uint64_t pages_unshare(struct pages *pages, uint64_t number);
/* Punches a hole over pages [first, end). `end` may be PAGES_NONE. */
void pages_drop(struct pages *pages, uint64_t first, uint64_t end);
/* Drops one page that is neither a hole nor cloned. The tables above it stay. */
void pages_drop_one(struct pages *pages, uint64_t number);
/* The first allocated page >= `number`, or PAGES_NONE. */
uint64_t pages_next(const struct pages *pages, uint64_t number);
/* The number of the `count`th page from the end, where a table counts as a page too. 0: there are
 * no more than that, or all fit one table. */
uint64_t pages_tail(const struct pages *pages, uint64_t count);
/* Visits the pages from *number to before `end`, and their tables. False: the visitor has stopped,
 * and *number is where to continue. */
bool pages_visit(struct pages *pages, uint64_t *number, uint64_t end, frame_visitor *visit);
/* Frames used by all files, without and with their tables. A cloned frame counts once. */
uint64_t pages_of_all_files(void);
uint64_t pages_with_tables(void);

#endif
