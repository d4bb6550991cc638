/* SCHED_FIFO, SCHED_RR and priority inheritance. It needs root and one CPU.
 *
 *   realtime [CASE]   runs all cases or one, and prints "done"
 *   realtime loop     computes for ever at priority 99
 *   realtime try      prints the errors of three privileged calls
 *   realtime hold     keeps an inherited priority, and prints it for each line of input
 *
 * A case begins at priority 1, so a thread that it starts runs at once, until it blocks. */
#include <errno.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUIRE(condition) require(condition, #condition, __LINE__)
#define MS 1000000L

enum { STAT_PRIORITY = 18, STAT_RT_PRIORITY = 40, STAT_POLICY = 41 };

static char order[32];
static _Atomic int noted;
static _Atomic long steps;
static uint32_t outer, inner, condition;
static sem_t semaphore;

static void require(bool holds, const char *text, int line)
{
    if (holds)
        return;
    printf("line %d: %s (order \"%s\", errno %d)\n", line, text, order, errno);
    exit(1);
}

static int become(int policy, int priority)
{
    return sched_setscheduler(0, policy, &(struct sched_param){priority}) == 0 ? 0 : errno;
}

static long stat_field(int number)
{
    char word[64];
    FILE *file = fopen("/proc/thread-self/stat", "r");
    REQUIRE(file != NULL);
    for (int i = 0; i < number; i++)
        REQUIRE(fscanf(file, "%63s", word) == 1);
    (void)fclose(file);
    return strtol(word, NULL, 10);
}

static long effective(void)
{
    return -1 - stat_field(STAT_PRIORITY);
}

static long clock_ns(clockid_t clock)
{
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000 * MS + time.tv_nsec;
}

static void compute(long ns)
{
    const long end_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID) + ns;
    while (clock_ns(CLOCK_THREAD_CPUTIME_ID) < end_ns) {
        for (volatile int i = 0; i < 20000; i++) {
        }
    }
}

static int futex(uint32_t *word, int operation, uint32_t value, uintptr_t time, uint32_t *other)
{
    return syscall(SYS_futex, word, operation, value, time, other, 0) < 0 ? errno : 0;
}

static int lock(uint32_t *word)
{
    return futex(word, FUTEX_LOCK_PI, 0, 0, NULL);
}

static int unlock(uint32_t *word)
{
    return futex(word, FUTEX_UNLOCK_PI, 0, 0, NULL);
}

static pthread_t start_as(int policy, int priority, void *(*entry)(void *), char name)
{
    pthread_attr_t attributes;
    pthread_t thread;
    pthread_attr_init(&attributes);
    pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED);
    pthread_attr_setschedpolicy(&attributes, policy);
    pthread_attr_setschedparam(&attributes, &(struct sched_param){priority});
    REQUIRE(pthread_create(&thread, &attributes, entry, (void *)(uintptr_t)name) == 0);
    return thread;
}

static pthread_t start(int priority, void *(*entry)(void *), char name)
{
    return start_as(SCHED_FIFO, priority, entry, name);
}

static int status_of(void (*child)(void))
{
    int status;
    if (fork() == 0) {
        child();
        _exit(0);
    }
    REQUIRE(wait(&status) > 0);
    return status;
}

static bool order_is(const char *expected)
{
    return strcmp(order, expected) == 0;
}

/* --- Threads ---------------------------------------------------------------------------------- */

static void *note(void *name)
{
    order[noted++] = (char)(uintptr_t)name;
    return NULL;
}

static void on_signal(int number)
{
    order[noted++] = number == SIGXCPU ? 'X' : '!';
}

static void *spin(void *unused)
{
    while (++steps != 0) {
    }
    return unused;
}

static void *note_and_spin(void *name)
{
    while (noted < 4) {
        if (noted % 2 == (char)(uintptr_t)name - 'a')
            note(name);
    }
    return NULL;
}

static void *await_semaphore(void *name)
{
    sem_wait(&semaphore);
    return note(name);
}

