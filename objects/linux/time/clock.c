/* Clocks, and calls that wait for a time. */
#include <asm-generic/errno.h>
#include <linux/time.h>
#include <linux/timex.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/time/calls.h"
#include "objects/linux/time/clock.h"

#define NS_PER_S 1000000000ull
#define LONGEST_NS (ABI_NEVER / 4) /* a century and more: longer times count as that */

uint64_t ns_of(const struct linux_time *time)
{
    if (time->s < 0)
        return 0;
    uint64_t s = (uint64_t)time->s;
    return s >= LONGEST_NS / NS_PER_S ? LONGEST_NS : s * NS_PER_S + (uint64_t)time->ns;
}

struct linux_time linux_time_of(uint64_t ns)
{
    return (struct linux_time){.s = (int64_t)(ns / NS_PER_S), .ns = (int64_t)(ns % NS_PER_S)};
}

bool time_is_valid(const struct linux_time *time)
{
    return time->s >= 0 && time->ns >= 0 && time->ns < (int64_t)NS_PER_S;
}

/* A call that was interrupted by a signal, or taken back for new code, is made again and waits no
 * longer than it would have. */
static uint64_t keep(uint64_t deadline_ns)
{
    struct task *task = task_current();
    if (task->resumed_ns != 0)
        return task->resumed_ns;
    if (task->record.again && task->record.deadline_ns != 0)
        return task->record.deadline_ns;
    return task->deadline_ns = task->record.deadline_ns = deadline_ns;
}

uint64_t deadline_after(const struct linux_time *time)
{
    return keep(abi_clock() + ns_of(time));
}

uint64_t deadline_at(const struct linux_time *time, bool by_wall_clock)
{
    return deadline_on(by_wall_clock ? TIMELINE_WALL : TIMELINE_MONOTONIC, ns_of(time));
}

uint64_t timer_start(const struct linux_time *time, bool absolute, enum timeline timeline)
{
    const uint64_t ns = ns_of(time);
    return ns == 0 || absolute ? ns : timeline_now_ns(timeline) + ns;
}

uint64_t deadline_ms(int timeout_ms)
{
    const struct linux_time time = {timeout_ms / 1000, timeout_ms % 1000 * 1000000};
    return timeout_ms < 0 ? ABI_NEVER : timeout_ms == 0 ? 0 : deadline_after(&time);
}

enum { CLOCKS = CLOCK_TAI + 1 };
/* A negative clock has the complement of an id above these bits; 0 stands for the caller's. */
enum { CPUCLOCK_SCHED = 2, CPUCLOCK_CLOCK_MASK = 3, CPUCLOCK_PERTHREAD_MASK = 4 };

bool clock_counts_cpu(int clock, int *process, int *task)
{
    if (clock < 0 ? (clock & CPUCLOCK_CLOCK_MASK) > CPUCLOCK_SCHED
                  : clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID)
        return false;
    const int id = clock < 0 ? pid_to_id(~(clock >> 3)) : 0;
    *process = process_current()->id;
    *task = 0;
    if (clock < 0 ? (clock & CPUCLOCK_PERTHREAD_MASK) != 0 : clock == CLOCK_THREAD_CPUTIME_ID)
        *task = id != 0 ? id : task_current()->id;
    else if (id != 0 && id != task_current()->id)
        *process = id;
    return true;
}

/* -1: there is no such clock. */
static int64_t clock_ns(int clock)
{
    int process_id, task_id;
    if (!clock_counts_cpu(clock, &process_id, &task_id)) {
        if (clock < 0 || clock >= CLOCKS || clock == CLOCK_SGI_CYCLE)
            return -1;
        return (int64_t)timeline_now_ns(timeline_of_clock(clock, true));
    }
    if (task_id != 0) {
        const struct task *task = clock > 0 ? task_current() : task_of(task_id);
        return task == NULL || task->process->id != process_id ? -1 : (int64_t)task_cpu_ns(task);
    }
    const struct process *process = clock > 0 ? process_current() : process_of(process_id);
    return process == NULL ? -1 : (int64_t)process_cpu_ns(process);
}

int64_t clock_check_for_timer(int clock)
{
    if (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC)
        return 0;
    if (clock >= CLOCK_MONOTONIC_RAW && clock <= CLOCK_MONOTONIC_COARSE)
        return -EOPNOTSUPP;
    if (clock == CLOCK_REALTIME_ALARM || clock == CLOCK_BOOTTIME_ALARM)
        return credentials_capable(credentials_current(), CAP_WAKE_ALARM) ? 0 : -EPERM;
    return clock_exists(clock) ? 0 : -EINVAL;
}

bool clock_exists(int clock)
{
    return clock_ns(clock) >= 0;
}

static int64_t tell_time(uint64_t at, uint64_t ns)
{
    const struct linux_time time = linux_time_of(ns);
    return program_give(at, &time, sizeof time) ? 0 : -EFAULT;
}

/* Programs call these four as functions, too (memory/vdso.S). */
int64_t linux_clock_gettime(int clock, uint64_t user_at)
{
    int64_t ns = clock_ns(clock);
    return ns < 0 ? -EINVAL : tell_time(user_at, (uint64_t)ns);
}

int64_t linux_clock_getres(int clock, uint64_t user_at)
{
    if (!clock_exists(clock))
        return -EINVAL;
    return user_at == 0 ? 0 : tell_time(user_at, 1);
}

