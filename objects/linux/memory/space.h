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
/* From a task of `from`. Others run while a large space is copied, also its other threads. */
struct space *space_fork(struct space *from);
struct space *space_share(struct space *space);
void space_release(struct space *space);
/* From the last task of a process, before it releases its space: empties a large one that no other
 * process has, while others run. The release would do it in one turn. */
void space_drain(struct space *space);
/* For the OOM killer: empties a space whose tasks never return to user mode. A large one takes
 * several calls. */
void space_clear(struct space *space);
bool space_was_cleared(const struct space *space);

/* The functions below that take a range never wait. A call whose range a program chose gives them
 * one piece at a time, and lets others run in between (pause.h). Returns where the piece ends that
 * begins at `at`, which is below `end`. */
uint64_t space_chunk(const struct space *space, uint64_t at, uint64_t end);
/* As space_chunk, for a range whose pages were dropped. It ends with a region, or at `end`. */
uint64_t space_chunk_of_regions(const struct space *space, uint64_t at, uint64_t end);
/* space_forget_pages, piece by piece. */
void space_forget_in_chunks(struct space *space, uint64_t at, uint64_t end);
/* space_reach for each page, piece by piece. False: one failed, or the task is to end. */
bool space_populate(struct space *space, uint64_t at, uint64_t end, bool writes);

/* Switches to this address space; NULL: no change. */
void space_enter(struct space *space);
struct space *space_entered(void);
struct space *spaces_next(const struct space *previous);

/* As mmap(2): `at` is a hint (0: none) unless `fixed`. Takes one reference to the region's inode.
 * Returns the address, or -ENOMEM. */
int64_t space_map(struct space *space, uint64_t at, uint64_t bytes, bool fixed,
                  const struct region *what);
/* 0, or -ENOMEM: there would be too many regions. */
int64_t space_unmap(struct space *space, uint64_t at, uint64_t bytes);

/* For all regions from `at` on, up to a gap. 0; -ENOMEM: there is one, or there would be too many
 * regions; -EACCES: a file's region refuses these rights. */
int64_t space_protect(struct space *space, uint64_t at, uint64_t bytes, unsigned rights);
/* What a region loses and gains. */
struct region_change {
    unsigned cleared, set; /* of its flags */
    bool sets_at_fork;
    enum at_fork at_fork;
};
/* As space_protect, but applies `change`, in chunks. */
int64_t space_change(struct space *space, uint64_t at, uint64_t end, struct region_change change);
/* The REGION_LOCKS of mappings to come (MCL_FUTURE). A fork does not inherit them. */
unsigned space_future_locks(const struct space *space);
void space_set_future_locks(struct space *space, unsigned flags);
/* Pages without a file read as zero again, others as the file. */
void space_forget_pages(struct space *space, uint64_t at, uint64_t bytes);
/* The pages of a stretch go to another one, which has the same kind of region. Others run between
 * the pieces of a large one. False: there is no memory for that, or one of them changed a region. */
bool space_move(struct space *space, uint64_t from, uint64_t bytes, uint64_t to);

/* Handles a page fault. False: access is denied, or the OOM killer chose this program (oom.h). */
bool space_fault(struct space *space, uint64_t address, bool writes, bool executes);

/* Faults the page in if needed. Returns whether it can now be read, or written. */
bool space_reach(struct space *space, uint64_t address, bool writes);
/* It is there, whether it was brought or not. */
bool space_holds(const struct space *space, uint64_t address);

/* The frame to which a debugger writes for this address. In a private mapping it is the space's own
 * copy, also if the mapping is read-only. 0: it must not, or there is no memory. */
uint64_t space_force_frame(struct space *space, uint64_t address);
/* The frame of the next page that is there, from *at on, which becomes its address. 0: there is none
 * before `end`. */
uint64_t space_next_frame(const struct space *space, uint64_t *at, uint64_t end);

/* Whether the region's file ends before the page of this address, or has no room for it. */
bool space_is_beyond(const struct region *region, uint64_t address);
/* It may have data at the addresses of the world's own memory from now on (include/abi_overlap.h).
 * Forks inherit that. On a node that does not allow it, none of its pages can be reached. */
void space_let_overlap(struct space *space);
bool spaces_overlap(void);
/* Whether the program may map this range. */
bool space_is_for_programs(const struct space *space, uint64_t at, uint64_t bytes);
/* Whether it may, and the range is unmapped. */
bool space_is_free(const struct space *space, uint64_t at, uint64_t bytes);
/* The region at `at`, or the next one. */
const struct region *space_region(const struct space *space, uint64_t at);
/* After the file has lost pages: shared mappings fault again; pages past its end are dropped. */
void spaces_forget_file(const struct inode *inode);
/* The virtual size. */
uint64_t space_bytes(const struct space *space);
uint64_t space_pages(const struct space *space);
const struct tables *space_tables(const struct space *space);
/* The frames in use, including those for page tables and regions. */
uint64_t space_frames(const struct space *space);

#endif