static void *take_inner(void *name)
{
    REQUIRE(lock(&inner) == 0 && (inner & FUTEX_TID_MASK) == (uint32_t)gettid());
    note(name);
    REQUIRE(unlock(&inner) == 0);
    return NULL;
}

static void *take_both(void *name)
{
    REQUIRE(lock(&outer) == 0);
    take_inner(name);
    REQUIRE(unlock(&outer) == 0);
    return NULL;
}

static void *time_out(void *name)
{
    const long ns = clock_ns(CLOCK_REALTIME) + 30 * MS;
    const struct timespec until = {ns / (1000 * MS), ns % (1000 * MS)};
    REQUIRE(futex(&outer, FUTEX_LOCK_PI, 0, (uintptr_t)&until, NULL) == ETIMEDOUT);
    return note(name);
}

static void *exit_with_inner(void *name)
{
    REQUIRE(lock(&inner) == 0);
    return await_semaphore(name);
}

static void *await_requeue(void *name)
{
    REQUIRE(futex(&condition, FUTEX_WAIT_REQUEUE_PI, 0, 0, &inner) == 0);
    note(name);
    REQUIRE(unlock(&inner) == 0);
    return NULL;
}

/* --- Cases ------------------------------------------------------------------------------------ */

static void has_inherited(void)
{
    REQUIRE(stat_field(STAT_POLICY) == SCHED_RR && stat_field(STAT_RT_PRIORITY) == 7);
}

static void was_reset(void)
{
    REQUIRE(sched_getscheduler(0) == SCHED_OTHER && stat_field(STAT_PRIORITY) == 20);
}

static void attributes(void)
{
    enum { POLICY = 1, PRIORITY = 5, WORDS = 12, DEADLINE = 6 };
    uint32_t set[WORDS] = {sizeof set, [POLICY] = SCHED_RR, [PRIORITY] = 7}, got[WORDS];
    struct timespec quantum;
    struct sched_param parameter;
    REQUIRE(become(SCHED_FIFO, 0) == EINVAL && become(SCHED_RR, 100) == EINVAL);
    REQUIRE(become(DEADLINE, 0) == EINVAL);
    REQUIRE(sched_rr_get_interval(0, &quantum) == 0 && quantum.tv_nsec == 0);
    REQUIRE(syscall(SYS_sched_setattr, 0, set, 0) == 0);
    REQUIRE(syscall(SYS_sched_getattr, 0, got, sizeof got, 0) == 0);
    REQUIRE(memcmp(set, got, sizeof got) == 0);
    REQUIRE(sched_getparam(0, &parameter) == 0 && parameter.sched_priority == 7);
    REQUIRE(sched_rr_get_interval(0, &quantum) == 0 && quantum.tv_nsec == 100 * MS);
    REQUIRE(status_of(has_inherited) == 0);
    REQUIRE(become(SCHED_RR | SCHED_RESET_ON_FORK, 7) == 0 && status_of(was_reset) == 0);
}

static void permissions(void)
{
    struct rlimit none = {0, 0};
    REQUIRE(become(SCHED_FIFO, 30) == 0);
    REQUIRE(setrlimit(RLIMIT_RTPRIO, &(struct rlimit){10, 10}) == 0 && setuid(65534) == 0);
    REQUIRE(become(SCHED_FIFO, 31) == EPERM && become(SCHED_RR, 20) == 0);
    REQUIRE(become(SCHED_OTHER, 0) == 0 && become(SCHED_FIFO, 11) == EPERM);
    REQUIRE(become(SCHED_FIFO, 10) == 0 && setrlimit(RLIMIT_RTPRIO, &none) == 0);
    REQUIRE(become(SCHED_RR, 5) == EPERM && become(SCHED_FIFO, 5) == 0);
}

static void preemption(void)
{
    start(1, note, 'b');
    start(2, note, 'a');
    compute(30 * MS);
    REQUIRE(order_is("a"));
    sched_yield();
    REQUIRE(order_is("ab"));
}

