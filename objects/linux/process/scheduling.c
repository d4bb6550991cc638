/* Nice values and scheduling policies, stored, reported and inherited as on Linux; nice.h and
 * realtime.h apply them. SCHED_DEADLINE is refused. */
#include <asm-generic/errno.h>
#include <linux/ioprio.h>
#include <linux/resource.h>
#include <linux/sched.h>
#include <string.h>

#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/time/clock.h"

enum { NICE_MIN = -20, NICE_MAX = 19 };

static bool is_realtime(int class)
{
    return class == SCHED_FIFO || class == SCHED_RR;
}

void scheduling_inherit(struct task *child, const struct task *parent)
{
    child->excluded_cpus = parent->excluded_cpus;
    child->cpu = parent->cpu;
    const struct scheduling *from = &parent->scheduling;
    if (from->resets_on_fork && is_realtime(from->policy)) {
        child->scheduling = (struct scheduling){.policy = SCHED_NORMAL};
        return;
    }
    child->scheduling = (struct scheduling){.nice = from->nice, .policy = from->policy};
    if (from->resets_on_fork && from->nice < 0)
        child->scheduling.nice = 0;
    realtime_set_priority(child->thread, parent->thread->rt_priority);
}

bool scheduling_may_change(const struct credentials *theirs)
{
    const struct credentials *own = credentials_current();
    bool is_own = own->uids[EFFECTIVE] == theirs->uids[REAL] ||
                  own->uids[EFFECTIVE] == theirs->uids[EFFECTIVE];
    return credentials_capable(own, CAP_SYS_NICE) ||
           (is_own && (theirs->permitted & ~own->permitted) == 0);
}

static bool may_have_nice(const struct process *process, int nice)
{
    return credentials_capable(credentials_current(), CAP_SYS_NICE) ||
           (uint64_t)(NICE_MAX + 1 - nice) <= process_limit(process, RLIMIT_NICE);
}

static int nice_of(int wanted)
{
    return wanted > NICE_MAX ? NICE_MAX : wanted < NICE_MIN ? NICE_MIN : wanted;
}

/* --- Niceness --------------------------------------------------------------------------------- */

/* A task, or a process that has ended and was not waited for yet. Zeros: before the first. */
struct meant {
    struct process *process;
    struct task *task;
    const struct credentials *cred;
    struct scheduling *scheduling;
};

/* False: there is none any more. */
static bool next_meant(struct meant *meant, int which, int id)
{
    const struct task *self = task_current();
    const int own[] = {self->id, self->process->pgid, (int)self->cred.uids[REAL]};
    const int wanted = id == 0 ? own[which] : which == PRIO_USER ? id : pid_to_id(id);
    for (;;) {
        struct task *task = meant->task == NULL ? NULL : meant->task->next;
        struct process *process = task != NULL ? meant->process : processes_next(meant->process);
        if (process == NULL)
            return false;
        task = task != NULL ? task : process->first;
        *meant = task != NULL ? (struct meant){process, task, &task->cred, &task->scheduling}
                              : (struct meant){process, NULL, &process->cred, &process->scheduling};
        const int its[] = {task != NULL ? task->id : process->id, process->pgid,
                           (int)meant->cred->uids[REAL]};
        if (its[which] == wanted && (which != PRIO_USER || pid_of(process->id) != 0))
            return true;
    }
}

int64_t linux_setpriority(int which, int id, int wanted)
{
    int64_t result = -ESRCH;
    int nice = nice_of(wanted);
    if (which < PRIO_PROCESS || which > PRIO_USER)
        return -EINVAL;
    for (struct meant meant = {0}; next_meant(&meant, which, id);) {
        if (!scheduling_may_change(meant.cred)) {
            result = -EPERM;
        } else if (nice < meant.scheduling->nice && !may_have_nice(meant.process, nice)) {
            result = -EACCES;
        } else {
            meant.scheduling->nice = (int16_t)nice;
            result = result == -ESRCH ? 0 : result;
        }
    }
    return result;
}

int64_t linux_getpriority(int which, int id)
{
    int64_t best = -ESRCH;
    if (which < PRIO_PROCESS || which > PRIO_USER)
        return -EINVAL;
    for (struct meant meant = {0}; next_meant(&meant, which, id);) {
        int reported = NICE_MAX + 1 - meant.scheduling->nice;
        best = reported > best ? reported : best;
    }
    return best;
}

