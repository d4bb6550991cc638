/* Timers that send signals: alarm, setitimer, timer_create. */
#include <asm-generic/errno.h>
#include <asm/siginfo.h>
#include <asm/signal.h>
#include <linux/time.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/time/calls.h"
#include "objects/linux/time/clock.h"
#include "objects/linux/time/due.h"
#include "objects/linux/time/limits.h"

#define US_PER_S 1000000
#define NS_PER_S 1000000000ull

STATE_VARIABLE(uint64_t, last_put_off_ns);

/* When a periodic timer expires next whose signal is still pending, or was ignored. Nobody pays for
 * such expiries with a turn, so all timers together get only so many. */
static uint64_t put_off(uint64_t next_ns, uint64_t now_ns)
{
    uint64_t last_ns = STATE(last_put_off_ns);
    uint64_t at_ns = (last_ns > now_ns ? last_ns : now_ns) + TIMER_IDLE_SPACING_NS;
    if (at_ns > now_ns + TIMER_IDLE_DELAY_NS_MAX)
        at_ns = now_ns + TIMER_IDLE_DELAY_NS_MAX;
    if (next_ns == 0 || next_ns >= at_ns)
        return next_ns;
    STATE(last_put_off_ns) = at_ns;
    return at_ns;
}

/* --- Alarms: three for each process ----------------------------------------------------------- */

enum { ALARMS = ITIMER_PROF + 1 };

static const int alarm_signals[ALARMS] = {SIGALRM, SIGVTALRM, SIGPROF};

/* As programs have it: two times with microseconds. */
struct alarm_setting {
    int64_t interval_s, interval_us, value_s, value_us;
};

/* The first expiry after `now_ns` of one that is due. A late signal does not shift the later ones. */
static uint64_t next_expiry(const struct interval_timer *alarm, uint64_t now_ns)
{
    if (alarm->interval_ns == 0)
        return 0;
    return now_ns + alarm->interval_ns - (now_ns - alarm->next_ns) % alarm->interval_ns;
}

void alarm_is_due(struct due *due, uint64_t now_ns)
{
    struct interval_timer *alarm = (struct interval_timer *)due;
    struct process *process = process_of(alarm->process);
    alarm->next_ns = next_expiry(alarm, now_ns);
    if (process == NULL)
        return;
    unsigned queued = process->pending.queued;
    signal_send(process, NULL, SIGALRM);
    bool is_new = process->pending.queued > queued;
    due_set(due, DUE_ALARM, is_new ? alarm->next_ns : put_off(alarm->next_ns, now_ns));
}

static void resume_alarm(struct interval_timer *alarm)
{
    if (alarm->due.at_ns <= alarm->next_ns || alarm->interval_ns == 0)
        return;
    uint64_t now_ns = abi_clock();
    if (alarm->next_ns <= now_ns)
        alarm->next_ns = next_expiry(alarm, now_ns);
    due_set(&alarm->due, DUE_ALARM, alarm->next_ns);
}

static uint64_t alarm_clock_ns(const struct process *process, int which)
{
    if (which == ITIMER_VIRTUAL)
        return usage_of_process(process).user_ns;
    return which == ITIMER_REAL ? abi_clock() : process_cpu_ns(process);
}

static struct alarm_setting setting_of(const struct process *process, int which)
{
    const struct interval_timer *alarm = &process->alarms[which];
    uint64_t now_ns = alarm_clock_ns(process, which);
    uint64_t left_us = alarm->next_ns == 0       ? 0
                       : alarm->next_ns > now_ns ? (alarm->next_ns - now_ns + 999) / 1000
                                                 : 1;
    return (struct alarm_setting){
        .interval_s = (int64_t)(alarm->interval_ns / NS_PER_S),
        .interval_us = (int64_t)(alarm->interval_ns % NS_PER_S / 1000),
        .value_s = (int64_t)(left_us / US_PER_S),
        .value_us = (int64_t)(left_us % US_PER_S),
    };
}

/* A time that is too long for a clock of ns counts as the longest. */
static uint64_t ns_of_us(int64_t s, int64_t us)
{
    const struct linux_time time = {.s = s, .ns = us * 1000};
    return ns_of(&time);
}

