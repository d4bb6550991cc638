/* Mount system calls. Each returns a result or -errno. */
#ifndef OBJECTS_LINUX_MOUNTS_CALLS_H
#define OBJECTS_LINUX_MOUNTS_CALLS_H

#include <stdint.h>

/* mount_calls.c */
extern uint32_t mounts_changes; /* the initial namespace's change counter and wait channel */
int64_t linux_mount(uint64_t source, uint64_t target, uint64_t type, uint64_t flags,
                    uint64_t options);
int64_t linux_umount2(uint64_t target, int flags);
int64_t linux_pivot_root(uint64_t new_path, uint64_t old_path);
/* For the fuzzer: reduces the initial namespace to a private, writable root mount. */
void mounts_remove_all(void);
/* Mounts /proc, /sys, /dev and their submounts, if they are missing. */
void mounts_add_usual(void);

/* reports.c */
int64_t linux_statfs(uint64_t path, uint64_t to);
int64_t linux_fstatfs(int number, uint64_t to);

#endif