static void changes(void)
{
    REQUIRE(become(SCHED_FIFO, 50) == 0);
    const pthread_t raised = start(10, note, 'c'), same = start(20, note, 'b');
    const pthread_t lowered = start(30, note, 'a');
    pthread_setschedprio(raised, 20);
    pthread_setschedprio(lowered, 20);
    pthread_setschedprio(same, 20);
    REQUIRE(become(SCHED_FIFO, 20) == 0 && order_is(""));
    REQUIRE(become(SCHED_FIFO, 19) == 0 && order_is("abc"));
}

static void round_robin(void)
{
    REQUIRE(become(SCHED_FIFO, 50) == 0);
    start_as(SCHED_RR, 10, note_and_spin, 'a');
    start_as(SCHED_RR, 10, note_and_spin, 'b');
    REQUIRE(become(SCHED_FIFO, 1) == 0 && strncmp(order, "abab", 4) == 0);
    REQUIRE(clock_ns(CLOCK_PROCESS_CPUTIME_ID) > 150 * MS);
}

static void timers(void)
{
    const int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    uint64_t count;
    REQUIRE(become(SCHED_FIFO, 50) == 0);
    start(10, spin, 0);
    timerfd_settime(timer, 0, &(struct itimerspec){{0, 2 * MS}, {0, 2 * MS}}, NULL);
    /* With ordinary time slices, five periods would pass whenever the other thread runs. */
    for (bool was_on_time = false; !was_on_time;) {
        const long before = steps;
        REQUIRE(read(timer, &count, sizeof count) == sizeof count);
        was_on_time = before != 0 && steps != before && count == 1;
    }
}

static void wakeups(void)
{
    start(10, await_semaphore, 'd');
    start(30, await_semaphore, 'a');
    start(20, await_semaphore, 'c');
    start(30, await_semaphore, 'b');
    for (int i = 0; i < 4; i++)
        sem_post(&semaphore);
    REQUIRE(order_is("abcd"));
}

static void chain(void)
{
    REQUIRE(lock(&inner) == 0);
    start(10, take_both, 'a');
    start(20, take_inner, 'c');
    const pthread_t top = start(30, take_both, 'b');
    REQUIRE(effective() == 30 && stat_field(STAT_RT_PRIORITY) == 1);
    REQUIRE(lock(&outer) == EDEADLK);
    REQUIRE(pthread_setschedprio(top, 5) == 0 && effective() == 20);
    REQUIRE(pthread_setschedprio(top, 40) == 0 && effective() == 40);
    REQUIRE(unlock(&inner) == 0 && noted == 3 && order[0] == 'a' && effective() == 1);
}

static void waiter_times_out(void)
{
    REQUIRE(lock(&inner) == 0);
    start(10, take_both, 'b');
    pthread_join(start(30, time_out, 'a'), NULL);
    REQUIRE(effective() == 10 && unlock(&inner) == 0 && order_is("ab"));
}

static void waiter_gets_signal(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = on_signal}, NULL);
    REQUIRE(lock(&inner) == 0);
    pthread_kill(start(10, take_inner, 'a'), SIGUSR1);
    sched_yield();
    REQUIRE(effective() == 10 && unlock(&inner) == 0 && order_is("!a"));
}

static void waiter_dies(void)
{
    uint32_t *word = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(lock(word) == 0);
    const pid_t child = fork();
    if (child == 0)
        _exit(lock(word));
    REQUIRE(sched_setparam(child, &(struct sched_param){30}) == 0);
    REQUIRE(become(SCHED_OTHER, 0) == 0 && effective() == 30 && status_of(was_reset) == 0);
    REQUIRE(kill(child, SIGKILL) == 0 && wait(NULL) == child);
    was_reset();
}

static void owner_dies(void)
{
    start(5, exit_with_inner, 'a');
    start(10, take_inner, 'c');
    start(20, take_inner, 'b');
    sem_post(&semaphore);
    REQUIRE(order_is("abc"));
}