static void set_alarm(struct process *process, int which, const struct alarm_setting *wanted)
{
    struct interval_timer *alarm = &process->alarms[which];
    uint64_t value_ns = ns_of_us(wanted->value_s, wanted->value_us);
    uint64_t now_ns = alarm_clock_ns(process, which);
    alarm->process = process->id;
    alarm->interval_ns = ns_of_us(wanted->interval_s, wanted->interval_us);
    alarm->next_ns = value_ns == 0 ? 0 : now_ns + value_ns;
    if (which == ITIMER_REAL && value_ns == 0)
        alarm->interval_ns = 0;
    if (which == ITIMER_REAL)
        due_set(&alarm->due, DUE_ALARM, alarm->next_ns);
}

int64_t linux_getitimer(int which, uint64_t user_at)
{
    if (which < 0 || which >= ALARMS)
        return -EINVAL;
    const struct alarm_setting setting = setting_of(process_current(), which);
    return program_give(user_at, &setting, sizeof setting) ? 0 : -EFAULT;
}

static bool is_valid(int64_t s, int64_t us)
{
    return s >= 0 && us >= 0 && us < US_PER_S;
}

int64_t linux_setitimer(int which, uint64_t new, uint64_t old)
{
    struct alarm_setting wanted = {0};
    if (new != 0 && !program_take(&wanted, new, sizeof wanted))
        return -EFAULT;
    if (which < 0 || which >= ALARMS || !is_valid(wanted.interval_s, wanted.interval_us) ||
        !is_valid(wanted.value_s, wanted.value_us))
        return -EINVAL;
    const struct alarm_setting before = setting_of(process_current(), which);
    set_alarm(process_current(), which, &wanted);
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}

int64_t linux_alarm(unsigned seconds)
{
    struct process *process = process_current();
    const struct alarm_setting before = setting_of(process, ITIMER_REAL),
                               wanted = {.value_s = seconds};
    set_alarm(process, ITIMER_REAL, &wanted);
    return before.value_s +
           (before.value_us >= US_PER_S / 2 || (before.value_s == 0 && before.value_us > 0));
}

/* A profiler wants the signal in the thread that has computed. */
void timers_send_for_cpu(int number)
{
    struct task *task = task_current();
    const struct signal_info info = {.number = number, .code = SI_KERNEL};
    const bool takes_it = task->process->tasks > 1 && task_is_runnable(task) &&
                          (task->blocked & SIGNAL_BIT(number)) == 0;
    (void)signal_send_info(task->process, takes_it ? task : NULL, &info);
}

/* Who computes longer than it may gets a signal each second, and ends at last. */
static void look_at_limit(struct process *process)
{
    uint64_t s = process_cpu_ns(process) / NS_PER_S, *limits = process->rlimits[RLIMIT_CPU];
    if (s >= limits[1]) {
        signal_send(process, NULL, SIGKILL);
    } else if (s >= limits[0]) {
        timers_send_for_cpu(SIGXCPU);
        limits[0] = s + 1;
    }
}

/* --- Timers that programs make ---------------------------------------------------------------- */

struct timer_event {
    uint64_t value;
    int32_t signal, notify, task;
    uint8_t rest[44]; /* of what programs give */
};

enum { NUMBER_OF_SLEEP = -1 }; /* such a timer wakes its task, and lasts for one call */

struct signal_timer {
    struct due due; /* first; off where it counts what somebody computes */
    struct signal_timer *next;
    int process, number;
    int clock;
    int counted; /* the task whose computing it counts; 0: the process's */
    int32_t signal, task;
    uint64_t value;
    int missed;
    unsigned timeline : 2;         /* of next_ns, unless it counts computing */
    unsigned counted_process : 30; /* whose computing it counts; 0: its own process's */
    uint64_t lost;                 /* since the last signal that came */
    uint64_t next_ns, interval_ns; /* next 0: it is off */
};

static struct signal_timer *timers;
static unsigned timer_count, computing_count; /* the second: of those that count computing */

static bool counts_computing(const struct signal_timer *timer)
{
    return timer->clock == CLOCK_PROCESS_CPUTIME_ID || timer->clock == CLOCK_THREAD_CPUTIME_ID;
}

static int counted_process(const struct signal_timer *timer)
{
    return timer->counted_process != 0 ? (int)timer->counted_process : timer->process;
}

