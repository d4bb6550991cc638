/* File locks: POSIX record locks, open file description locks and flock(2). */
#ifndef OBJECTS_LINUX_FILES_LOCKS_H
#define OBJECTS_LINUX_FILES_LOCKS_H

#include <stdint.h>

struct file;
struct inode;
struct text;

/* Releases the locks that `owner`, a process or an open file, has on the inode. */
void locks_drop(struct inode *inode, const void *owner);

/* A command of fcntl, with its struct flock at the program's address `at`. */
int64_t locks_control(struct file *file, int command, uint64_t at);

/* /proc/locks, as `fill_part` of procfs/proc.h. */
int64_t proc_fill_locks(struct text *text, const struct inode *inode, uint64_t *next);

struct table_use table_use_file_locks(void);

#endif
