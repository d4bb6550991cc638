/* Timers that send signals: to who sleeps, to who computes, once and again, and how often. */
#include <signal.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "try.h"

static volatile sig_atomic_t caught, last, value;

static void handle(int number, siginfo_t *info, void *context)
{
    (void)context;
    caught++;
    last = number;
    value = info->si_code == SI_TIMER ? info->si_value.sival_int : -1;
}

static void wait_for(int count)
{
    while (caught < count)
        ;
    printf("signal %d, value %d\n", (int)last, (int)value);
    caught = 0;
}

static void test_alarm(void)
{
    const struct itimerval soon = {.it_value.tv_usec = 20000}, none = {0},
                           wrong = {.it_value.tv_usec = 1000000},
                           often = {.it_value.tv_usec = 1000, .it_interval.tv_usec = 5000};
    struct itimerval before;
    TRY(alarm(100));
    TRY(alarm(0));
    TRY(setitimer(ITIMER_REAL, &soon, NULL));
    wait_for(1);
    TRY(setitimer(ITIMER_REAL, &often, NULL)); /* its first signal may come before the pause */
    TRY(pause());
    TRY(setitimer(ITIMER_REAL, &none, NULL));
    wait_for(1);
    TRY(setitimer(ITIMER_REAL, &often, NULL));
    wait_for(3);
    TRY(setitimer(ITIMER_REAL, &none, &before));
    caught = 0; /* the timer may have fired again before it was stopped */
    printf("every %ld us\n", (long)before.it_interval.tv_usec);
    TRY(setitimer(ITIMER_VIRTUAL, &soon, NULL));
    wait_for(1);
    TRY(setitimer(ITIMER_PROF, &soon, NULL));
    wait_for(1);
    TRY(setitimer(ITIMER_REAL, &wrong, NULL));
    TRY(setitimer(3, &soon, NULL));
    TRY(setitimer(ITIMER_REAL, BAD_ADDRESS, NULL));
    TRY(getitimer(ITIMER_REAL, BAD_ADDRESS));
}

static void test_timers(void)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1};
    const struct itimerspec soon = {.it_value.tv_nsec = 20000000},
                            past = {.it_value.tv_nsec = 1, .it_interval.tv_sec = 1000000},
                            wrong = {.it_value.tv_nsec = -1};
    struct itimerspec told;
    timer_t timer, other;
    event.sigev_value.sival_int = 7;
    TRY(timer_create(CLOCK_MONOTONIC, &event, &timer));
    event.sigev_value.sival_int = 8;
    TRY(timer_create(CLOCK_PROCESS_CPUTIME_ID, &event, &other));
    TRY(timer_settime(timer, 0, &soon, NULL));
    wait_for(1);
    TRY(timer_settime(other, 0, &soon, NULL));
    wait_for(1);
    TRY(timer_settime(timer, TIMER_ABSTIME, &past, NULL));
    wait_for(1);
    TRY(timer_gettime(timer, &told));
    printf("every %ld s\n", (long)told.it_interval.tv_sec);
    TRY(timer_settime(timer, 0, &wrong, NULL));
    TRY(timer_getoverrun(other));
    TRY(timer_delete(timer));
    event.sigev_signo = 99;
    TRY(timer_create(CLOCK_MONOTONIC, &event, &timer));
    TRY(timer_create(77, NULL, &timer));
}

static void test_sleep(void)
{
    const struct timespec short_time = {.tv_nsec = 5000000}, wrong = {.tv_nsec = -1},
                          past = {.tv_sec = 1};
    const struct timespec long_time = {.tv_sec = 100};
    struct timespec left = {0}, now;
    TRY(nanosleep(&short_time, NULL));
    TRY(nanosleep(&wrong, NULL));
    TRY(nanosleep(BAD_ADDRESS, NULL));
    TRY(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &past, NULL));
    TRY(clock_nanosleep(99, 0, &short_time, NULL));
    TRY(alarm(1));
    TRY(nanosleep(&long_time, &left));
    printf("left %d\n", left.tv_sec == 98 || left.tv_sec == 99);
    TRY(clock_gettime(99, &now));
    TRY(clock_gettime(CLOCK_REALTIME, &now));
    printf("%d\n", now.tv_sec > 1700000000);
    TRY(clock_getres(CLOCK_MONOTONIC, NULL));
}

/* Sleeps that are over before they begin do not keep a timer waiting. */
static void test_shortest_sleep(void)
{
    caught = 0;
    TRY(setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 1}, NULL));
    for (int i = 0; i < 10; i++)
        (void)nanosleep(&(struct timespec){.tv_nsec = 100}, NULL);
    printf("caught %d\n", (int)caught);
}

/* It only reads: on Linux this is the machine's clock. */
static void test_steering(void)
{
    struct timex told = {0};
    time_t before = time(NULL);
    TRY(adjtimex(&told) >= 0);
    printf("%d, %ld\n", told.time.tv_sec >= before, told.tolerance);
    told = (struct timex){0};
    TRY(clock_adjtime(CLOCK_MONOTONIC, &told));
    TRY(clock_adjtime(99, &told));
    TRY(adjtimex(BAD_ADDRESS));
}

int main(void)
{
    struct sigaction action = {.sa_sigaction = handle, .sa_flags = SA_SIGINFO};
    (void)sigaction(SIGALRM, &action, NULL);
    (void)sigaction(SIGVTALRM, &action, NULL);
    (void)sigaction(SIGPROF, &action, NULL);
    (void)sigaction(SIGUSR1, &action, NULL);
    test_alarm();
    test_timers();
    test_sleep();
    test_steering();
    test_shortest_sleep();
    return 0;
}
