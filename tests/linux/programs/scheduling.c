/* Niceness and classes of scheduling: each thread's own, what children get, who may raise them. */
#include <pthread.h>
#include <sched.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "try.h"

#define NOBODY 65534
#define NO_TASK 0x7ffffff0

struct attributes {
    uint32_t bytes, class;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t rest[8];
};

static const struct sched_param none = {0}, one = {1};

static void *be_nicer(void *argument)
{
    TRY(getpriority(PRIO_PROCESS, 0));
    TRY(sched_getscheduler(0));
    TRY(setpriority(PRIO_PROCESS, 0, 100));
    TRY(getpriority(PRIO_PROCESS, 0));
    return argument;
}

static void test_classes(void)
{
    struct timespec turn;
    pthread_t thread;
    TRY(sched_setscheduler(0, SCHED_BATCH | SCHED_RESET_ON_FORK, &none));
    TRY(sched_setparam(0, &none));
    TRY(sched_getscheduler(0));
    pthread_create(&thread, NULL, be_nicer, NULL);
    pthread_join(thread, NULL);
    TRY(getpriority(PRIO_PROCESS, 0));
    TRY(sched_setparam(0, &one));
    TRY(sched_setparam(-1, &none));
    TRY(sched_setparam(NO_TASK, &none));
    TRY(sched_setparam(0, BAD_ADDRESS));
    TRY(sched_setscheduler(0, 4, &none));
    TRY(sched_rr_get_interval(0, &turn));
    TRY(sched_rr_get_interval(NO_TASK, &turn));
    TRY(sched_rr_get_interval(0, BAD_ADDRESS));
}

static void test_attributes(void)
{
    struct attributes wanted = {.bytes = sizeof wanted, .flags = 1, .nice = 19}, told = {0};
    TRY(syscall(SYS_sched_setattr, 0, &wanted, 0));
    TRY(syscall(SYS_sched_getattr, 0, &told, 48, 0));
    printf("%u bytes, class %u, flags %d, nice %d\n", told.bytes, told.class, (int)told.flags,
           told.nice);
    TRY(syscall(SYS_sched_getattr, 0, &told, 47, 0));
    TRY(syscall(SYS_sched_setattr, 0, &wanted, 1));
    wanted.rest[7] = 1;
    TRY(syscall(SYS_sched_setattr, 0, &wanted, 0));
    printf("it knows %u bytes\n", wanted.bytes);
}

static void test_ended(void)
{
    siginfo_t info;
    pid_t child = fork();
    if (child == 0)
        _exit(0);
    TRY(waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT));
    TRY(getpriority(PRIO_PROCESS, (id_t)child));
    TRY(setpriority(PRIO_PROCESS, (id_t)child, 19));
    TRY(waitid(P_PID, (id_t)child, &info, WEXITED));
    TRY(getpriority(PRIO_PROCESS, (id_t)child));
}

static void test_rights(void)
{
    TRY(setrlimit(RLIMIT_NICE, &(struct rlimit){0, 0}));
    TRY(setrlimit(RLIMIT_RTPRIO, &(struct rlimit){0, 0}));
    if (getuid() == 0 && setuid(NOBODY) != 0)
        return;
    TRY(setpriority(PRIO_PROCESS, 0, 10));
    TRY(sched_setscheduler(0, SCHED_OTHER, &none));
    TRY(sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &one));
    TRY(sched_setscheduler(0, SCHED_IDLE | SCHED_RESET_ON_FORK, &none));
    TRY(sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &none));
}

int main(void)
{
    TRY(setpriority(PRIO_PROCESS, 0, 18));
    test_classes();
    test_attributes();
    test_ended();
    test_rights();
    return 0;
}