static void requeue(void)
{
    start(10, await_requeue, 'c');
    start(30, await_requeue, 'a');
    start(20, await_requeue, 'b');
    REQUIRE(lock(&inner) == 0 && futex(&condition, FUTEX_CMP_REQUEUE_PI, 1, 9, &inner) == 0);
    REQUIRE(effective() == 30 && unlock(&inner) == 0 && order_is("abc") && effective() == 1);
}

static void exceed_hard_limit(void)
{
    REQUIRE(setrlimit(RLIMIT_RTTIME, &(struct rlimit){20000, 20000}) == 0);
    spin(NULL);
}

static void rttime(void)
{
    REQUIRE(status_of(exceed_hard_limit) == SIGKILL);
    sigaction(SIGXCPU, &(struct sigaction){.sa_handler = on_signal}, NULL);
    REQUIRE(setrlimit(RLIMIT_RTTIME, &(struct rlimit){250000, RLIM_INFINITY}) == 0);
    for (int i = 0; i < 30; i++) {
        compute(10 * MS);
        usleep(10000);
    }
    REQUIRE(noted == 0);
    while (noted == 0) {
    }
    REQUIRE(order_is("X"));
}

static void throttling(void)
{
    start_as(SCHED_OTHER, 0, spin, 0);
    compute(50 * MS);
    REQUIRE(steps == 0);
    while (steps == 0)
        sched_yield();
}

static void tracer(void)
{
    const pid_t child = fork();
    if (child == 0)
        _exit(become(SCHED_OTHER, 0) || raise(SIGSTOP));
    REQUIRE(waitpid(child, NULL, WUNTRACED) == child);
    const bool is_stopped =
        ptrace(PTRACE_ATTACH, child, 0, 0) == 0 && ptrace(PTRACE_SETOPTIONS, child, 0, 0) == 0;
    REQUIRE(kill(child, SIGKILL) == 0 && is_stopped);
}

static const struct {
    const char *name;
    void (*run)(void);
} cases[] = {
#define CASE(name)  \
    {               \
#name, name \
    }
    CASE(attributes),       CASE(permissions),
    CASE(preemption),       CASE(changes),
    CASE(round_robin),      CASE(timers),
    CASE(wakeups),          CASE(chain),
    CASE(waiter_times_out), CASE(waiter_gets_signal),
    CASE(waiter_dies),      CASE(owner_dies),
    CASE(requeue),          CASE(rttime),
    CASE(throttling),       CASE(tracer),
};

static void try_privileges(void)
{
    static char memory[9 << 20];
    printf("%d ", become(SCHED_FIFO, 40));
    printf("%d ", mlock2(memory, sizeof memory, MLOCK_ONFAULT) == 0 ? 0 : errno);
    printf("%d\n", setrlimit(RLIMIT_RTPRIO, &(struct rlimit){99, 99}) == 0 ? 0 : errno);
}

static void hold(void)
{
    REQUIRE(lock(&inner) == 0);
    start(10, take_both, 'a');
    start(30, take_both, 'b');
    while (getchar() == '\n')
        printf("%ld\n", effective());
    REQUIRE(unlock(&inner) == 0 && order_is("ab"));
    was_reset();
}

int main(int count, char **words)
{
    const char *name = count > 1 ? words[1] : "";
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    sem_init(&semaphore, 0, 0);
    if (strcmp(name, "try") == 0)
        try_privileges();
    if (strcmp(name, "hold") == 0)
        hold();
    if (strcmp(name, "loop") == 0) {
        REQUIRE(become(SCHED_FIFO, 99) == 0);
        printf("%d\n", getpid());
        spin(NULL);
    }
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (*name != 0 && strcmp(name, cases[i].name) != 0)
            continue;
        usleep(60000); /* so that no throttling is left from the last case */
        REQUIRE(become(SCHED_FIFO, 1) == 0);
        if (status_of(cases[i].run) != 0)
            printf("%s failed\n", cases[i].name);
    }
    puts("done");
    return 0;
}
