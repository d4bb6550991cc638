/* Two threads that wake each other hold nobody up. It needs root and one CPU.
 *
 *   ping_pong thread|realtime|sleep|timer   wakes a third thread in that way, and prints for how
 *                                           many round trips it has waited each time
 *   ping_pong echo                          a third thread copies its input to its output */
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { WAKE_UPS = 60, ROUND_TRIPS_BETWEEN = 5, SLEEP_NS = 2300000, SECOND_NS = 1000000000 };

static const char *mode;
static sem_t ping, pong, call;
static _Atomic long due_ns;   /* of the third thread; 0: it is not due */
static _Atomic long overtook; /* round trips that began since then */
static _Atomic bool wants_call;

static bool is_mode(const char *name)
{
    return strcmp(mode, name) == 0;
}

static void require(bool holds, const char *what)
{
    if (holds)
        return;
    perror(what);
    exit(1);
}

static long clock_ns(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * SECOND_NS + time.tv_nsec;
}

static void *answer(void *unused)
{
    while (sem_wait(&ping) == 0)
        sem_post(&pong);
    return unused;
}

static void *ask(void *unused)
{
    for (long count = 1;; count++) {
        if (count % ROUND_TRIPS_BETWEEN == 0 && wants_call) {
            wants_call = false;
            due_ns = 1;
            sem_post(&call);
        }
        overtook += due_ns != 0 && clock_ns() >= due_ns;
        sem_post(&ping);
        if (sem_wait(&pong) != 0)
            return unused;
    }
}

static void wait_for_clock(int timer)
{
    const long at_ns = clock_ns() + SLEEP_NS;
    const struct itimerspec at = {.it_value = {at_ns / SECOND_NS, at_ns % SECOND_NS}};
    uint64_t expiries;
    due_ns = at_ns;
    if (is_mode("sleep")) {
        require(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at.it_value, NULL) == 0, "sleep");
        return;
    }
    require(timerfd_settime(timer, TFD_TIMER_ABSTIME, &at, NULL) == 0, "timerfd_settime");
    require(read(timer, &expiries, sizeof expiries) > 0, "read");
}

static void print_waits(void)
{
    const int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    long waits[WAKE_UPS];
    if (is_mode("realtime"))
        require(sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}) == 0, "SCHED_FIFO");
    for (int i = 0; i < WAKE_UPS; i++) {
        overtook = 0;
        if (is_mode("sleep") || is_mode("timer")) {
            wait_for_clock(timer);
        } else {
            wants_call = true;
            require(sem_wait(&call) == 0, "sem_wait");
        }
        due_ns = 0;
        waits[i] = overtook;
    }
    for (int i = 0; i < WAKE_UPS; i++)
        printf("%ld\n", waits[i]);
}

int main(int count, char **arguments)
{
    pthread_t thread;
    mode = count > 1 ? arguments[1] : "thread";
    sem_init(&ping, 0, 0);
    sem_init(&pong, 0, 0);
    sem_init(&call, 0, 0);
    require(pthread_create(&thread, NULL, answer, NULL) == 0, "pthread_create");
    require(pthread_create(&thread, NULL, ask, NULL) == 0, "pthread_create");
    if (!is_mode("echo")) {
        print_waits();
        return 0;
    }
    for (char byte; read(STDIN_FILENO, &byte, 1) == 1;)
        require(write(STDOUT_FILENO, &byte, 1) == 1, "write");
    return 0;
}
