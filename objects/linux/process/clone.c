/* Creates processes and threads: clone(2), fork(2) and vfork(2). */
#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <linux/sched.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/fpu.h"
#include "objects/linux/tracing/seccomp.h"
#include "objects/linux/tracing/stops.h"
#include "objects/linux/tracing/tracee.h"

#define FLAGS_MAX 0x3ffffffffull

/* `parent_id`, `child_id` and `pidfd` are user addresses that receive the results. */
struct clone_request {
    uint64_t flags;
    int exit_signal, cgroup;
    uint64_t stack, parent_id, child_id, tls, pidfd;
};

static int64_t check(const struct clone_request *request)
{
    uint64_t flags = request->flags;
    bool shares = (flags & CLONE_VM) != 0, is_thread = (flags & CLONE_THREAD) != 0;
    if ((is_thread && (flags & CLONE_SIGHAND) == 0) || ((flags & CLONE_SIGHAND) != 0 && !shares) ||
        ((flags & CLONE_CLEAR_SIGHAND) != 0 && (flags & CLONE_SIGHAND) != 0) ||
        ((flags & CLONE_NEWNS) != 0 && (flags & CLONE_FS) != 0) ||
        ((flags & CLONE_NEWIPC) != 0 && (flags & CLONE_SYSVSEM) != 0) ||
        ((flags & CLONE_PARENT) != 0 && process_current()->parent == 0) ||
        ((flags & CLONE_PIDFD) != 0 && (is_thread || (flags & CLONE_DETACHED) != 0)))
        return -EINVAL;
    if (((flags & CLONE_PARENT) != 0 && pid_namespace_is_init(process_current())) ||
        (is_thread && ((flags & CLONE_NEWPID) != 0 ||
                       namespace_current(NAMESPACE_PID) != pid_namespace_current())))
        return -EINVAL;
    if ((flags & CLONE_SETTLS) != 0 && request->tls >= PROGRAM_END)
        return -EPERM;
    return namespaces_check(flags);
}

static struct process *make_process(struct process *from, const struct clone_request *request)
{
    uint64_t flags = request->flags;
    bool shares = (flags & CLONE_VM) != 0;
    struct space *space = shares ? space_share(from->space) : space_fork(from->space);
    struct process *process = space == NULL ? NULL : process_new(from, space);
    if (process == NULL) {
        if (space != NULL)
            space_release(space);
        return NULL;
    }
    if ((flags & CLONE_NEWUSER) != 0) /* root among its own users, and nobody here */
        process->cred.effective = process->cred.permitted = 0;
    process->is_vfork_child = (flags & CLONE_VFORK) != 0;
    process->shares_space = shares;
    from->shares_space = from->shares_space || shares;
    /* Others run while a large space is copied. SIGCONT may have cancelled a stop since. */
    process->pending.bits = task_current()->record.group_signals & from->pending.bits;
    process->exit_signal = request->exit_signal;
    if ((flags & CLONE_PARENT) != 0) {
        process->parent = from->parent;
        process->parent_task = from->parent_task;
        process->exit_signal = from->exit_signal;
    }
    for (unsigned i = 1; i < SIGNALS && (flags & CLONE_CLEAR_SIGHAND) != 0; i++) {
        if (process->actions[i].handler > HANDLER_IGNORE)
            process->actions[i] = (struct signal_action){0};
    }
    return process;
}

/* Bad addresses are ignored, as on Linux. */
static void notify_of_child(const struct task *child, const struct clone_request *request)
{
    const int for_parent = pid_of(child->id), for_child = pid_seen_by(child->process, child->id);
    if ((request->flags & CLONE_PARENT_SETTID) != 0)
        (void)program_give(request->parent_id, &for_parent, sizeof for_parent);
    if ((request->flags & CLONE_CHILD_SETTID) != 0) {
        space_enter(child->process->space);
        (void)program_give(request->child_id, &for_child, sizeof for_child);
        space_enter(process_current()->space);
    }
}

static struct task *make_task(struct process *process, const struct clone_request *request)
{
    struct task *task = task_current();
    struct registers begins = *task->registers;
    begins.rax = 0;
    if (request->stack != 0)
        begins.rsp = request->stack;
    struct task *child = tracee_reserve_child() ? task_new(process, &begins) : NULL;
    if (child == NULL)
        return NULL;
    task_save_bases(task);
    child->fs_base = (request->flags & CLONE_SETTLS) != 0 ? request->tls : task->fs_base;
    child->gs_base = task->gs_base;
    child->fpu_control = fpu_control_of(task->registers);
    child->blocked = task->blocked;
    scheduling_inherit(child, task);
    if ((request->flags & CLONE_VM) == 0 || (request->flags & CLONE_VFORK) != 0)
        child->sigaltstack = task->sigaltstack;
    memcpy(child->name, task->name, sizeof child->name);
    if ((request->flags & CLONE_CHILD_CLEARTID) != 0)
        child->clear_child_tid = request->child_id;
    seccomp_inherit(child);
    child->mce_policy = task->mce_policy;
    syscall_hooks.clone(child);
    return child;
}

/* Stores the child's pidfd in user memory, while the clone can still be undone. */
static int64_t notify_pidfd(const struct process *process, uint64_t at)
{
    int64_t number = pidfd_number(process->id, 0);
    int32_t reported = (int32_t)number;
    if (number < 0 || program_give(at, &reported, sizeof reported))
        return number;
    (void)linux_close((int)number);
    return -EFAULT;
}