/* A class in the upper bits, and a level in it. */
int64_t linux_ioprio_set(int which, int id, int priority)
{
    int class = priority >> IOPRIO_CLASS_SHIFT, level = priority & 0x1fff;
    if (which < IOPRIO_WHO_PROCESS || which > IOPRIO_WHO_USER || class < 0 ||
        class > IOPRIO_CLASS_IDLE || (class == IOPRIO_CLASS_NONE ? level != 0 : level > 7))
        return -EINVAL;
    if (class == IOPRIO_CLASS_RT && !credentials_capable(credentials_current(), CAP_SYS_ADMIN) &&
        !credentials_capable(credentials_current(), CAP_SYS_NICE))
        return -EPERM;
    int64_t result = -ESRCH;
    for (struct meant meant = {0}; next_meant(&meant, which - IOPRIO_WHO_PROCESS, id); result = 0) {
        if (!scheduling_may_change(meant.cred))
            return -EPERM;
        meant.process->io_priority = priority;
    }
    return result;
}

/* Of several, the highest one that was set. */
int64_t linux_ioprio_get(int which, int id)
{
    int64_t best = -ESRCH;
    if (which < IOPRIO_WHO_PROCESS || which > IOPRIO_WHO_USER)
        return -EINVAL;
    for (struct meant meant = {0}; next_meant(&meant, which - IOPRIO_WHO_PROCESS, id);) {
        int priority = meant.process->io_priority;
        best = best <= 0 || (priority != 0 && priority < best) ? priority : best;
    }
    return best;
}

/* --- Classes ---------------------------------------------------------------------------------- */

static int64_t find(int id, struct task **task)
{
    *task = pid_to_task(id);
    return id < 0 ? -EINVAL : *task == NULL ? -ESRCH : 0;
}

static bool takes_turns(int class)
{
    return class == SCHED_NORMAL || class == SCHED_BATCH || class == SCHED_IDLE;
}

static bool may_have_priority(const struct task *task, int class, int priority)
{
    const uint64_t limit = process_limit(task->process, RLIMIT_RTPRIO);
    return credentials_capable(credentials_current(), CAP_SYS_NICE) ||
           ((class == task->scheduling.policy || limit != 0) &&
            (priority <= task->thread->rt_priority || (uint64_t)priority <= limit));
}

static int64_t change(struct task *task, int class, int priority, int nice, bool resets)
{
    struct scheduling *now = &task->scheduling;
    if (is_realtime(class) ? priority < 1 || priority > RT_PRIORITY_MAX
                           : !takes_turns(class) || priority != 0)
        return -EINVAL;
    if (is_realtime(class) && !may_have_priority(task, class, priority))
        return -EPERM;
    nice = class == SCHED_IDLE || is_realtime(class) ? now->nice : nice;
    bool rises = nice < now->nice || (now->policy == SCHED_IDLE && class != SCHED_IDLE);
    if (!scheduling_may_change(&task->cred) || (rises && !may_have_nice(task->process, nice)) ||
        (now->resets_on_fork && !resets &&
         !credentials_capable(credentials_current(), CAP_SYS_NICE)))
        return -EPERM;
    *now = (struct scheduling){
        .nice = (int16_t)nice, .policy = (uint8_t) class, .resets_on_fork = resets};
    realtime_set_priority(task->thread, (uint8_t)priority);
    return 0;
}

int64_t linux_sched_getscheduler(int id)
{
    struct task *task;
    int64_t error = find(id, &task);
    return error != 0 ? error
                      : task->scheduling.policy |
                            (task->scheduling.resets_on_fork ? SCHED_RESET_ON_FORK : 0);
}

int64_t linux_sched_setscheduler(int id, int class, uint64_t parameter)
{
    struct task *task;
    int32_t priority;
    if (id < 0 || parameter == 0 || class < 0)
        return -EINVAL;
    if (!program_take(&priority, parameter, sizeof priority))
        return -EFAULT;
    int64_t error = find(id, &task);
    if (error != 0)
        return error;
    return change(task, class & ~SCHED_RESET_ON_FORK, priority, task->scheduling.nice,
                  (class & SCHED_RESET_ON_FORK) != 0);
}

int64_t linux_sched_setparam(int id, uint64_t parameter)
{
    int64_t class = linux_sched_getscheduler(id); /* without a task any leads to the error */
    return linux_sched_setscheduler(id, class < 0 ? SCHED_NORMAL : (int)class, parameter);
}

