#include "objects/linux/namespaces/namespace.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/nsfs.h>
#include <linux/sched.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/limits.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/namespaces/uname.h"
#include "objects/linux/process/calls.h"

#define ABSENT CLONE_NEWTIME
#define NUMBERS_FIRST 4026532000u /* of inodes, behind those of the first namespaces */

static const struct {
    const char *name;
    uint32_t flag, first_number;
} kinds[] = {[NAMESPACE_MOUNT] = {"mnt", CLONE_NEWNS, 4026531841},
             [NAMESPACE_UTS] = {"uts", CLONE_NEWUTS, 4026531838},
             [NAMESPACE_IPC] = {"ipc", CLONE_NEWIPC, 4026531839},
             [NAMESPACE_CGROUP] = {"cgroup", CLONE_NEWCGROUP, 4026531835},
             [NAMESPACE_PID] = {"pid", CLONE_NEWPID, 4026531836},
             [NAMESPACE_NETWORK] = {"net", CLONE_NEWNET, 4026531840},
             [NAMESPACE_USER] = {"user", CLONE_NEWUSER, 4026531837}};

STATE_VARIABLE(struct inode[CONTEXT_NAMESPACES], first_namespaces);
STATE_VARIABLE(uint32_t, namespace_count);
STATE_VARIABLE(uint64_t, namespaces_made);

/* --- One namespace ---------------------------------------------------------------------------- */

/* In a namespace's inode, `item` is the kind and `bound` the content. */
static int64_t fill(struct inode *inode, const struct process *process)
{
    switch (inode->item) {
    case NAMESPACE_MOUNT:
        inode->bound = calloc(1, sizeof(struct mount_namespace));
        if (inode->bound != NULL)
            return mounts_copy_namespace(namespace_current(NAMESPACE_MOUNT), inode->bound);
        break;
    case NAMESPACE_PID:
        return pid_namespace_new(inode);
    case NAMESPACE_NETWORK:
        return subsystems.net_namespace.create(&inode->bound);
    case NAMESPACE_UTS:
        inode->bound = uts_namespace_new();
        break;
    case NAMESPACE_IPC:
        return subsystems.ipc_namespace.create(&inode->bound);
    default:
        inode->bound = cgroup_of(process);
        cgroup_hold(inode->bound);
    }
    return inode->bound == NULL ? -ENOMEM : 0;
}

static void end(struct inode *inode)
{
    STATE(namespace_count)--;
    if (inode->bound == NULL)
        return;
    if (inode->item == NAMESPACE_MOUNT && mount_root_of(inode->bound) != NULL)
        mounts_take_off(mount_root_of(inode->bound));
    if (inode->item == NAMESPACE_CGROUP)
        cgroup_release(inode->bound);
    else if (inode->item == NAMESPACE_PID)
        pid_namespace_free(inode->bound);
    else if (inode->item == NAMESPACE_NETWORK)
        subsystems.net_namespace.destroy(inode->bound);
    else if (inode->item == NAMESPACE_IPC)
        subsystems.ipc_namespace.destroy(inode->bound);
    else
        free(inode->bound);
}

static struct inode *first_inode(unsigned kind);

static struct inode *inode_of_pids(const struct pid_namespace *pids)
{
    return pids == NULL ? first_inode(NAMESPACE_PID) : pid_namespace_inode(pids);
}

static int64_t open_parent(const struct pid_namespace *pids)
{
    if (pids == NULL ||
        !pid_namespace_contains(pid_namespace_current(), pid_namespace_parent(pids)))
        return -EPERM;
    return inode_open(inode_of_pids(pid_namespace_parent(pids)), O_RDONLY | O_CLOEXEC);
}

static int64_t control(struct file *file, uint64_t request, uint64_t argument)
{
    (void)argument;
    if (request == NS_GET_NSTYPE)
        return kinds[file->inode->item].flag;
    if (request == NS_GET_PARENT && file->inode->item == NAMESPACE_PID)
        return open_parent(file->inode->bound);
    return request == NS_GET_USERNS || request == NS_GET_PARENT ? -EPERM : -ENOTTY;
}

