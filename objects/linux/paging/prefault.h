/* Lets a task wait alone for the pages that the Linux layer is about to touch for it.
 *
 * A system call does not park in the middle of its work for a page, so it stays as atomic as it
 * is without paging. Instead, its pages are probed before it begins. At a miss the task parks, and
 * then probes again from the start, because others may have changed anything. A long transfer does
 * the same between its pieces, where others may run anyway.
 *
 * Functions with a result return 0; -EIO: a page is lost; -EINTR: the task is to end, or a live
 * update has begun. */
#ifndef OBJECTS_LINUX_PAGING_PREFAULT_H
#define OBJECTS_LINUX_PAGING_PREFAULT_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct probe;
struct registers;

/* -- prefault_calls.c -- */

/* Before the current task's system call. */
int64_t prefault_call(uint64_t number, const struct registers *registers);

/* -- prefault.c -- */

/* Call before each further chunk of a transfer; covers READ_CHUNK_BYTES at most. `buffer` may be 0.
 * Holds the file until the system call ends. */
int64_t prefault_chunk(struct file *file, uint64_t position, uint64_t buffer, uint64_t bytes,
                       bool writes);

/* Advice: these fetch a range, in pieces of 1 MiB. The task waits for each but the last, or for
 * all if it `waits`. */
void prefault_fetch_file(struct file *file, uint64_t position, uint64_t bytes);
void prefault_fetch_memory(uint64_t at, uint64_t end, bool waits);

/* The following only probe, and never wait. */

/* Memory of the entered space, with what a page fault there would need. Returns the frame of the
 * last page if that is mapped and resident, else 0. */
uint64_t prefault_probe_memory(struct probe *probe, uint64_t at, uint64_t bytes);
/* The first piece of a read or write. Returns how many bytes of its buffer are worth probing. */
uint64_t prefault_probe_file(struct probe *probe, const struct file *file, uint64_t position,
                             uint64_t bytes, bool writes);
/* How many pages of the file begin within the first piece of a write. */
uint64_t prefault_written_pages(const struct file *file, uint64_t position, uint64_t bytes);

#endif
