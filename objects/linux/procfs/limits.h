/* Bounds of the work that one system call does in /proc, each with its reason. */
#ifndef OBJECTS_LINUX_PROCFS_LIMITS_H
#define OBJECTS_LINUX_PROCFS_LIMITS_H

/* Long files are made in parts, as they are read. */
#define PROC_PART_LINES 64
#define PROC_PART_PAGES 65536 /* pages counted per part of smaps */
#define PROC_PARTS_A_READ 8   /* more are needed only after a seek far ahead */

#define PROC_STATUS_PAGES 262144   /* file pages that status and statm check: 1 GiB */
#define PROC_MEMINFO_REGIONS 65536 /* regions scanned; the rest count as committed */

#define PROC_RELISTED_MAX 64       /* up to this size, a lookup refreshes the whole directory */
#define PROC_ADDED_MAX 32          /* processes added singly, before a listing drops ended ones */
#define PROC_DESCRIPTORS_MAX 65536 /* listed in fd/ without yielding; a lookup finds all */

/* A path may lead through thousands of directories, and each is brought up to date on the way. Once
 * a call has done so much, it sees the others as they were last listed. Finding an entry counts 1.
 * That leaves room for the longest useful path: all tasks are new in /proc, and again in task/. */
#define PROC_LISTED_MAX 81920
#define PROC_COST_OF_LISTING 16
#define PROC_COST_OF_NEW_INODE 8
/* Inodes of exited processes removed per call. The rest are hidden until later calls. */
#define PROC_REMOVED_MAX 16384
#define PROC_COST_OF_CHECK 8 /* whether an entry is still needed */

#endif
