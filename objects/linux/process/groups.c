/* Groups of processes, and sessions of such groups. */
#include <asm-generic/errno.h>
#include <asm/siginfo.h>
#include <asm/signal.h>

#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/groups.h"

bool group_is_orphaned(int group)
{
    for (const struct process *member = processes_next(NULL); member != NULL;
         member = processes_next(member)) {
        if (member->group != group || member->ended)
            continue;
        const struct process *parent = process_of(member->parent);
        if (parent != NULL && parent->session == member->session && parent->group != group)
            return false;
    }
    return true;
}

void group_signal(int group, int session, int number)
{
    const struct signal_info info = {.number = number, .code = SI_KERNEL};
    for (struct process *member = processes_next(NULL); member != NULL;
         member = processes_next(member)) {
        if (member->group == group && member->session == session)
            (void)signal_send_info(member, NULL, &info);
    }
}

void group_note_separation(const struct process *child, const struct process *parent)
{
    if (parent == NULL || parent->session != child->session || parent->group == child->group)
        return;
    bool has_stopped = false;
    for (const struct process *member = processes_next(NULL); member != NULL;
         member = processes_next(member)) {
        if (member->group != child->group)
            continue;
        /* group_is_orphaned is quadratic: an ended parent asks only for its last child there. */
        if (parent->ended && member->parent == parent->id)
            return;
        has_stopped |= member->stopped;
    }
    if (!has_stopped || !group_is_orphaned(child->group))
        return;
    group_signal(child->group, child->session, SIGHUP);
    group_signal(child->group, child->session, SIGCONT);
}

/* By its own id, by that of a thread, or by 0. */
static struct process *process_named(int id)
{
    const struct task *task = id == 0 ? task_current() : task_of(id);
    return task != NULL ? task->process : process_of(id);
}

int64_t linux_getpgid(int id)
{
    const struct process *process = process_named(pid_to_id(id));
    return process == NULL ? -ESRCH : pid_of(process->group);
}

int64_t linux_getpgrp(void)
{
    return pid_of(process_current()->group);
}

int64_t linux_setpgid(int id, int group)
{
    id = pid_to_id(id);
    group = pid_to_id(group);
    struct process *self = process_current();
    struct process *process = process_named(id);
    if ((group == 0 ? id : group) < 0 || (process != NULL && id != 0 && process->id != id))
        return -EINVAL;
    if (process == NULL || (process != self && process->parent != self->id))
        return -ESRCH;
    if (process != self && process->has_begun)
        return process->session == self->session ? -EACCES : -EPERM;
    group = group == 0 ? process->id : group;
    bool exists = group == process->id;
    for (const struct process *other = processes_next(NULL); other != NULL;
         other = processes_next(other))
        exists = exists || (other->group == group && other->session == process->session);
    if (!exists || process->session == process->id || process->session != self->session)
        return -EPERM;
    process->group = group;
    return 0;
}

int64_t linux_getsid(int id)
{
    const struct process *process = process_named(pid_to_id(id));
    return process == NULL ? -ESRCH : pid_of(process->session);
}

int64_t linux_setsid(void)
{
    struct process *process = process_current();
    for (const struct process *other = processes_next(NULL); other != NULL;
         other = processes_next(other)) {
        if (other->group == process->id) /* that group would be in two sessions */
            return -EPERM;
    }
    process->has_left_terminal = false;
    process->group = process->session = process->id;
    return pid_of(process->id);
}