KEPT(003)
static const struct file_operations namespace_kind = {
    .name = "[namespace]", .mode = S_IFREG | 0444, .ioctl = control, .evict = end};

static void describe(struct inode *inode, unsigned kind, uint64_t number)
{
    inode->mode = namespace_kind.mode;
    inode->uid = inode->gid = 0;
    inode->device = &namespace_kind;
    inode->item = (int)kind;
    inode->ino = number;
}

void namespace_describe_user(struct inode *inode)
{
    describe(inode, NAMESPACE_USER, kinds[NAMESPACE_USER].first_number);
}

static struct inode *first_inode(unsigned kind)
{
    struct inode *first = &STATE(first_namespaces)[kind];
    if (first->open_count == 0) {
        describe(first, kind, kinds[kind].first_number);
        first->open_count = 1;
    }
    return first;
}

static struct inode *inode_for_children(const struct process *process, unsigned kind)
{
    const struct context *context = context_of(process);
    return context != NULL && context->namespaces[kind] != NULL ? context->namespaces[kind]
                                                                : first_inode(kind);
}

static struct inode *inode_of(const struct process *process, unsigned kind)
{
    return kind == NAMESPACE_PID ? inode_of_pids(process->pid_namespace)
                                 : inode_for_children(process, kind);
}

void *namespace_of(const struct process *process, enum namespace_kind kind)
{
    return process == NULL || process->context == NULL ? NULL
                                                       : inode_for_children(process, kind)->bound;
}

void *namespace_current(enum namespace_kind kind)
{
    return namespace_of(process_current(), kind);
}

struct inode *namespace_inode(const struct process *process, const char *name)
{
    if (strcmp(name, "pid_for_children") == 0) {
        const struct pid_namespace *pids = namespace_of(process, NAMESPACE_PID);
        return pids != NULL && pid_namespace_last_pid(pids) == 0 ? NULL : inode_of_pids(pids);
    }
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++) {
        if (strcmp(name, kinds[kind].name) == 0)
            return inode_of(process, kind);
    }
    return NULL;
}

/* --- Those of a process ----------------------------------------------------------------------- */

static bool may_change(void)
{
    return credentials_capable(credentials_current(), CAP_SYS_ADMIN);
}

int64_t namespaces_check(uint64_t flags)
{
    bool may = (flags & CLONE_NEWUSER) == 0 && may_change();
    return (flags & ABSENT) != 0 || ((flags & NAMESPACES_PRESENT) != 0 && !may) ? -EPERM : 0;
}

static int64_t create(unsigned kind, const struct process *process, struct inode **made)
{
    if (STATE(namespace_count) >= NAMESPACES_MAX)
        return -ENOSPC;
    struct inode *inode = inode_new(0);
    if (inode == NULL)
        return -ENOMEM;
    STATE(namespace_count)++;
    describe(inode, kind, NUMBERS_FIRST + STATE(namespaces_made)++);
    *made = inode;
    return fill(inode, process);
}

int64_t namespaces_create(const struct process *process, struct context *context, uint64_t flags)
{
    struct inode *made[NAMESPACE_KINDS] = {0};
    int64_t error = 0;
    for (unsigned kind = 0; error == 0 && kind < NAMESPACE_KINDS; kind++) {
        if ((flags & kinds[kind].flag) != 0)
            error = create(kind, process, &made[kind]);
    }
    if (error == 0 && made[NAMESPACE_MOUNT] != NULL) {
        const struct mount_namespace *from = namespace_current(NAMESPACE_MOUNT);
        const struct mount_namespace *to = made[NAMESPACE_MOUNT]->bound;
        path_set(context->root, mounts_find_copy(from, to, *context->root));
        path_set(context->cwd, mounts_find_copy(from, to, *context->cwd));
    }
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++) {
        if (error == 0 && made[kind] != NULL)
            context_set_namespace(context, kind, made[kind]);
        else
            inode_release(made[kind]);
    }
    return error;
}

