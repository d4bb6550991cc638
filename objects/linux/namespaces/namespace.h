/* Membership and lifetime of namespaces (namespaces(7)).
 *
 * A namespace is the inode behind its links in /proc/PID/ns; processes and open files hold
 * references to it. The first (initial) namespace of each kind is never freed, and its content is
 * in its subsystem's variables. */
#ifndef OBJECTS_LINUX_NAMESPACES_NAMESPACE_H
#define OBJECTS_LINUX_NAMESPACES_NAMESPACE_H

#include <linux/sched.h>
#include <stdint.h>

struct context;
struct inode;
struct process;

/* Only the initial user namespace exists. */
enum namespace_kind {
    NAMESPACE_MOUNT,
    NAMESPACE_UTS,
    NAMESPACE_IPC,
    NAMESPACE_CGROUP,
    NAMESPACE_PID,
    NAMESPACE_NETWORK,
    NAMESPACE_USER,
};

#define NAMESPACE_KINDS NAMESPACE_USER /* the kinds that a task can enter */
#define NAMESPACES_PRESENT \
    (CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP | CLONE_NEWPID | CLONE_NEWNET)

/* The namespace's content, such as a struct mount_namespace; for NAMESPACE_PID, the one for the
 * process's children. NULL: the initial namespace, or `process` is NULL. */
void *namespace_of(const struct process *process, enum namespace_kind kind);
void *namespace_current(enum namespace_kind kind);
/* By its name in /proc/PID/ns. NULL: it is the user namespace, or a PID namespace that has never
 * had a process. */
struct inode *namespace_inode(const struct process *process, const char *name);
/* Makes `inode`, which is never released, the file of the user namespace. */
void namespace_describe_user(struct inode *inode);

/* Whether the caller may create the namespaces in `flags`: 0 or -EPERM. Unsupported kinds are
 * refused as in a container, where service managers warn and continue. */
int64_t namespaces_check(uint64_t flags);
/* Creates them from the caller's, and moves `context` into them. With CLONE_NEWNS it must not share
 * its root. 0, or -EINVAL, -ENOSPC or -ENOMEM with no change. */
int64_t namespaces_create(const struct process *process, struct context *context, uint64_t flags);

int64_t linux_unshare(uint64_t flags);
int64_t linux_setns(int number, int flags);

struct table_use table_use_namespaces(void);

#endif