int64_t linux_gettimeofday(uint64_t user_at, uint64_t zone)
{
    uint64_t ns = (uint64_t)clock_ns(CLOCK_REALTIME);
    const int64_t time[2] = {(int64_t)(ns / NS_PER_S), (int64_t)(ns % NS_PER_S / 1000)};
    const uint32_t none[2] = {0};
    if ((user_at != 0 && !program_give(user_at, time, sizeof time)) ||
        (zone != 0 && !program_give(zone, none, sizeof none)))
        return -EFAULT;
    return 0;
}

int64_t linux_time(uint64_t user_at)
{
    int64_t s = clock_ns(CLOCK_REALTIME) / (int64_t)NS_PER_S;
    return user_at != 0 && !program_give(user_at, &s, sizeof s) ? -EFAULT : s;
}

/* The wall clock is the nodes'. Linux checks the arguments before the permission. */
int64_t linux_clock_settime(int clock, uint64_t time_at)
{
    struct linux_time time;
    if (clock > CLOCK_REALTIME || !clock_exists(clock))
        return -EINVAL;
    if (!program_take(&time, time_at, sizeof time))
        return -EFAULT;
    return clock < 0 || time_is_valid(&time) ? -EPERM : -EINVAL;
}

int64_t linux_settimeofday(uint64_t time_at, uint64_t zone_at)
{
    struct timeval time = {0};
    struct timezone zone;
    if ((time_at != 0 && !program_take(&time, time_at, sizeof time)) ||
        (zone_at != 0 && !program_take(&zone, zone_at, sizeof zone)))
        return -EFAULT;
    return time.tv_sec < 0 || time.tv_usec < 0 || time.tv_usec >= 1000000 ? -EINVAL : -EPERM;
}

/* How the wall clock is steered, as Linux has it. */
struct steering {
    int64_t modes, offset, frequency, error_max_us, error_us, status, constant, precision_us;
    int64_t tolerance, s, us, tick_us, rest[14];
};

/* Read-only, as the nodes own the clock. Reports what Linux does without NTP. */
int64_t linux_clock_adjtime(int clock, uint64_t at)
{
    struct steering asked;
    if (!program_take(&asked, at, sizeof asked))
        return -EFAULT;
    if (clock != CLOCK_REALTIME)
        return clock_exists(clock) ? -EOPNOTSUPP : -EINVAL;
    uint32_t modes = (uint32_t)asked.modes;
    if (modes != 0 && modes != ADJ_OFFSET_SS_READ)
        return -EPERM;
    const struct linux_time now = linux_time_of((uint64_t)clock_ns(CLOCK_REALTIME));
    const struct steering reported = {.modes = modes,
                                      .error_max_us = 16000000,
                                      .error_us = 16000000,
                                      .status = STA_UNSYNC,
                                      .constant = 2,
                                      .precision_us = 1,
                                      .tolerance = 500 << 16,
                                      .s = now.s,
                                      .us = now.ns / 1000,
                                      .tick_us = NS_A_TICK / 1000};
    return program_give(at, &reported, sizeof reported) ? TIME_ERROR : -EFAULT;
}

int64_t linux_adjtimex(uint64_t at)
{
    return linux_clock_adjtime(CLOCK_REALTIME, at);
}

/* `left` 0: the program does not want to know. */
static int64_t interrupt_sleep(uint64_t left_ns, uint64_t left)
{
    if (left != 0 && !task_current()->record.is_unwinding && tell_time(left, left_ns) != 0)
        return -EFAULT;
    return -ERESTARTNOHAND;
}

static int64_t sleep_until(uint64_t deadline, uint64_t left)
{
    if (deadline_left_ns(deadline) == 0)
        thread_yield_to_equals(); /* the shortest sleep lets others run, and timers */
    while (deadline_left_ns(deadline) != 0) {
        if (task_wait(task_current(), deadline) != 0)
            return interrupt_sleep(deadline_left_ns(deadline), left);
    }
    return 0;
}

static int64_t sleep_for_cpu(int clock, uint64_t until_ns, uint64_t left)
{
    const int64_t error = timers_wait_for_cpu(clock, until_ns);
    if (error != -EINTR)
        return error;
    const uint64_t now_ns = (uint64_t)clock_ns(clock);
    return interrupt_sleep(until_ns > now_ns ? until_ns - now_ns : 0, left);
}

int64_t linux_nanosleep(uint64_t time_at, uint64_t left)
{
    struct linux_time time;
    if (!program_take(&time, time_at, sizeof time))
        return -EFAULT;
    return !time_is_valid(&time) ? -EINVAL : sleep_until(deadline_after(&time), left);
}

int64_t linux_clock_nanosleep(int clock, int flags, uint64_t time_at, uint64_t left)
{
    struct linux_time time;
    bool absolute = (flags & TIMER_ABSTIME) != 0;
    const int64_t error = clock_check_for_timer(clock);
    if (error != 0)
        return error;
    if (!program_take(&time, time_at, sizeof time))
        return -EFAULT;
    if (!time_is_valid(&time))
        return -EINVAL;
    int process, task;
    const uint64_t ns = ns_of(&time);
    if (clock_counts_cpu(clock, &process, &task)) {
        if (task == task_current()->id)
            return -EINVAL;
        return absolute ? sleep_for_cpu(clock, ns, 0)
                        : sleep_for_cpu(clock, keep((uint64_t)clock_ns(clock) + ns), left);
    }
    const enum timeline timeline = timeline_of_clock(clock, absolute);
    if (absolute)
        return sleep_until(deadline_on(timeline, ns), 0);
    return sleep_until(keep(deadline_on(timeline, timeline_now_ns(timeline) + ns)), left);
}