/* --- Calls ------------------------------------------------------------------------------------ */

#define OF_CONTEXT (CLONE_FS | CLONE_FILES | NAMESPACES_PRESENT)
#define ONLY_ALONE (CLONE_VM | CLONE_SIGHAND | CLONE_THREAD)

/* The sessions of the world's own Python are threads that must stay together. */
int64_t linux_unshare(uint64_t flags)
{
    struct task *task = task_current();
    if ((flags & ~(uint64_t)(OF_CONTEXT | ABSENT | ONLY_ALONE | CLONE_NEWUSER | CLONE_SYSVSEM)) !=
            0 ||
        ((flags & ONLY_ALONE) != 0 && task->process->tasks > 1) ||
        ((flags & OF_CONTEXT) != 0 && task->process->is_builtin))
        return -EINVAL;
    int64_t error = namespaces_check(flags);
    if (error == 0 && (flags & OF_CONTEXT) != 0) {
        struct context *context =
            context_unshare((flags & CLONE_NEWNS) != 0 ? flags | CLONE_FS : flags);
        error = context == NULL ? -ENOMEM : namespaces_create(task->process, context, flags);
    }
    if (error == 0 && (flags & (CLONE_NEWIPC | CLONE_SYSVSEM)) != 0 && task->process->tasks == 1)
        subsystems.undo_semaphores(task->process);
    if (error == 0 && (flags & CLONE_NEWUSER) != 0) /* root among its own users, and nobody here */
        task->cred.effective = task->cred.permitted = 0;
    return error;
}

/* Enter the namespace `inode`, or if that is NULL, the namespaces of `other`. */
static int64_t enter(uint32_t flags, struct inode *inode, const struct process *other)
{
    bool changes_root = (flags & CLONE_NEWNS) != 0;
    if (!may_change() ||
        (changes_root && !credentials_capable(credentials_current(), CAP_SYS_CHROOT)))
        return -EPERM;
    if ((flags & CLONE_NEWUSER) != 0 || process_current()->is_builtin ||
        (changes_root && context_shares_fs(true)))
        return -EINVAL;
    if ((flags & CLONE_NEWPID) != 0 &&
        !pid_namespace_contains(pid_namespace_current(),
                                inode != NULL ? inode->bound : other->pid_namespace))
        return -EINVAL;
    struct context *context = context_unshare(0);
    if (context == NULL)
        return -ENOMEM;
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++) {
        if ((flags & kinds[kind].flag) != 0)
            context_set_namespace(context, kind, inode != NULL ? inode : inode_of(other, kind));
    }
    if (changes_root) {
        struct mount *root = mount_root_of(namespace_current(NAMESPACE_MOUNT));
        path_set(context->root, path_follow_mounts((struct path){root, root->root}));
        path_set(context->cwd, *context->root);
    }
    return 0;
}

int64_t linux_setns(int fd, int flags)
{
    const struct file *file = file_of(fd);
    if (file == NULL)
        return -EBADF;
    if (file->kind == &namespace_kind) {
        uint32_t flag = kinds[file->inode->item].flag;
        return flags != 0 && (uint32_t)flags != flag ? -EINVAL : enter(flag, file->inode, NULL);
    }
    int64_t id = pidfd_process(fd);
    if (id < 0 || flags == 0 || (flags & ~(NAMESPACES_PRESENT | ABSENT | CLONE_NEWUSER)) != 0)
        return -EINVAL;
    const struct process *other = process_of((int)id);
    if (other == NULL || other->ended)
        return -ESRCH;
    return process_may_access(other, REAL) ? enter((uint32_t)flags, NULL, other) : -EPERM;
}

struct table_use table_use_namespaces(void)
{
    return (struct table_use){STATE(namespace_count), NAMESPACES_MAX};
}
