/* Address spaces, like Linux's mm_struct: regions, and page tables that the kernel reads
 * (ABI_CALL_SPACE). Both are in the world's memory.
 *
 * Pages are faulted in on demand: zeros, a file's own frames, or a copy on write. So all mappings
 * of a file share its frames, and fork copies no data. System calls use program_memory.h. */
#ifndef OBJECTS_LINUX_MEMORY_SPACE_H
#define OBJECTS_LINUX_MEMORY_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/regions.h"

struct space;

/* NULL: there is no memory. */
struct space *space_new(void);
/* Copies the caller's space for fork(2). Yields if it is large, even to its other threads. */
struct space *space_fork(struct space *from);
struct space *space_share(struct space *space);
void space_release(struct space *space);
/* Shrinks a large, unshared space, yielding between chunks, because space_release does not yield.
 * Call from the process's last task. */
void space_drain(struct space *space);
/* For the OOM killer: empties a space whose tasks never return to user mode. A large one takes
 * several calls. */
void space_clear(struct space *space);
bool space_was_cleared(const struct space *space);

/* Returns the end of the chunk of [at, end) that starts at `at`. Most functions below never yield,
 * so system calls pass them a user's range one chunk at a time (pause.h). */
uint64_t space_chunk(const struct space *space, uint64_t at, uint64_t end);
/* As space_chunk, for a range whose pages were dropped. It ends with a region, or at `end`. */
uint64_t space_chunk_of_regions(const struct space *space, uint64_t at, uint64_t end);
/* As space_forget_pages, but yields between chunks and frees empty page tables. */
void space_forget_in_chunks(struct space *space, uint64_t at, uint64_t end);
/* Calls space_reach for each page. Yields. False: a fault failed, or the task must exit. */
bool space_populate(struct space *space, uint64_t at, uint64_t end, bool writes);

/* Switches to this address space; NULL: no change. */
void space_enter(struct space *space);
struct space *space_entered(void);
struct space *spaces_next(const struct space *previous);

/* Mappings without an address go below `base` from now on. A fork inherits it. */
void space_set_mmap_base(struct space *space, uint64_t base);
/* Where a mapping without an address would go. 0: there is no room. */
uint64_t space_find_room(const struct space *space, uint64_t bytes);
/* As mmap(2), with the attributes of `what`; `at` is a hint (0: none) unless `fixed`. Adds its own
 * reference to the inode. Returns the address, or -ENOMEM. */
int64_t space_map(struct space *space, uint64_t at, uint64_t bytes, bool fixed,
                  const struct region *what);
/* As munmap(2). 0, or -ENOMEM: a region could not be split. */
int64_t space_unmap(struct space *space, uint64_t at, uint64_t bytes);

/* As mprotect(2); stops at the first error. -ENOMEM: a gap, or a split failed. -EACCES: the file
 * or space_may_map forbids `rights`. */
int64_t space_protect(struct space *space, uint64_t at, uint64_t bytes, unsigned rights);
/* A change to the attributes of regions. */
struct region_change {
    unsigned cleared, set; /* REGION_... flags */
    bool sets_at_fork;
    enum at_fork at_fork;
};
/* Applies `change` to the range. Yields. 0, or -ENOMEM as for space_protect. */
int64_t space_change(struct space *space, uint64_t at, uint64_t end, struct region_change change);
/* The REGION_LOCKS of mappings to come (MCL_FUTURE). A fork does not inherit them. */
unsigned space_future_locks(const struct space *space);
void space_set_future_locks(struct space *space, unsigned flags);
/* As MADV_DONTNEED: anonymous pages read as zero again, others as the file. */
void space_forget_pages(struct space *space, uint64_t at, uint64_t bytes);
/* For mremap(2): moves pages to a range that is mapped alike. Yields between chunks. False: out of
 * memory, or another thread changed the mappings. */
bool space_move(struct space *space, uint64_t from, uint64_t bytes, uint64_t to);

/* Handles a page fault. False: access is denied, or the OOM killer chose this program (oom.h). */
bool space_fault(struct space *space, uint64_t address, bool writes, bool executes);

/* Faults the page in if needed. Returns whether it can now be read, or written. */
bool space_reach(struct space *space, uint64_t address, bool writes);
/* Whether the page has a frame, even under PROT_NONE. Faults nothing in. */
bool space_holds(const struct space *space, uint64_t address);

/* Returns the frame for a debugger's write (FOLL_FORCE). A private mapping gets its own copy, even
 * if it is read-only. 0: access is denied, or out of memory. */
uint64_t space_force_frame(struct space *space, uint64_t address);
/* Advances *at to the first page in [*at, end) with a frame, and returns that frame. 0: none. */
uint64_t space_next_frame(const struct space *space, uint64_t *at, uint64_t end);

/* Whether the page is past the end of the region's file, or a hole on a full volume. */
bool space_is_beyond(const struct region *region, uint64_t address);
bool spaces_overlap(void);
/* Whether the range can be mapped with `rights`. With none, all of a program's addresses can. Data
 * at the addresses of the world's own memory makes the space and its children overlap it
 * (include/abi/overlap.h); on a node without that support, all their page faults then fail. */
bool space_may_map(const struct space *space, uint64_t at, uint64_t bytes, unsigned rights);
/* Whether the range can hold data without making the space overlap. */
bool space_is_for_programs(const struct space *space, uint64_t at, uint64_t bytes);
/* Whether it can, and the range is unmapped. */
bool space_is_free(const struct space *space, uint64_t at, uint64_t bytes);
/* The region at `at`, or the next one. */
const struct region *space_region(const struct space *space, uint64_t at);
/* After the file has lost pages: shared mappings fault again; pages past its end are dropped.
 * It scans all regions, unless the file is known to have none. True: there are locked ones, which
 * have lost only the pages past the end. */
bool spaces_forget_file(struct inode *inode);
/* The virtual size. */
uint64_t space_bytes(const struct space *space);
uint64_t space_pages(const struct space *space);
const struct tables *space_tables(const struct space *space);
/* The frames in use, including those for page tables and regions. */
uint64_t space_frames(const struct space *space);

#endif
