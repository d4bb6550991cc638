/* The node's RAM is a cache of the world (include/abi/paging.h). This module knows that cache, and
 * parks a task that has missed a page.
 *
 * Touching a page that is not resident is always correct: the whole world waits for the read. So
 * everything here only spares the other tasks that wait, and no answer is a promise. On a kernel
 * without paging, every page is resident. */
#ifndef OBJECTS_LINUX_PAGING_PAGING_H
#define OBJECTS_LINUX_PAGING_PAGING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Announces paging support to the kernel. The fault handler must be set. */
void paging_start(void);
/* Withdraws that, before other code takes over. */
void paging_stop(void);
/* In each round of the scheduler. */
void paging_poll(uint64_t now_ns);

/* Pages that the node's RAM can hold; 0: its kernel does not page. */
uint64_t paging_cache_pages(void);
/* How many locked pages the node keeps in RAM. */
uint64_t paging_locked_pages_max(void);
/* These two ask the kernel. */
uint64_t paging_resident_pages(void);
bool paging_is_throttled(void);
/* Whether the node's RAM could hold all of the world's size. */
bool paging_world_fits(void);
/* The owner's bound for programs' memory; UINT64_MAX: none. */
uint64_t paging_program_pages_max(void);
/* Whether all of the world was resident at the last check. Then nothing is worth probing. */
bool paging_is_whole(void);
/* Whether the world has missed a page lately. Otherwise only file content is worth probing. */
bool paging_is_active(void);

/* Accumulates the results of probes. Initialize it to zeros. */
struct probe {
    uint64_t missing; /* an address in the world's own memory; 0: none */
    bool is_lost;     /* no node can read one of the pages */
};

/* Whether these bytes of the world's own memory, a page's worth at most, are resident. If not,
 * their read has begun. A hit costs no kernel call. */
bool paging_probe(struct probe *probe, const void *at, size_t bytes);
/* As paging_probe, for `frame`, which is mapped at `at` in the current address space. */
bool paging_probe_mapped(struct probe *probe, uint64_t at, uint64_t frame);

/* Collects consecutive frames for one kernel call. It begins as zeros. */
struct fetch {
    uint64_t first, bytes;
    bool reads; /* some frame was not resident */
};

/* Begins to read the frame, as far as the node has room. Frame 0 ends the collection. */
void paging_fetch(struct fetch *fetch, uint64_t frame);

/* The following park the current task; others may change anything meanwhile. Signals that do not
 * end the task have to wait. False: the task is to end, or a live update has begun. */

/* Waits for any read to complete. No other thread may have run since the miss. */
bool paging_wait(void);
/* Waits until the missing page is resident or lost. */
bool paging_wait_for(const struct probe *probe);
/* Call before writing `pages` of a file: waits while bulk writers are throttled. */
bool paging_admit_writes(uint64_t pages);

/* A write to the resident `frame` was reported as a miss. Allows it, except for a bulk writer. */
bool paging_spare_write(uint64_t frame);

#endif
