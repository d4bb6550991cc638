/* What clone(2) and unshare(2) share or separate: namespaces, the file descriptor table
 * (CLONE_FILES), and root, working directory and umask (CLONE_FS).
 *
 * Most processes have no context: they are in the initial namespaces, and their threads share
 * everything in struct process. Others have a list: one context for the process, then one for each
 * thread that differs. A lone thread has none of its own.
 *
 * Given the caller's process, these functions answer for the calling thread. */
#ifndef OBJECTS_LINUX_NAMESPACES_CONTEXT_H
#define OBJECTS_LINUX_NAMESPACES_CONTEXT_H

#include "objects/linux/process/task.h"

#define CONTEXT_NAMESPACES 8 /* the kinds that Linux has */

struct shared_fdtable {
    struct fdtable table;
    uint64_t users; /* contexts */
    uint64_t reserved[2];
};

struct context {
    struct context *next;
    const struct task *task;                      /* NULL: it is the process's */
    struct inode *namespaces[CONTEXT_NAMESPACES]; /* held; NULL: the first of that kind */
    struct shared_fdtable *files;                 /* in place of the process's `fdtable` */
    uint64_t fs_number;      /* contexts with equal numbers share the next three */
    struct path *root, *cwd; /* in struct process, or below */
    uint32_t *umask;
    struct path own_root, own_cwd;
    uint32_t own_umask;
    uint64_t reserved[4];
};

/* NULL: it has none. */
struct context *context_of(const struct process *process);
const struct context *context_of_task(const struct task *task);

struct path *process_root(struct process *process);
uint32_t *process_umask(struct process *process);
/* Propagates the caller's new root, working directory or umask to those that share them. */
void context_note_fs_change(void);
/* Whether another process shares them with the caller; or, if `threads_count`, any other task. */
bool context_shares_fs(bool threads_count);
/* Each root and working directory that is `from` becomes `to`. */
void contexts_replace_path(struct path from, struct path to);

/* Whether another context uses the same file descriptor table. */
bool context_shares_files(const struct process *process);
/* On close: drops the file's record locks for the other processes that share the table. */
void context_note_close(const struct process *process, struct file *file);

/* Gives the caller a context that no other task uses, with its own copy of what CLONE_FS and
 * CLONE_FILES in `flags` name. NULL: there is no memory, and it shares what it did. */
struct context *context_unshare(uint64_t flags);
/* Prepares the context of a new task in `process`, by clone's `flags`; *made is NULL if it needs
 * none. For a thread, the caller then sets `task` or calls context_remove. 0 or -ENOMEM. */
int64_t context_clone(struct process *process, uint64_t flags, struct context **made);
void context_remove(struct process *process, struct context *context);
/* Takes a reference to `inode`, which may be NULL. */
void context_set_namespace(struct context *context, unsigned kind, struct inode *inode);

/* Call once the current task is off its process's list. */
void context_end_task(const struct task *task);
/* Call after the last task exits. Closes the files that no other process shares. */
void context_end_process(struct process *process);

#endif
