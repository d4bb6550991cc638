/* Timers and sleeps on CPU clocks, clocks that have neither, and who gets an alarm. */
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>

#include "said.h"

static const struct timespec moment = {.tv_nsec = 20000000};
static volatile sig_atomic_t is_computing, is_done, signal_code;

static void *compute(void *nothing)
{
    while (!is_done)
        is_computing = 1;
    return nothing;
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    (void)number, (void)context;
    signal_code = info->si_code;
    is_done = 1;
}

static long ns_on(clockid_t clock)
{
    struct timespec now = {0};
    clock_gettime(clock, &now);
    return now.tv_sec * 1000000000L + now.tv_nsec;
}

static void wait_on(clockid_t clock, const sigset_t *alarm)
{
    timer_t timer;
    const struct itimerspec soon = {.it_value = moment};
    const long before_ns = ns_on(clock);
    SAY(clock_nanosleep(clock, 0, &moment, NULL));
    SAY(timer_create(clock, NULL, &timer));
    SAY(timer_settime(timer, 0, &soon, NULL));
    SAY(sigwaitinfo(alarm, NULL));
    SAY(ns_on(clock) - before_ns >= 2 * moment.tv_nsec);
    SAY(timer_delete(timer));
}

static void count_a_child(const sigset_t *alarm)
{
    const struct itimerspec at_once = {.it_value.tv_nsec = 10000000};
    clockid_t clock;
    timer_t timer;
    const pid_t child = fork();
    if (child == 0)
        compute(NULL);
    SAY(clock_getcpuclockid(child, &clock));
    wait_on(clock, alarm);
    SAY(kill(child, SIGSTOP) == 0 && waitpid(child, NULL, WUNTRACED) == child);
    SAY(timer_create(clock, NULL, &timer));
    SAY(timer_settime(timer, 0, &at_once, NULL));
    SAY(sigtimedwait(alarm, NULL, &moment));
    SAY(timer_settime(timer, TIMER_ABSTIME, &at_once, NULL));
    SAY(sigwaitinfo(alarm, NULL));
    SAY(kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child);
    SAY(timer_create(clock, NULL, &timer));
}

static _Thread_local volatile sig_atomic_t own_alarms;
static volatile sig_atomic_t all_alarms;

static void on_alarm(int number)
{
    (void)number;
    own_alarms++;
    all_alarms++;
}

static void alarm_the_main_thread(void)
{
    const struct itimerval soon = {.it_value.tv_usec = 1000};
    pthread_t thread;
    (void)signal(SIGALRM, on_alarm);
    SAY(pthread_create(&thread, NULL, compute, NULL));
    while (!is_computing)
        nanosleep(&moment, NULL);
    SAY(setitimer(ITIMER_REAL, &soon, NULL));
    while (all_alarms == 0)
        nanosleep(&moment, NULL);
    SAY(own_alarms);
    is_done = 1;
    SAY(pthread_join(thread, NULL));
    is_done = 0;
}

int main(void)
{
    sigset_t alarm;
    pthread_t thread;
    clockid_t clock;
    timer_t timer;
    alarm_the_main_thread();
    sigemptyset(&alarm);
    sigaddset(&alarm, SIGALRM);
    sigprocmask(SIG_BLOCK, &alarm, NULL);
    count_a_child(&alarm);
    SAY(pthread_create(&thread, NULL, compute, NULL));
    SAY(pthread_getcpuclockid(thread, &clock));
    wait_on(clock, &alarm);
    wait_on(CLOCK_PROCESS_CPUTIME_ID, &alarm);

    const struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
    const struct itimerval soon = {.it_value.tv_usec = 1000};
    SAY(sigaction(SIGPROF, &action, NULL));
    SAY(setitimer(ITIMER_PROF, &soon, NULL));
    SAY(pthread_join(thread, NULL));
    SAY(signal_code == SI_KERNEL);

    SAY(pthread_getcpuclockid(pthread_self(), &clock));
    SAY(syscall(SYS_clock_nanosleep, clock, 0, &moment, NULL));
    for (clock = CLOCK_MONOTONIC_RAW; clock <= CLOCK_MONOTONIC_COARSE; clock++) {
        SAY(syscall(SYS_clock_nanosleep, clock, 0, &moment, NULL));
        SAY(timer_create(clock, NULL, &timer));
    }
    return 0;
}
