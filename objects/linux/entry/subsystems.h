/* What the core of the Linux layer needs from the subsystems above it.
 *
 * syscalls/subsystems.c sets every member. Like hooks.h, it is a constant, not registered at run
 * time. Per-object operations are in struct file_operations and struct inode_operations. */
#ifndef OBJECTS_LINUX_ENTRY_SUBSYSTEMS_H
#define OBJECTS_LINUX_ENTRY_SUBSYSTEMS_H

#include <stdint.h>

struct process;

struct namespace_operations {
    /* Makes the content of a new namespace. Returns 0, -ENOSPC or -ENOMEM. */
    int64_t (*create)(void **content);
    void (*destroy)(void *content);
};

struct subsystems {
    struct namespace_operations ipc_namespace, net_namespace;

    /* Adds the terminal devices and /proc to the file tree. */
    void (*populate_tree)(void);
    /* The driver of a character device with the major number 5, or NULL. */
    const struct file_operations *(*tty_driver)(uint32_t device);
    /* For mount(2): the message queues of the caller's IPC namespace. */
    struct volume *(*mqueue_volume)(void);
    /* For mount(2): the root of a new file system. NULL: there is no memory. */
    struct inode *(*new_devpts)(void);
    struct inode *(*new_proc)(void);

    /* The leader of the session has exited. */
    void (*release_terminal)(int session);
    /* Applies the process's SEM_UNDO adjustments, at its exit and in unshare(2). */
    void (*undo_semaphores)(const struct process *process);

    /* Never NULL, for any number. */
    const char *(*syscall_name)(uint64_t number);
};

extern const struct subsystems subsystems;

#endif