const void *vfork_awaited(int child)
{
    const struct process *process = process_of(child);
    if (process == NULL)
        return task_of(child) == NULL ? NULL : process_current();
    return process->is_vfork_child ? process : NULL;
}

/* CLONE_VFORK: waits until the child releases the memory. A restarted call resumes here. */
static int64_t wait_for_memory(int id)
{
    const int pid = pid_of(id);
    task_current()->record.made = id;
    for (const void *awaited; (awaited = vfork_awaited(id)) != NULL;) {
        if (task_wait_killable(awaited) != 0)
            return -ERESTARTSYS;
    }
    return pid;
}

/* Finds the control group of the new task. Nobody else runs from here until the task exists. */
static int64_t admit(struct process *process, const struct clone_request *request)
{
    struct cgroup *group = cgroup_of(process);
    int64_t error = 0;
    if ((request->flags & CLONE_INTO_CGROUP) != 0)
        error = cgroupfs_find_for_child(request->cgroup, &group);
    if (error != 0 || !cgroup_admits_task(group))
        return error != 0 ? error : -EAGAIN;
    if (group == cgroup_of(process))
        return 0;
    if ((request->flags & CLONE_THREAD) != 0)
        return -EOPNOTSUPP;
    cgroup_move(process, group);
    return 0;
}

static int64_t clone(const struct clone_request *request)
{
    struct process *own = process_current(), *process = own;
    if (task_current()->record.made != 0)
        return wait_for_memory(task_current()->record.made);
    int64_t error = check(request), pidfd = -1;
    if (error != 0)
        return error;
    bool is_thread = (request->flags & CLONE_THREAD) != 0;
    if (!census_admit(is_thread) || (!is_thread && (process = make_process(own, request)) == NULL))
        return -EAGAIN;
    struct context *context = NULL;
    error = admit(process, request);
    if (error == 0)
        error = context_clone(process, request->flags, &context);
    if (context != NULL)
        error = namespaces_create(process, context, request->flags);
    struct pid_namespace *pids = namespace_of(process, NAMESPACE_PID);
    if (error == 0)
        error = pid_namespace_reserve(pids);
    if (error == 0 && (request->flags & CLONE_PIDFD) != 0)
        error = pidfd = notify_pidfd(process, request->pidfd);
    struct task *child = error < 0 ? NULL : make_task(process, request);
    if (child == NULL) {
        if (pidfd >= 0)
            (void)linux_close((int)pidfd);
        if (!is_thread)
            process_drop(process);
        else if (context != NULL)
            context_remove(process, context);
        return error < 0 ? error : -EAGAIN;
    }
    if (is_thread && context != NULL)
        context->task = child;
    pid_namespace_add(pids, child);
    notify_of_child(child, request);
    if (stops_note_clone(child, request->flags, request->exit_signal))
        return pid_of(child->id);
    return (request->flags & CLONE_VFORK) != 0 ? wait_for_memory(child->id) : pid_of(child->id);
}

int64_t linux_clone(uint64_t flags, uint64_t stack, uint64_t parent_id, uint64_t child_id,
                    uint64_t tls)
{
    const struct clone_request request = {.flags = flags & ~(uint64_t)CSIGNAL & UINT32_MAX,
                                          .exit_signal = (int)(flags & CSIGNAL),
                                          .stack = stack,
                                          .parent_id = parent_id,
                                          .child_id = child_id,
                                          .tls = tls,
                                          .pidfd = parent_id};
    bool both = (flags & CLONE_PIDFD) != 0 && (flags & CLONE_PARENT_SETTID) != 0;
    return both ? -EINVAL : clone(&request);
}

int64_t linux_clone3(uint64_t arguments, uint64_t bytes)
{
    struct clone_args wanted;
    int64_t error =
        program_take_growing(&wanted, sizeof wanted, arguments, bytes, CLONE_ARGS_SIZE_VER0);
    if (error != 0)
        return error;
    bool threads = (wanted.flags & (CLONE_THREAD | CLONE_PARENT)) != 0;
    if ((wanted.flags & ~FLAGS_MAX) != 0 || (wanted.flags & (CSIGNAL | CLONE_DETACHED)) != 0 ||
        wanted.exit_signal >= SIGNALS || (threads && wanted.exit_signal != 0) ||
        (wanted.stack == 0) != (wanted.stack_size == 0) || wanted.set_tid_size != 0)
        return -EINVAL;
    if ((wanted.flags & CLONE_INTO_CGROUP) != 0 &&
        (wanted.cgroup > INT32_MAX || bytes < CLONE_ARGS_SIZE_VER2))
        return -EINVAL;
    const struct clone_request request = {.flags = wanted.flags,
                                          .cgroup = (int)wanted.cgroup,
                                          .exit_signal = (int)wanted.exit_signal,
                                          .stack = wanted.stack + wanted.stack_size,
                                          .parent_id = wanted.parent_tid,
                                          .child_id = wanted.child_tid,
                                          .tls = wanted.tls,
                                          .pidfd = wanted.pidfd};
    return clone(&request);
}

int64_t linux_fork(void)
{
    return linux_clone(SIGCHLD, 0, 0, 0, 0);
}

int64_t linux_vfork(void)
{
    return linux_clone(CLONE_VM | CLONE_VFORK | SIGCHLD, 0, 0, 0, 0);
}
