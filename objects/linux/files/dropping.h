/* Frees the pages of large files in chunks, so that other threads run meanwhile. */
#ifndef OBJECTS_LINUX_FILES_DROPPING_H
#define OBJECTS_LINUX_FILES_DROPPING_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct pages;

/* For a caller that cannot yield: queues all pages for freeing, and empties `pages`. False, with no
 * change: there are only a few, or out of memory. */
bool dropping_defer(struct pages *pages);
/* In each scheduler round: frees one chunk that no task is working on, unless the node throttles
 * writers. Returns the next deadline. */
uint64_t dropping_poll(uint64_t now_ns);
bool dropping_is_due(void);
/* At the end of a system call or task: frees what the task deferred, so that its next call finds
 * the memory free. Yields. A live update leaves the rest to the scheduler. */
void dropping_finish(void);

/* Shrink the file to `bytes`, or punch out pages [first, end), leaving the last chunk to the
 * caller. Both yield, so the caller must hold `inode`. */
void dropping_shrink(struct inode *inode, uint64_t bytes);
void dropping_punch(struct inode *inode, uint64_t first, uint64_t end);

#endif
