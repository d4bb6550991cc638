/* Memory system calls, grouped by source file. Each returns a result or -errno. */
#ifndef OBJECTS_LINUX_MEMORY_CALLS_H
#define OBJECTS_LINUX_MEMORY_CALLS_H

#include <stdint.h>

/* exec.c */
int64_t linux_execve(uint64_t path, uint64_t arguments, uint64_t environment);
int64_t linux_execveat(int from, uint64_t path, uint64_t arguments, uint64_t environment,
                       int flags);

/* mmap.c */
int64_t linux_mmap(uint64_t at, uint64_t bytes, unsigned protection, unsigned flags, int number,
                   uint64_t offset);
int64_t linux_munmap(uint64_t at, uint64_t bytes);
int64_t linux_mprotect(uint64_t at, uint64_t bytes, unsigned protection);
int64_t linux_mremap(uint64_t at, uint64_t bytes, uint64_t wanted, unsigned flags, uint64_t to);
int64_t linux_brk(uint64_t end);

/* madvise.c */
int64_t linux_msync(uint64_t at, uint64_t bytes, unsigned flags);
int64_t linux_madvise(uint64_t at, uint64_t bytes, int advice);
int64_t linux_mincore(uint64_t at, uint64_t bytes, uint64_t user_at);

/* mempolicy.c */
int64_t linux_set_mempolicy(uint32_t mode, uint64_t mask, uint64_t maxnode);
int64_t linux_mbind(uint64_t at, uint64_t bytes, uint32_t mode, uint64_t mask, uint64_t maxnode,
                    uint32_t flags);
int64_t linux_get_mempolicy(uint64_t to, uint64_t mask, uint64_t maxnode, uint64_t address,
                            uint64_t flags);

/* mlock.c */
int64_t linux_mlock(uint64_t at, uint64_t bytes);
int64_t linux_mlock2(uint64_t at, uint64_t bytes, unsigned flags);
int64_t linux_munlock(uint64_t at, uint64_t bytes);
int64_t linux_mlockall(unsigned flags);
int64_t linux_munlockall(void);

#endif
