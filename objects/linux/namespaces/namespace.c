#include "objects/linux/namespaces/namespace.h"

#include <asm-generic/errno.h>
#include <linux/nsfs.h>
#include <linux/sched.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/namespaces/limits.h"

#define PRESENT (CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP)
#define ABSENT (CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWTIME)
#define KINDS_MAX 8               /* that Linux has */
#define NUMBERS_FIRST 4026532000u /* of inodes, behind those of the first namespaces */

/* Shared by processes, and never changed while it is. */
struct namespaces {
    uint64_t users;
    struct node *of[KINDS_MAX]; /* `item` is the kind, `bound` the content; NULL: the first */
    uint64_t reserved[2];
};

static const struct {
    const char *name;
    uint32_t flag, first_number;
} kinds[NAMESPACE_KINDS] = {[NAMESPACE_MOUNT] = {"mnt", CLONE_NEWNS, 4026531841},
                            [NAMESPACE_UTS] = {"uts", CLONE_NEWUTS, 4026531838},
                            [NAMESPACE_IPC] = {"ipc", CLONE_NEWIPC, 4026531839},
                            [NAMESPACE_CGROUP] = {"cgroup", CLONE_NEWCGROUP, 4026531835},
                            [NAMESPACE_PID] = {"pid", CLONE_NEWPID, 4026531836},
                            [NAMESPACE_NETWORK] = {"net", CLONE_NEWNET, 4026531840}};

STATE_VARIABLE(struct node[KINDS_MAX], first_namespaces);
STATE_VARIABLE(uint32_t, namespace_count);
STATE_VARIABLE(uint64_t, namespaces_made);

/* --- One namespace ---------------------------------------------------------------------------- */

static int64_t fill(struct node *node, const struct process *process)
{
    switch (node->item) {
    case NAMESPACE_MOUNT:
        node->bound = calloc(1, sizeof(struct mount_namespace));
        if (node->bound != NULL)
            return mounts_copy_namespace(namespace_of(process, NAMESPACE_MOUNT), node->bound);
        break;
    case NAMESPACE_UTS:
        node->bound = uts_namespace_new();
        break;
    case NAMESPACE_IPC:
        node->bound = ipc_namespace_new();
        break;
    default:
        node->bound = cgroup_of(process);
        cgroup_hold(node->bound);
    }
    return node->bound == NULL ? -ENOMEM : 0;
}

static void end(struct node *node)
{
    STATE(namespace_count)--;
    if (node->bound == NULL)
        return;
    if (node->item == NAMESPACE_MOUNT && mount_root_of(node->bound) != NULL)
        mounts_take_off(mount_root_of(node->bound));
    if (node->item == NAMESPACE_CGROUP)
        cgroup_release(node->bound);
    else if (node->item == NAMESPACE_IPC)
        ipc_namespace_free(node->bound);
    else
        free(node->bound);
}

static int64_t control(struct file *file, uint64_t request, uint64_t argument)
{
    (void)argument;
    if (request == NS_GET_NSTYPE)
        return kinds[file->node->item].flag;
    return request == NS_GET_USERNS || request == NS_GET_PARENT ? -EPERM : -ENOTTY;
}

KEPT(003)
static const struct file_kind namespace_kind = {
    .name = "[namespace]", .mode = S_IFREG | 0444, .control = control, .end = end};

static void describe(struct node *node, unsigned kind, uint64_t number)
{
    node->mode = namespace_kind.mode;
    node->user = node->group = 0;
    node->device = &namespace_kind;
    node->item = (int)kind;
    node->number = number;
}

static struct node *node_of(const struct process *process, unsigned kind)
{
    if (process->namespaces != NULL && process->namespaces->of[kind] != NULL)
        return process->namespaces->of[kind];
    struct node *first = &STATE(first_namespaces)[kind];
    if (first->opened == 0) {
        describe(first, kind, kinds[kind].first_number);
        first->opened = 1;
    }
    return first;
}

void *namespace_of(const struct process *process, enum namespace_kind kind)
{
    return process == NULL || process->namespaces == NULL ? NULL : node_of(process, kind)->bound;
}

void *namespace_current(enum namespace_kind kind)
{
    return namespace_of(process_current(), kind);
}

struct node *namespace_node(const struct process *process, const char *name)
{
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++) {
        if (strcmp(name, kinds[kind].name) == 0)
            return node_of(process, kind);
    }
    return NULL;
}

/* --- Those of a process ----------------------------------------------------------------------- */

static void put(struct namespaces *set, unsigned kind, struct node *node)
{
    struct spot kept = {.node = set->of[kind]};
    spot_set(&kept, (struct spot){.node = node});
    set->of[kind] = node;
}

static struct namespaces *copy_set(const struct process *process)
{
    struct namespaces *set = calloc(1, sizeof *set);
    if (set == NULL)
        return NULL;
    set->users = 1;
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++)
        put(set, kind, node_of(process, kind));
    return set;
}

