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
        if (member->pgid != group || member->ended)
            continue;
        const struct process *parent = process_of(member->parent);
        if (parent != NULL && parent->sid == member->sid && parent->pgid != group)
            return false;
    }
    return true;
}

void group_signal(int group, int session, int number)
{
    const struct signal_info info = {.number = number, .code = SI_KERNEL};
    for (struct process *member = processes_next(NULL); member != NULL;
         member = processes_next(member)) {
        if (member->pgid != group || member->sid != session)
            continue;
        signals_note_group(member, number);
        (void)signal_send_info(member, NULL, &info);
    }
}

void group_note_separation(const struct process *child, const struct process *parent)
{
    if (parent == NULL || parent->sid != child->sid || parent->pgid == child->pgid)
        return;
    bool has_stopped = false;
    for (const struct process *member = processes_next(NULL); member != NULL;
         member = processes_next(member)) {
        if (member->pgid != child->pgid)
            continue;
        /* group_is_orphaned is quadratic: an ended parent asks only for its last child there. */
        if (parent->ended && member->parent == parent->id)
            return;
        has_stopped |= member->stopped;
    }
    if (!has_stopped || !group_is_orphaned(child->pgid))
        return;
    group_signal(child->pgid, child->sid, SIGHUP);
    group_signal(child->pgid, child->sid, SIGCONT);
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
    return process == NULL ? -ESRCH : pid_of(process->pgid);
}

int64_t linux_getpgrp(void)
{
    return pid_of(process_current()->pgid);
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
    if (process != self && process->did_exec)
        return process->sid == self->sid ? -EACCES : -EPERM;
    group = group == 0 ? process->id : group;
    bool exists = group == process->id;
    for (const struct process *other = processes_next(NULL); other != NULL;
         other = processes_next(other))
        exists = exists || (other->pgid == group && other->sid == process->sid);
    if (!exists || process->sid == process->id || process->sid != self->sid)
        return -EPERM;
    process->pgid = group;
    return 0;
}

int64_t linux_getsid(int id)
{
    const struct process *process = process_named(pid_to_id(id));
    return process == NULL ? -ESRCH : pid_of(process->sid);
}

int64_t linux_setsid(void)
{
    struct process *process = process_current();
    for (const struct process *other = processes_next(NULL); other != NULL;
         other = processes_next(other)) {
        if (other->pgid == process->id) /* that group would be in two sessions */
            return -EPERM;
    }
    process->has_left_terminal = false;
    process->pgid = process->sid = process->id;
    return pid_of(process->id);
}
