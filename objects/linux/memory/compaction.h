/* Compaction: moves pages, so that scattered free frames become a run.
 *
 * Stacks and large blocks of the heap need consecutive frames. When enough are free but no run is,
 * a *window* of the first 4 GiB is emptied: a walk of all named files and all address spaces moves
 * each page that it finds there to a free frame elsewhere. Windows are tried in turn.
 *
 * Only a frame with one user moves. Page tables, the heap, locked pages, and pages of files without
 * a name stay. So the address of a page's frame is not valid across an allocation of more than a
 * page. Nothing is touched that is not resident, and lost pages are skipped. */
#ifndef OBJECTS_LINUX_MEMORY_COMPACTION_H
#define OBJECTS_LINUX_MEMORY_COMPACTION_H

#include <stdbool.h>
#include <stdint.h>

/* True: `count` consecutive frames are free now. No other thread runs meanwhile. What is not done
 * within COMPACT_CALL_COST continues in the background, and the result is false. */
bool compaction_make_run(uint64_t count);
/* From the scheduler. Returns when the next step is due; UINT64_MAX: never. */
uint64_t compaction_poll(uint64_t now_ns);

#endif