static void release_set(struct namespaces *set)
{
    if (set == NULL || --set->users > 0)
        return;
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++)
        put(set, kind, NULL);
    free(set);
}

static void install(struct process *process, struct namespaces *set)
{
    struct namespaces *before = process->namespaces;
    process->namespaces = set;
    release_set(before);
}

void namespaces_inherit(const struct process *process)
{
    if (process->namespaces != NULL)
        process->namespaces->users++;
}

void namespaces_leave(struct process *process)
{
    install(process, NULL);
}

int64_t namespaces_check(uint64_t flags)
{
    bool may = (flags & CLONE_NEWUSER) == 0 && identity_can(identity_current(), CAP_SYS_ADMIN);
    return (flags & ABSENT) != 0 || ((flags & PRESENT) != 0 && !may) ? -EPERM : 0;
}

static int64_t create(struct namespaces *set, unsigned kind, const struct process *process)
{
    if (STATE(namespace_count) >= NAMESPACES_MAX)
        return -ENOSPC;
    struct node *node = node_new(0);
    if (node == NULL)
        return -ENOMEM;
    STATE(namespace_count)++;
    describe(node, kind, NUMBERS_FIRST + STATE(namespaces_made)++);
    put(set, kind, node);
    return fill(node, process);
}

int64_t namespaces_create(struct process *process, uint64_t flags)
{
    if ((flags & PRESENT) == 0)
        return 0;
    struct namespaces *set = copy_set(process);
    int64_t error = set == NULL ? -ENOMEM : 0;
    for (unsigned kind = 0; error == 0 && kind < NAMESPACE_KINDS; kind++) {
        if ((flags & kinds[kind].flag) != 0)
            error = create(set, kind, process);
    }
    if (error != 0) {
        release_set(set);
        return error;
    }
    if ((flags & CLONE_NEWNS) != 0) {
        const struct mount_namespace *from = namespace_of(process, NAMESPACE_MOUNT);
        const struct mount_namespace *to = set->of[NAMESPACE_MOUNT]->bound;
        spot_set(&process->root, mounts_find_copy(from, to, process->root));
        spot_set(process_folder(process), mounts_find_copy(from, to, *process_folder(process)));
    }
    install(process, set);
    return 0;
}

/* --- Calls ------------------------------------------------------------------------------------ */

#define WITHIN_PROCESS \
    (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM)

int64_t linux_unshare(uint64_t flags)
{
    struct task *task = task_current();
    if ((flags & ~(uint64_t)(PRESENT | ABSENT | CLONE_NEWUSER | WITHIN_PROCESS)) != 0)
        return -EINVAL;
    int64_t error = namespaces_check(flags);
    if (error == 0 && (flags & PRESENT) != 0 && task->process->tasks > 1)
        error = -EINVAL;
    if (error == 0)
        error = namespaces_create(task->process, flags);
    if (error == 0 && (flags & CLONE_NEWUSER) != 0) /* root among its own users, and nobody here */
        task->identity.effective = task->identity.permitted = 0;
    return error;
}

/* Into `node`, or if that is NULL, into the namespaces of `other`. */
static int64_t enter(uint32_t flags, struct node *node, const struct process *other)
{
    struct process *process = process_current();
    bool changes_root = (flags & CLONE_NEWNS) != 0;
    if (!identity_can(identity_current(), CAP_SYS_ADMIN) ||
        (changes_root && !identity_can(identity_current(), CAP_SYS_CHROOT)))
        return -EPERM;
    if ((flags & CLONE_NEWUSER) != 0 || process->tasks > 1)
        return -EINVAL;
    struct namespaces *set = copy_set(process);
    if (set == NULL)
        return -ENOMEM;
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++) {
        if ((flags & kinds[kind].flag) != 0)
            put(set, kind, node != NULL ? node : node_of(other, kind));
    }
    install(process, set);
    if (changes_root) {
        struct mount *root = mount_root_of(namespace_current(NAMESPACE_MOUNT));
        spot_set(&process->root, spot_top((struct spot){root, root->root}));
        spot_set(process_folder(process), process->root);
    }
    return 0;
}

int64_t linux_setns(int number, int flags)
{
    const struct file *file = file_of(number);
    if (file == NULL)
        return -EBADF;
    if (file->kind == &namespace_kind) {
        uint32_t flag = kinds[file->node->item].flag;
        return flags != 0 && (uint32_t)flags != flag ? -EINVAL : enter(flag, file->node, NULL);
    }
    int64_t id = pidfd_process(number);
    if (id < 0 || flags == 0 || (flags & ~(PRESENT | ABSENT | CLONE_NEWUSER)) != 0)
        return -EINVAL;
    const struct process *other = process_of((int)id);
    if (other == NULL || other->ended)
        return -ESRCH;
    return process_may_access(other, REAL) ? enter((uint32_t)flags, NULL, other) : -EPERM;
}
