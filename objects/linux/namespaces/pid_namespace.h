/* PID namespaces (pid_namespaces(7)): the numbers by which programs name tasks.
 *
 * 1. An *id* names a task, process group or session in the whole world, and all state holds ids.
 *    A *pid* is what a program sees. System calls translate where they take or give one.
 * 2. NULL stands for the first namespace, where pids are ids. Any other has a table of both, for
 *    its own tasks and for those of the namespaces below it.
 * 3. A pid stays in the table while its id is in use, and for PIDS_A_SWEEP further tasks at least.
 * 4. A queued signal holds a pid of its receiver's namespace.
 * 5. A process is a member from its creation until it is reaped. Process 1 is the last to go.
 *
 * The namespace in a task's context (context.h) is the one for its children. */
#ifndef OBJECTS_LINUX_NAMESPACES_PID_NAMESPACE_H
#define OBJECTS_LINUX_NAMESPACES_PID_NAMESPACE_H

#include "objects/linux/process/task.h"

#define ID_OF_NOBODY INT32_MAX

struct text;

/* --- Translation. Zero and negative numbers stay as they are. --- */

/* 0: it is not visible there. O(log tasks). */
int pid_in(const struct pid_namespace *pids, int id);
/* As pid_in, for the caller's namespace. */
int pid_of(int id);
/* What the caller means by `pid`, or ID_OF_NOBODY. O(tasks) outside the first namespace. */
int pid_to_id(int pid);
/* The task that the caller means; 0 is the caller. NULL: there is none. */
struct task *pid_to_task(int pid);
/* Appends a tab and the pid for each namespace from `outer` down to `inner`, as NSpid has them. */
void pids_describe(struct text *text, const struct pid_namespace *outer,
                   const struct pid_namespace *inner, int id);

/* As pid_in, for the namespace of `viewer`. It costs no call in the first namespace. */
static inline int pid_seen_by(const struct process *viewer, int id)
{
    return viewer->pid_namespace == NULL ? id : pid_in(viewer->pid_namespace, id);
}

/* --- Namespaces --- */

/* Creates a child of the caller's namespace in `inode`. 0; -EINVAL: the caller has already chosen
 * another namespace for its children; -ENOSPC: nested too deeply; or -ENOMEM. */
int64_t pid_namespace_new(struct inode *inode);
void pid_namespace_free(struct pid_namespace *pids);
/* The one that the caller is a member of. */
struct pid_namespace *pid_namespace_current(void);
/* Whether `inner` is `outer` or below it. */
bool pid_namespace_contains(const struct pid_namespace *outer, const struct pid_namespace *inner);
/* Whether the caller is outside the first namespace and lacks CAP_SYS_ADMIN, as in a container.
 * User 0 then has no special access to the world's own services. */
bool pid_namespace_confines_caller(void);

/* These four are not for the first namespace. */
struct inode *pid_namespace_inode(const struct pid_namespace *pids);
struct pid_namespace *pid_namespace_parent(const struct pid_namespace *pids);
/* The pid that was given last; 0: it has never had a process. */
int pid_namespace_last_pid(const struct pid_namespace *pids);
/* Its process 1, which may have ended. NULL: there is none yet, or it was reaped. */
struct process *pid_namespace_init(const struct pid_namespace *pids);

/* --- Members --- */

/* Makes room for one more task. 0 or -ENOMEM, which it also returns once process 1 has ended. */
int64_t pid_namespace_reserve(struct pid_namespace *pids);
/* Gives a new task its pids. No other task may have run since pid_namespace_reserve. */
void pid_namespace_add(struct pid_namespace *pids, const struct task *task);
/* The id is about to be used again. */
void pid_namespaces_forget(int id);
/* Whether it is process 1 of a namespace other than the first. */
bool pid_namespace_is_init(const struct process *process);
/* Process 1 has ended: kills all other members. True: some have yet to be reaped. */
bool pid_namespace_kill_members(const struct pid_namespace *pids);
/* A member was reaped, which may free the namespace. Returns the process 1 whose
 * `awaits_members` this has cleared, or NULL. */
struct process *pid_namespace_leave(struct pid_namespace *pids);

#endif
