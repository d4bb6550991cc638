/* Locked memory, as in mlock(2): the system calls and their limits.
 *
 * Each present page of a locked region is locked (tables.h), so all nodes keep it in RAM
 * (frame_locks.h). RLIMIT_MEMLOCK bounds the size of a process's locked regions. The leader's cache
 * bounds the locked frames of all processes. A page fault cannot fail, so it may exceed that bound;
 * the nodes report this. */
#ifndef OBJECTS_LINUX_MEMORY_MLOCK_H
#define OBJECTS_LINUX_MEMORY_MLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct region;
struct space;

/* How many bytes of the range are locked. O(regions in it). */
uint64_t mlock_bytes(const struct space *space, uint64_t at, uint64_t end);
/* The current process's RLIMIT_MEMLOCK; UINT64_MAX with CAP_IPC_LOCK. */
uint64_t mlock_limit(void);
bool mlock_is_permitted(void);
/* Whether both bounds let it map `bytes` (whole pages) like `what`. True if that is not locked. */
bool mlock_admits(const struct region *what, uint64_t bytes);
/* Faults in the locked pages of the range, and waits until they are resident. Yields. False: a
 * fault failed. */
bool mlock_populate(struct space *space, uint64_t at, uint64_t end);

/* For SHM_LOCK: whether the cache's bound allows all pages of the file. */
bool mlock_admits_file(struct inode *inode);
/* Locks or unlocks its pages, and those that it gets later. Yields; the caller holds the inode. */
void mlock_set_file(struct inode *inode, bool is_locked);

/* In each round of the scheduler: logs an event if a lock could not be recorded. */
void mlock_poll(void);

#endif
