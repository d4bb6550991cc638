/* Where system calls let the layer above take part.
 *
 * That layer defines `syscall_hooks`, with every member set. It is a constant and not registered at
 * run time, because state that outlives a live update must hold no pointer to code. Each hook runs
 * in the task that makes the system call. */
#ifndef OBJECTS_LINUX_ENTRY_HOOKS_H
#define OBJECTS_LINUX_ENTRY_HOOKS_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct inode;
struct path_lookup;
struct process;
struct task;

struct syscall_hooks {
    /* clone(2) has made `child`, which has not run yet. */
    void (*clone)(struct task *child);
    /* True if the layer above implements this option of prctl(2); `result` is then the call's. */
    bool (*prctl)(int option, const uint64_t arguments[4], int64_t *result);
    /* True if connect(2) to this TCP port of a local address needs CAP_SYS_ADMIN. */
    bool (*is_admin_port)(unsigned port);
    /* An epoch was undone after a defect (entry_undos_seen), and the call `number` is next. True: the
     * process has been killed, and the call is not made. */
    bool (*undone)(uint64_t number);
    /* A lookup has reached a directory. Returns it, or the one of the same volume that replaces it
     * in this view (process_view). An executable's loader is sought in its future view. */
    struct inode *(*view)(const struct path_lookup *lookup, uint64_t view);

    /* The rest is called only in processes that have `is_builtin` set, and the last two also in
     * those with a `server_stage`. */

    /* close(2) is about to close a descriptor of `file`. */
    void (*close)(const struct file *file);
    /* The process asks for private, writable, anonymous memory. False: the call gets none. */
    bool (*may_map)(uint64_t bytes);
    /* Unmapping has freed `bytes`. */
    void (*unmapped)(uint64_t bytes);
    /* The process is about to be marked as ending. This one may run in any task, or in none. */
    void (*ending)(struct process *process);
    /* The task is about to end, and has released nothing yet. It may be held here, outside of a
     * system call. True: the end of its process was taken back, so it continues. */
    bool (*survives)(void);
};

extern const struct syscall_hooks syscall_hooks;

#endif
