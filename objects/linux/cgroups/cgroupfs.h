/* The file system cgroup2: a directory for each control group, with the files of interface.h. */
#ifndef OBJECTS_LINUX_CGROUPS_CGROUPFS_H
#define OBJECTS_LINUX_CGROUPS_CGROUPFS_H

#include "objects/linux/cgroups/cgroup.h"

struct text;

/* What a new mount shows: the root of the caller's cgroup namespace. NULL: there is no memory. */
struct inode *cgroupfs_root(void);
/* The group of a directory. NULL: `inode` is NULL or no cgroup, or the group was removed. */
struct cgroup *cgroupfs_group(const struct inode *inode);

extern const struct inode_operations cgroupfs_operations;
/* For the fuzzer: moves all processes to the root group and removes all others. */
void cgroupfs_reset(void);

/* Whether `who` may move a process between these groups: 0, -EACCES, or -EBUSY: `to` has enabled
 * the memory controller for its children. */
int64_t cgroupfs_may_move(const struct credentials *who, const struct cgroup *from,
                          const struct cgroup *to);
/* The group of a file descriptor, for CLONE_INTO_CGROUP. 0, -EBADF, or as cgroupfs_may_move. */
int64_t cgroupfs_find_for_child(int number, struct cgroup **group);

/* Appends its path from the root of the caller's cgroup namespace. */
void cgroupfs_add_path(struct text *text, const struct cgroup *group);
/* Appends the content of /proc/cgroups. */
void cgroupfs_add_summary(struct text *text);

#endif
