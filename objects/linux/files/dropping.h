/* Gives back the pages of large files in pieces, so that other threads run meanwhile. */
#ifndef OBJECTS_LINUX_FILES_DROPPING_H
#define OBJECTS_LINUX_FILES_DROPPING_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct pages;

/* For a caller that cannot pause: takes all of `pages`, which is empty afterwards. False: they are
 * few, or there is no memory to note them; they stay as they are. */
bool dropping_defer(struct pages *pages);
/* In each round of the scheduler: gives back one piece of what no task is at work on, unless the
 * node throttles writers. Returns when to call it again at the latest. */
uint64_t dropping_poll(uint64_t now_ns);
bool dropping_is_due(void);
/* From a task that may pause, at the end of a system call or of the task: gives back what it has
 * deferred, so that its next call finds the memory free. A live update leaves that to the scheduler. */
void dropping_finish(void);

/* Shrink the file to `bytes`, or punch out pages [first, end), leaving the last chunk to the
 * caller. Both yield, so the caller must hold `inode`. */
void dropping_shrink(struct inode *inode, uint64_t bytes);
void dropping_punch(struct inode *inode, uint64_t first, uint64_t end);

#endif