static uint64_t counted_ns(const struct signal_timer *timer)
{
    if (!counts_computing(timer))
        return timeline_now_ns(timer->timeline);
    const struct process *process = process_of(counted_process(timer));
    if (timer->counted == 0)
        return process == NULL ? 0 : process_cpu_ns(process);
    const struct task *task = task_of(timer->counted);
    return task != NULL && task->process == process ? task_cpu_ns(task) : 0;
}

static void set_timer(struct signal_timer *timer, uint64_t next_ns)
{
    timer->next_ns = next_ns;
    due_set_on(&timer->due, DUE_SIGNAL, timer->timeline, counts_computing(timer) ? 0 : next_ns);
    struct process *counted = counts_computing(timer) ? process_of(counted_process(timer)) : NULL;
    if (counted != NULL)
        counted->has_no_cpu_timers = false;
}

static void put_timer_off(struct signal_timer *timer, uint64_t now_ns)
{
    const uint64_t ahead_ns = timer->timeline == TIMELINE_MONOTONIC ? 0 : now_ns - abi_clock();
    due_set_on(&timer->due, DUE_SIGNAL, timer->timeline,
               put_off(timer->next_ns - ahead_ns, now_ns - ahead_ns) + ahead_ns);
}

static void send(struct signal_timer *timer, uint64_t now_ns)
{
    struct process *process = process_of(timer->process);
    uint64_t interval_ns = timer->interval_ns;
    uint64_t missed = interval_ns == 0 ? 0 : (now_ns - timer->next_ns) / interval_ns;
    uint64_t reported = missed + timer->lost;
    timer->missed = reported < INT32_MAX ? (int)reported : INT32_MAX;
    set_timer(timer, interval_ns == 0 ? 0 : timer->next_ns + (missed + 1) * interval_ns);
    const struct signal_info info = {
        .number = timer->signal,
        .code = SI_TIMER,
        .words = {(uint32_t)timer->number | (uint64_t)timer->missed << 32, timer->value}};
    bool is_new = false;
    if (process != NULL && timer->signal != 0) {
        struct task *task = timer->task == 0 ? NULL : task_of(timer->task);
        if (task != NULL && task->process != process) /* the id is another's by now */
            task = NULL;
        const struct signals *pending = task != NULL ? &task->pending : &process->pending;
        unsigned queued = pending->queued;
        timer->lost = signal_send_info(process, task, &info) == 0 ? 0 : reported + 1;
        is_new = pending->queued > queued;
    }
    if (timer->number == NUMBER_OF_SLEEP)
        task_event(timer);
    if (!is_new && !counts_computing(timer) && timer->next_ns != 0)
        put_timer_off(timer, now_ns);
}

void signal_timer_is_due(struct due *due, uint64_t now_ns)
{
    send((struct signal_timer *)due, now_ns);
}

/* Only the clocks of the current task and of its process have advanced. */
static void look_at_cpu_timers(struct process *process)
{
    const struct task *task = task_current();
    uint64_t process_ns = process_cpu_ns(process), task_ns = task_cpu_ns(task);
    unsigned sent = 0;
    bool has_one = false;
    for (struct signal_timer *timer = timers; timer != NULL && sent < DUES_A_ROUND;
         timer = timer->next) {
        if (counted_process(timer) != process->id || !counts_computing(timer) ||
            timer->next_ns == 0)
            continue;
        has_one = true;
        uint64_t now_ns = timer->counted == 0          ? process_ns
                          : timer->counted == task->id ? task_ns
                                                       : 0;
        if (now_ns >= timer->next_ns) {
            send(timer, now_ns);
            sent++;
        }
    }
    process->has_no_cpu_timers = !has_one;
}

void timers_note_computing(struct process *process)
{
    for (int i = ITIMER_REAL + 1; i < ALARMS; i++) {
        struct interval_timer *alarm = &process->alarms[i];
        uint64_t now_ns = alarm->next_ns == 0 ? 0 : alarm_clock_ns(process, i);
        if (alarm->next_ns == 0 || alarm->next_ns > now_ns)
            continue;
        alarm->next_ns = next_expiry(alarm, now_ns);
        timers_send_for_cpu(alarm_signals[i]);
    }
    if (process->rlimits[RLIMIT_CPU][0] != UINT64_MAX && !process->ended)
        look_at_limit(process);
    if (computing_count > 0 && !process->has_no_cpu_timers)
        look_at_cpu_timers(process);
}

