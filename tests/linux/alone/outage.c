/* Waits a day in many ways, each in a process that prints its name when the wait ends as it should.
 * test_clocks.py moves the clocks. */
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define DAY_S 86400

static struct itimerspec setting;

static bool by_sleep(int clock, int flags)
{
    return clock_nanosleep(clock, flags, &setting.it_value, NULL) == 0;
}

static bool read_timerfd(int clock, int flags, bool polls)
{
    struct epoll_event event = {.events = EPOLLIN};
    int timer = timerfd_create(clock, 0), epoll = epoll_create1(0);
    uint64_t count;
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &event) != 0 ||
        timerfd_settime(timer, flags, &setting, NULL) != 0 ||
        (polls && epoll_wait(epoll, &event, 1, -1) != 1))
        return false;
    if (read(timer, &count, sizeof count) > 0)
        return count == 1;
    return errno == ECANCELED && epoll_wait(epoll, &event, 1, 0) == 0;
}

static bool by_read(int clock, int flags)
{
    return read_timerfd(clock, flags, false);
}

static bool by_epoll(int clock, int flags)
{
    return read_timerfd(clock, flags, true);
}

static bool by_signal(int clock, int flags)
{
    sigset_t all;
    timer_t timer;
    return sigfillset(&all) == 0 && sigprocmask(SIG_BLOCK, &all, NULL) == 0 &&
           timer_create(clock, NULL, &timer) == 0 &&
           timer_settime(timer, flags, &setting, NULL) == 0 && sigwaitinfo(&all, NULL) == SIGALRM;
}

static bool by_futex(int clock, int flags)
{
    sem_t semaphore;
    (void)flags;
    return sem_init(&semaphore, 0, 0) == 0 &&
           sem_clockwait(&semaphore, clock, &setting.it_value) != 0 && errno == ETIMEDOUT;
}

static bool by_queue(int clock, int flags)
{
    char message[8192];
    mqd_t queue = mq_open("/outage", O_CREAT | O_RDONLY, 0600, NULL);
    (void)clock, (void)flags;
    return mq_timedreceive(queue, message, sizeof message, NULL, &setting.it_value) < 0 &&
           errno == ETIMEDOUT;
}

static void start(const char *name, bool (*waits)(int, int), int clock, int flags)
{
    if (fork() != 0)
        return;
    if (flags != 0)
        clock_gettime(clock, &setting.it_value);
    setting.it_value.tv_sec += DAY_S;
    dprintf(1, "%s%s\n", name, waits(clock, flags) ? "" : "-failed");
    _exit(0);
}

int main(void)
{
    const int cancels = TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET;
    start("cancelled-read", by_read, CLOCK_REALTIME, cancels);
    start("cancelled-epoll", by_epoll, CLOCK_REALTIME, cancels);
    start("wall-sleep", by_sleep, CLOCK_REALTIME, TIMER_ABSTIME);
    start("wall-epoll", by_epoll, CLOCK_REALTIME, TIMER_ABSTIME);
    start("wall-signal", by_signal, CLOCK_REALTIME, TIMER_ABSTIME);
    start("wall-futex", by_futex, CLOCK_REALTIME, TIMER_ABSTIME);
    start("wall-queue", by_queue, CLOCK_REALTIME, TIMER_ABSTIME);
    start("tai-sleep", by_sleep, CLOCK_TAI, TIMER_ABSTIME);
    start("alarm-signal", by_signal, CLOCK_REALTIME_ALARM, TIMER_ABSTIME);
    start("boot-sleep", by_sleep, CLOCK_BOOTTIME, 0);
    start("boot-read", by_read, CLOCK_BOOTTIME, TIMER_ABSTIME);
    start("boot-signal", by_signal, CLOCK_BOOTTIME_ALARM, 0);
    start("relative-sleep", by_sleep, CLOCK_REALTIME, 0);
    start("relative-read", by_read, CLOCK_REALTIME, 0);
    start("monotonic-read", by_read, CLOCK_MONOTONIC, cancels);
    start("monotonic-futex", by_futex, CLOCK_MONOTONIC, TIMER_ABSTIME);
    char asked;
    while (read(0, &asked, 1) == 1)
        dprintf(1, ".\n");
    return 0;
}
