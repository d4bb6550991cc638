/* Groups of processes, and sessions of such groups. */
#include <asm-generic/errno.h>

#include "objects/linux/entry/calls.h"

int64_t linux_getpgid(int id)
{
    const struct process *process = id == 0 ? process_current() : process_of(id);
    return process == NULL ? -ESRCH : process->group;
}

int64_t linux_getpgrp(void)
{
    return process_current()->group;
}

int64_t linux_setpgid(int id, int group)
{
    struct process *self = process_current();
    struct process *process = id == 0 ? self : process_of(id);
    if (id < 0 || group < 0)
        return -EINVAL;
    if (process == NULL || (process != self && process->parent != self->id))
        return -ESRCH;
    if (process != self && process->has_begun)
        return -EACCES;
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
    const struct process *process = id == 0 ? process_current() : process_of(id);
    return process == NULL ? -ESRCH : process->session;
}

int64_t linux_setsid(void)
{
    struct process *process = process_current();
    for (const struct process *other = processes_next(NULL); other != NULL;
         other = processes_next(other)) {
        if (other->group == process->id) /* that group would be in two sessions */
            return -EPERM;
    }
    return process->group = process->session = process->id;
}