bool timers_count_computing(const struct process *process)
{
    return process->alarms[ITIMER_VIRTUAL].next_ns != 0 ||
           process->alarms[ITIMER_PROF].next_ns != 0 ||
           process->rlimits[RLIMIT_CPU][0] != UINT64_MAX ||
           (computing_count > 0 && !process->has_no_cpu_timers);
}

static struct signal_timer *timer_of(int number)
{
    struct signal_timer *timer = number == NUMBER_OF_SLEEP ? NULL : timers;
    int process = process_current()->id;
    while (timer != NULL && (timer->number != number || timer->process != process))
        timer = timer->next;
    return timer;
}

void timers_note_taken(struct process *process, struct signal_info *info)
{
    if (info->number == SIGALRM)
        resume_alarm(&process->alarms[ITIMER_REAL]);
    struct signal_timer *timer = info->code == SI_TIMER ? timer_of((int)info->words[0]) : NULL;
    if (timer == NULL || timer->due.at_ns <= timer->next_ns || timer->interval_ns == 0)
        return;
    uint64_t now_ns = counted_ns(timer);
    uint64_t more =
        now_ns < timer->next_ns ? 0 : (now_ns - timer->next_ns) / timer->interval_ns + 1;
    uint64_t missed = (info->words[0] >> 32) + more;
    timer->missed = missed < INT32_MAX ? (int)missed : INT32_MAX;
    info->words[0] = (uint32_t)timer->number | (uint64_t)timer->missed << 32;
    set_timer(timer, timer->next_ns + more * timer->interval_ns);
}

/* The lowest that the current process does not use. */
static int free_number(void)
{
    uint64_t used[TIMERS_MAX / 64] = {0};
    int process = process_current()->id, number = 0;
    for (const struct signal_timer *timer = timers; timer != NULL; timer = timer->next) {
        if (timer->process == process && timer->number != NUMBER_OF_SLEEP)
            used[timer->number / 64] |= 1ull << timer->number % 64;
    }
    while ((used[number / 64] >> number % 64 & 1) != 0)
        number++;
    return number;
}

static int64_t check_event(const struct timer_event *event)
{
    if (event->notify == SIGEV_NONE)
        return 0;
    if ((event->notify != SIGEV_SIGNAL && event->notify != SIGEV_THREAD &&
         event->notify != SIGEV_THREAD_ID) ||
        event->signal < 1 || event->signal >= SIGNALS)
        return -EINVAL;
    const struct task *task =
        event->notify == SIGEV_THREAD_ID ? task_of(pid_to_id(event->task)) : task_current();
    return task != NULL && task->process == process_current() ? 0 : -EINVAL;
}

/* It is off, and sends no signal. NULL: there is no memory. */
static struct signal_timer *add_timer(int clock, int number)
{
    struct signal_timer *timer = calloc(1, sizeof *timer);
    int process = 0, task = 0;
    if (timer == NULL)
        return NULL;
    if (clock_counts_cpu(clock, &process, &task))
        clock = task != 0 ? CLOCK_THREAD_CPUTIME_ID : CLOCK_PROCESS_CPUTIME_ID;
    *timer = (struct signal_timer){.next = timers,
                                   .process = process_current()->id,
                                   .number = number,
                                   .clock = clock,
                                   .counted = task,
                                   .counted_process = (unsigned)process & 0x3fffffffu};
    timers = timer;
    timer_count += number != NUMBER_OF_SLEEP; /* sleepers must not use up root's reserve */
    computing_count += counts_computing(timer);
    return timer;
}

static uint64_t count_timers(uint32_t user)
{
    uint64_t count = 0;
    for (const struct signal_timer *timer = timers; timer != NULL; timer = timer->next)
        count +=
            timer->number != NUMBER_OF_SLEEP && census_user(process_of(timer->process)) == user;
    return count;
}

int64_t linux_timer_create(int clock, uint64_t event_at, uint64_t number_at)
{
    struct timer_event event = {.signal = SIGALRM};
    if (event_at != 0 && !program_take(&event, event_at, sizeof event))
        return -EFAULT;
    int64_t error = clock_check_for_timer(clock);
    error = error != 0 ? error : check_event(&event);
    if (error != 0)
        return error;
    if (!shortage_admits(SHORTAGE_TIMERS, timer_count, 1, TIMERS_MAX, count_timers))
        return -EAGAIN;
    int number = free_number();
    if (!program_give(number_at, &number, sizeof number))
        return -EFAULT;
    struct signal_timer *timer = add_timer(clock, number);
    if (timer == NULL)
        return -EAGAIN;
    timer->signal = event.notify == SIGEV_NONE ? 0 : event.signal;
    timer->task = event.notify == SIGEV_THREAD_ID ? pid_to_id(event.task) : 0;
    timer->value = event_at != 0 ? event.value : (uint64_t)number;
    return 0;
}