int64_t linux_sched_getparam(int id, uint64_t parameter)
{
    struct task *task;
    int64_t error = parameter == 0 ? -EINVAL : find(id, &task);
    if (error != 0)
        return error;
    const int32_t priority = task->thread->rt_priority;
    return program_give(parameter, &priority, sizeof priority) ? 0 : -EFAULT;
}

int64_t linux_sched_get_priority_max(int class)
{
    return is_realtime(class)                              ? RT_PRIORITY_MAX
           : takes_turns(class) || class == SCHED_DEADLINE ? 0
                                                           : -EINVAL;
}

int64_t linux_sched_get_priority_min(int class)
{
    return is_realtime(class) ? 1 : linux_sched_get_priority_max(class);
}

int64_t linux_sched_rr_get_interval(int id, uint64_t user_at)
{
    struct task *task;
    int64_t error = find(id, &task);
    if (error != 0)
        return error;
    const int class = task->scheduling.policy;
    const uint64_t quantum_ns = sysctl_get(SYSCTL_SCHED_RR_TIMESLICE_MS) * 1000000;
    const struct linux_time turn = linux_time_of(class == SCHED_FIFO ? 0
                                                 : class == SCHED_RR ? quantum_ns
                                                                     : TURN_NS);
    return program_give(user_at, &turn, sizeof turn) ? 0 : -EFAULT;
}

/* --- All at once ------------------------------------------------------------------------------ */

/* Its first form. Later ones add what share of the processor a task asks for. */
struct attributes {
    uint32_t bytes, class;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t of_deadline[3];
};

enum { SHARES_BYTES = 8 };

int64_t linux_sched_getattr(int id, uint64_t user_at, uint32_t bytes, uint32_t flags)
{
    struct task *task;
    bool fits = user_at != 0 && bytes >= sizeof(struct attributes) && bytes <= PAGE_BYTES;
    int64_t error = !fits || flags != 0 ? -EINVAL : find(id, &task);
    if (error != 0)
        return error;
    const struct attributes now = {
        .bytes = sizeof now,
        .class = task->scheduling.policy,
        .flags = task->scheduling.resets_on_fork ? SCHED_FLAG_RESET_ON_FORK : 0,
        .nice = is_realtime(task->scheduling.policy) ? 0 : task->scheduling.nice,
        .priority = task->thread->rt_priority};
    return program_give(user_at, &now, sizeof now) ? 0 : -EFAULT;
}

/* Unknown trailing members must be zero. Otherwise the supported size is written back. */
static int64_t take_attributes(struct attributes *wanted, uint64_t from)
{
    const uint32_t known = sizeof *wanted + SHARES_BYTES;
    char all[PAGE_BYTES] = {0};
    uint32_t bytes;
    if (!program_take(&bytes, from, sizeof bytes))
        return -EFAULT;
    bytes = bytes == 0 ? sizeof *wanted : bytes;
    bool fits = bytes >= sizeof *wanted && bytes <= sizeof all;
    if (fits && !program_take(all, from, bytes))
        return -EFAULT;
    for (uint32_t i = known; fits && i < bytes; i++)
        fits = all[i] == 0;
    memcpy(wanted, all, sizeof *wanted);
    if (!fits)
        (void)program_give(from, &known, sizeof known);
    return fits ? 0 : -E2BIG;
}

int64_t linux_sched_setattr(int id, uint64_t from, uint32_t flags)
{
    struct attributes wanted;
    struct task *task;
    int64_t error = from == 0 || id < 0 || flags != 0 ? -EINVAL : take_attributes(&wanted, from);
    if (error == 0)
        error = find(id, &task);
    if (error != 0)
        return error;
    if ((wanted.flags & ~(uint64_t)SCHED_FLAG_ALL) != 0 ||
        (wanted.flags & SCHED_FLAG_UTIL_CLAMP) != 0)
        return (wanted.flags & ~(uint64_t)SCHED_FLAG_ALL) != 0 ? -EINVAL : -EOPNOTSUPP;
    const struct scheduling now = task->scheduling;
    bool keeps_rest = (wanted.flags & SCHED_FLAG_KEEP_PARAMS) != 0;
    bool keeps_class = (wanted.flags & SCHED_FLAG_KEEP_POLICY) != 0;
    return change(task, keeps_class || keeps_rest ? now.policy : (int)wanted.class,
                  keeps_rest ? task->thread->rt_priority : (int)wanted.priority,
                  keeps_rest ? now.nice : nice_of(wanted.nice),
                  keeps_class ? now.resets_on_fork
                              : (wanted.flags & SCHED_FLAG_RESET_ON_FORK) != 0);
}
