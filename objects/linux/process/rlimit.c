/* Resource limits (getrlimit(2)). */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"

/* What no program can raise, whoever runs it: there is no more. */
static uint64_t bound_of(unsigned resource)
{
    return resource == RLIMIT_NOFILE       ? sysctl_get(SYSCTL_NR_OPEN)
           : resource == RLIMIT_NPROC      ? THREADS_PROGRAM_MAX
           : resource == RLIMIT_SIGPENDING ? SIGNALS_QUEUED_MAX
                                           : UINT64_MAX;
}

static int64_t set_limit(uint64_t limits[2], unsigned resource, const uint64_t wanted[2])
{
    if (wanted[0] > wanted[1])
        return -EINVAL;
    if ((wanted[1] > limits[1] && !credentials_capable(credentials_current(), CAP_SYS_RESOURCE)) ||
        (resource == RLIMIT_NOFILE && wanted[1] > bound_of(resource)))
        return -EPERM;
    for (unsigned i = 0; i < 2; i++)
        limits[i] = wanted[i] < bound_of(resource) ? wanted[i] : bound_of(resource);
    return 0;
}

int64_t linux_prlimit64(int id, unsigned resource, uint64_t new, uint64_t old)
{
    const struct task *task = pid_to_task(id);
    uint64_t wanted[2];
    if (resource >= RLIM_NLIMITS)
        return -EINVAL;
    if (new != 0 && !program_take(wanted, new, sizeof wanted))
        return -EFAULT;
    if (task == NULL)
        return -ESRCH;
    if (task->process != process_current() &&
        !credentials_capable(credentials_current(), CAP_SYS_RESOURCE) &&
        !credentials_is_same_user(&task->cred, REAL))
        return -EPERM;
    uint64_t *limits = task->process->rlimits[resource], before[2];
    memcpy(before, limits, sizeof before);
    int64_t error = new != 0 ? set_limit(limits, resource, wanted) : 0;
    if (error != 0)
        return error;
    /* If it is exceeded already, the signal must not interrupt the caller's next wait. */
    if (new != 0 && resource == RLIMIT_CPU && task->process == process_current())
        timers_note_computing(task->process);
    return old != 0 && !program_give(old, before, sizeof before) ? -EFAULT : 0;
}

int64_t linux_getrlimit(unsigned resource, uint64_t old)
{
    return old == 0 ? -EFAULT : linux_prlimit64(0, resource, 0, old);
}

int64_t linux_setrlimit(unsigned resource, uint64_t new)
{
    return new == 0 ? -EFAULT : linux_prlimit64(0, resource, new, 0);
}