static struct linux_timer_setting reported_of(const struct signal_timer *timer)
{
    uint64_t now_ns = counted_ns(timer), next_ns = timer->next_ns;
    if (next_ns != 0 && next_ns <= now_ns && timer->interval_ns != 0)
        next_ns += ((now_ns - next_ns) / timer->interval_ns + 1) * timer->interval_ns;
    return (struct linux_timer_setting){.interval = linux_time_of(timer->interval_ns),
                                        .value =
                                            linux_time_of(next_ns > now_ns ? next_ns - now_ns : 0)};
}

int64_t linux_timer_gettime(int number, uint64_t user_at)
{
    const struct signal_timer *timer = timer_of(number);
    if (timer == NULL)
        return -EINVAL;
    const struct linux_timer_setting setting = reported_of(timer);
    return program_give(user_at, &setting, sizeof setting) ? 0 : -EFAULT;
}

int64_t linux_timer_settime(int number, int flags, uint64_t new, uint64_t old)
{
    struct signal_timer *timer = timer_of(number);
    struct linux_timer_setting wanted;
    if (new == 0)
        return -EINVAL;
    if (!program_take(&wanted, new, sizeof wanted))
        return -EFAULT;
    if (timer == NULL || !time_is_valid(&wanted.value) || !time_is_valid(&wanted.interval))
        return -EINVAL;
    const struct linux_timer_setting before = reported_of(timer);
    bool absolute = (flags & TIMER_ABSTIME) != 0;
    timer->missed = 0;
    uint64_t value_ns = ns_of(&wanted.value);
    timer->interval_ns = value_ns == 0 ? 0 : ns_of(&wanted.interval);
    timer->timeline = timeline_of_clock(timer->clock, absolute) & 3u;
    const uint64_t now_ns = counted_ns(timer);
    set_timer(timer, value_ns == 0 || absolute ? value_ns : now_ns + value_ns);
    if (counts_computing(timer) && value_ns != 0 && timer->next_ns <= now_ns)
        send(timer, now_ns); /* its clock may never advance again */
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}

int64_t linux_timer_getoverrun(int number)
{
    const struct signal_timer *timer = timer_of(number);
    return timer == NULL ? -EINVAL : timer->missed;
}

static void remove_timer(struct signal_timer **link)
{
    struct signal_timer *timer = *link;
    due_set(&timer->due, DUE_SIGNAL, 0);
    if (timer->number != NUMBER_OF_SLEEP)
        shortage_released(SHORTAGE_TIMERS, --timer_count, TIMERS_MAX);
    computing_count -= counts_computing(timer);
    *link = timer->next;
    free(timer);
}

static void delete_timer(const struct signal_timer *timer)
{
    struct signal_timer **link = &timers;
    while (*link != timer)
        link = &(*link)->next;
    remove_timer(link);
}

int64_t linux_timer_delete(int number)
{
    const struct signal_timer *timer = timer_of(number);
    if (timer == NULL)
        return -EINVAL;
    delete_timer(timer);
    return 0;
}

int64_t timers_wait_for_cpu(int clock, uint64_t until_ns)
{
    struct signal_timer *timer = add_timer(clock, NUMBER_OF_SLEEP);
    int64_t error = 0;
    if (timer == NULL)
        return -ENOMEM;
    if (until_ns > counted_ns(timer))
        set_timer(timer, until_ns);
    while (timer->next_ns != 0 && error == 0)
        error = task_wait(timer, ABI_NEVER);
    delete_timer(timer);
    return error;
}

void alarms_end(struct process *process)
{
    due_set(&process->alarms[ITIMER_REAL].due, DUE_ALARM, 0);
}

void timers_end(const struct process *process)
{
    for (struct signal_timer **link = &timers; *link != NULL;) {
        if ((*link)->process == process->id)
            remove_timer(link);
        else
            link = &(*link)->next;
    }
}

struct table_use table_use_timers(void)
{
    return (struct table_use){timer_count, TIMERS_MAX};
}
