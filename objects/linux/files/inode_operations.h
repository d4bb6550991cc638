/* Operations of inodes in procfs and cgroupfs.
 *
 * An inode does not point to them, because state that outlives a live update must hold no pointer
 * to code. syscalls/subsystems.c, which knows all file systems, defines inode_operations_of. */
#ifndef OBJECTS_LINUX_FILES_INODE_OPERATIONS_H
#define OBJECTS_LINUX_FILES_INODE_OPERATIONS_H

#include <stddef.h>
#include <stdint.h>

struct file_operations;
struct inode;
struct path_lookup;
struct path;

/* A NULL member selects the behaviour of an ordinary inode. */
struct inode_operations {
    /* Brings the entries of a directory up to date. Nobody else adds any. */
    void (*list)(struct inode *dir);
    /* Required with `list`: refreshes at least the entry `name`. */
    void (*lookup)(struct inode *dir, const char *name);
    /* The operations of an opened file, unless the inode has a `device`. */
    const struct file_operations *kind;
    /* The text of a symbolic link. Returns its bytes, or a negative error number. */
    int64_t (*read_link)(const struct inode *link, char *text, size_t bytes_max);
    /* Where a magic link leads. Returns 0, or a negative error number. */
    int64_t (*follow)(const struct inode *link, struct path *target);
    /* The process that the inode represents in pidfd_send_signal(2); 0: none. */
    int (*process_id)(const struct inode *inode);
    /* These replace mkdir(2) and rmdir(2) in this directory. 0, or a negative error number. */
    int64_t (*mkdir)(const struct path_lookup *place, uint32_t mode);
    int64_t (*rmdir)(const struct path_lookup *place);
};

/* Never NULL. */
const struct inode_operations *inode_operations_of(const struct inode *inode);

#endif
