/* The page frame allocator, for files, page tables and programs. A frame is named by its address in
 * the world's memory, and has a reference count ("users"): its mappings and its file.
 *
 * The last frames of the first 4 GiB are root's reserve (process/shortage.h), used only when the
 * others do not serve. It is a fixed range, so that other users cannot fragment it. No function's
 * cost grows with the world beyond those 4 GiB.
 *
 * Programs' private pages may take every frame. All else leaves free, besides root's reserve:
 *
 *                                    without a promise (budget.h)   with one
 *   the disk: files with a name      1/16 (FRAMES_KEPT_SHARE)       programs' allowance, and 1/16
 *   heap, stacks, shared memory      1/16                           programs' allowance
 *
 * If less than the allowance is free already, after an upgrade or a resize, the disk is full until
 * files are removed. The second row then leaves only 1/16, so that programs continue. */
#ifndef OBJECTS_LINUX_MEMORY_FRAMES_H
#define OBJECTS_LINUX_MEMORY_FRAMES_H

#include <stdbool.h>
#include <stdint.h>

#define PAGE_BYTES 4096ull
#define PAGE_UP(bytes) (((uint64_t)(bytes) + PAGE_BYTES - 1) & ~(PAGE_BYTES - 1))

/* Manages the zeroed memory [base, end). A thousandth of it holds the reference counts. */
void frames_init(uint64_t base, uint64_t end);
/* Extends the memory to `end`. False: the increase is too small to yield any frame. */
bool frames_grow(uint64_t end);

/* Allocates contiguous zeroed frames, with one reference each, by the second row above. 0: no room.
 * May move other pages (compaction.h). */
uint64_t frames_take(uint64_t count);
/* As frames_take, for stacks and buffers of kernel calls. Most of those calls reject the far
 * window, the memory beyond ABI_NEAR_BYTES (include/abi/paging.h), so this avoids it. */
uint64_t frames_take_near(uint64_t count);
/* Allocates an unmovable frame. It comes from the top, so that it splits no run. */
uint64_t frames_take_pinned(void);
/* Allocates a frame for a file that has `file_pages`. If possible it follows `previous`, the frame
 * of the page before (0: none), so that the file is sequential on the nodes' disks. */
uint64_t frames_take_content(uint64_t previous, uint64_t file_pages);
/* Whether a promise leaves the disk no room. Its files then get only frames_take_reserved. */
bool frames_are_promised(void);
/* Allocates a frame of root's reserve for a file, if the caller may use that. */
uint64_t frames_take_reserved(void);
/* Allocates up to *count frames for a program, and updates *count. 0: none is left. */
uint64_t frames_take_some(uint64_t *count);
void frame_share(uint64_t frame);
bool frame_is_shared(uint64_t frame);
uint32_t frame_user_count(uint64_t frame);
/* The address of the reference count, to test whether it is in the node's RAM (paging_probe). */
const void *frame_count_address(uint64_t frame);
bool frame_is_reserved(uint64_t frame);
/* Drops one reference to each. */
void frames_release(uint64_t first, uint64_t count);
/* Likewise for one or more that frame_mark_locked has not marked. It does not enter frame_locks. */
void frames_release_unmarked(uint64_t first, uint64_t count);

/* For compaction: addresses in frames_compactable(), at multiples of 2 MiB from its start. */
struct frame_range {
    uint64_t first, end;
};

/* The first 4 GiB without root's reserve. */
struct frame_range frames_compactable(void);
uint64_t frames_free_in(struct frame_range range);
bool frames_have_run(struct frame_range range, uint64_t count);
/* Allocates the lowest free frame outside the range. 0: there is none. */
uint64_t frames_take_outside(struct frame_range range);
/* The length of the longest free run in frames_compactable(). */
uint64_t frames_longest_run(void);

/* Called for each frame of a file or a space, and for each table before it is read. It may replace
 * an unpinned frame with a copy. */
enum frame_visit { VISIT_CONTINUE, VISIT_SKIP, VISIT_STOP };
typedef enum frame_visit frame_visitor(uint64_t *frame, bool is_table, bool is_pinned);

/* Free frames are discarded in the background (sweep.h), one section of memory at a time. */
#define FRAMES_SECTION_BYTES (4ull << 20)
uint64_t frames_section_count(void);
/* Has the kernel drop the contents of the section's free frames, like MADV_DONTNEED, and adds their
 * number to *discarded. False: its reference counts are being paged in; call again later. */
bool frames_discard_section(uint64_t section, uint64_t *discarded);

uint64_t frames_free(void);
uint64_t frames_used(void);
/* How many more frames ordinary users' files on the disk can have. */
uint64_t frames_available(void);
/* How many the caller can have, with root's reserve: for the disk, or else for shared memory. */
uint64_t frames_available_to_caller(bool for_disk);
/* Whether ordinary users can have no more frames for the heap, or only a few. */
bool frames_are_exhausted(void);
/* Whether files can still grow by that share of all frames. O(1). */
bool frames_have_room_percent(unsigned percent);

#endif
