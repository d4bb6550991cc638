/* Locks of files: of a process (fcntl), and of an open file (flock, and fcntl's newer ones). */
#ifndef OBJECTS_LINUX_FILES_LOCKS_H
#define OBJECTS_LINUX_FILES_LOCKS_H

#include <stdint.h>

struct file;
struct inode;
struct text;

/* What `owner`, a process or an open file, has locked of the node is locked no more. */
void locks_drop(struct inode *inode, const void *owner);

/* A command of fcntl, with its struct flock at the program's address `at`. */
int64_t locks_control(struct file *file, int command, uint64_t at);

/* /proc/locks, as `fill_part` of procfs/proc.h. */
int64_t proc_fill_locks(struct text *text, const struct inode *inode, uint64_t *next);

struct table_use table_use_file_locks(void);

#endif
