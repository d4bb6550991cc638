/* Scheduling on two CPUs. It needs root.
 *
 *   lending CASE                runs a case, and prints "done"
 *   lending share UID:NICE:MASK...   a child computes for each; prints their percentages of a CPU
 *   lending count               prints its number of CPUs for each line of input
 *
 * The parent is a real-time thread, so only its children are lent. */
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define REQUIRE(condition) require(condition, #condition, __LINE__)
#define MS 1000000L

enum { CHILDREN_MAX = 8, ROUNDS = 20, BATCHES = 3000, BATCH = 10000, LINE_WORDS = 16 };

static volatile uint64_t (*counters)[LINE_WORDS];
static pid_t children[CHILDREN_MAX];
static int count;

static void kill_children(void)
{
    while (count > 0) {
        kill(children[--count], SIGKILL);
        waitpid(children[count], NULL, 0);
    }
}

static void require(bool holds, const char *text, int line)
{
    if (holds)
        return;
    printf("line %d: %s (errno %d)\n", line, text, errno);
    kill_children();
    exit(1);
}

static int pin(pid_t pid, unsigned long mask)
{
    const cpu_set_t set = {{mask}};
    return sched_setaffinity(pid, sizeof set, &set) == 0 ? 0 : errno;
}

static unsigned long mask_of(pid_t pid)
{
    cpu_set_t set;
    REQUIRE(sched_getaffinity(pid, sizeof set, &set) == 0);
    return set.__bits[0];
}

static long read_ns(clockid_t clock)
{
    struct timespec time;
    REQUIRE(clock_gettime(clock, &time) == 0);
    return time.tv_sec * 1000 * MS + time.tv_nsec;
}

static long cpu_ns(pid_t pid)
{
    clockid_t clock;
    REQUIRE(clock_getcpuclockid(pid, &clock) == 0);
    return read_ns(clock);
}

/* Returns when the child has set its user id. */
static void start_as(uid_t user, void (*work)(int))
{
    const int index = count;
    REQUIRE(count < CHILDREN_MAX && (children[index] = fork()) >= 0);
    if (children[count++] == 0) {
        count = 0;
        REQUIRE(setuid(user) == 0);
        counters[index][1] = 1;
        work(index);
        exit(0);
    }
    while (counters[index][1] == 0)
        usleep(1000);
}

static void spin(int index)
{
    for (;;)
        counters[index][0]++;
}

/* Then one of them is lent. */
static void let_compute(void)
{
    for (int i = 0; i < count; i++) {
        for (const long end_ns = cpu_ns(children[i]) + 50 * MS; cpu_ns(children[i]) < end_ns;)
            usleep(20000);
    }
}

static void start_two(void)
{
    start_as(0, spin);
    start_as(0, spin);
    let_compute();
}

static int status_of(int index)
{
    int status;
    REQUIRE(waitpid(children[index], &status, WUNTRACED) == children[index]);
    return status;
}

static bool stands_still(int index)
{
    const uint64_t before = counters[index][0];
    const long before_ns = cpu_ns(children[index]);
    for (volatile int i = 0; i < 200000; i++)
        continue;
    return counters[index][0] == before && cpu_ns(children[index]) == before_ns;
}

/* --- Cases ------------------------------------------------------------------------------------ */

static void masks(void)
{
    REQUIRE(mask_of(0) == 3 && pin(0, 0) == EINVAL && pin(0, 4) == EINVAL);
    REQUIRE(pin(0, 1) == 0 && mask_of(0) == 1 && sched_getcpu() == 0);
    REQUIRE(pin(0, 6) == 0 && mask_of(0) == 2 && sched_getcpu() == 1);
    start_as(0, spin);
    REQUIRE(mask_of(children[0]) == 2 && pin(children[0], ~0ul) == 0 && mask_of(children[0]) == 3);
}

static void increment(int index)
{
    const unsigned cpu = (unsigned)index % 2;
    unsigned reported;
    REQUIRE(pin(0, 1ul << cpu) == 0);
    for (int batch = 0; batch < BATCHES; batch++) {
        for (int i = 0; i < BATCH; i++)
            __asm__ volatile("incq %0" : "+m"(counters[cpu][0]));
        __builtin_ia32_rdtscp(&reported);
        REQUIRE(reported == cpu && (batch % 200 != 0 || sched_getcpu() == (int)cpu));
    }
}

/* Two children on each CPU share a counter without a lock. Only on a node. */
static void exclusion(void)
{
    for (int i = 0; i < 4; i++)
        start_as(0, increment);
    for (int i = 0; i < 4; i++)
        REQUIRE(status_of(i) == 0);
    REQUIRE(counters[0][0] == 2 * BATCHES * BATCH && counters[1][0] == 2 * BATCHES * BATCH);
}

static void priority(void)
{
    start_two();
    REQUIRE(pin(children[0], 1) == 0 && pin(children[1], 2) == 0);
    for (int round = 0; round < ROUNDS; round++) {
        usleep(60000);
        REQUIRE(pin(0, 1ul << round % 2) == 0 && stands_still(round % 2));
    }
}

static void stops(void)
{
    start_two();
    REQUIRE(kill(children[0], SIGSTOP) == 0 && kill(children[1], SIGSTOP) == 0);
    for (int i = 0; i < count; i++)
        REQUIRE(WIFSTOPPED(status_of(i)) && stands_still(i));
    REQUIRE(kill(children[0], SIGCONT) == 0 && kill(children[1], SIGCONT) == 0);
    let_compute();
    for (int i = 0; i < count; i++)
        REQUIRE(ptrace(PTRACE_ATTACH, children[i], 0, 0) == 0 && stands_still(i));
    REQUIRE(WIFSTOPPED(status_of(0)) && WIFSTOPPED(status_of(1)));
}

static void write_number(const char *path, int number)
{
    FILE *file = fopen(path, "w");
    REQUIRE(file != NULL && fprintf(file, "%d", number) > 0 && fclose(file) == 0);
}

static void freezer(void)
{
    REQUIRE(mkdir("/sys/fs/cgroup/lending", 0755) == 0 && chdir("/sys/fs/cgroup/lending") == 0);
    start_two();
    for (int i = 0; i < count; i++)
        write_number("cgroup.procs", children[i]);
    write_number("cgroup.freeze", 1);
    REQUIRE(stands_still(0) && stands_still(1));
}

static void limits(void)
{
    start_two();
    for (int i = 0; i < count; i++)
        REQUIRE(prlimit(children[i], RLIMIT_CPU, &(struct rlimit){1, RLIM_INFINITY}, NULL) == 0);
    REQUIRE(WTERMSIG(status_of(0)) == SIGXCPU && WTERMSIG(status_of(1)) == SIGXCPU);
    struct rusage usage;
    REQUIRE(getrusage(RUSAGE_CHILDREN, &usage) == 0);
    REQUIRE(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec >= 1);
}

static void states(void)
{
    start_two();
    for (int i = 0; i < count; i++) {
        char path[32], state;
        snprintf(path, sizeof path, "/proc/%d/stat", children[i]);
        FILE *file = fopen(path, "r");
        REQUIRE(file != NULL && fscanf(file, "%*d %*s %c", &state) == 1 && state == 'R');
        fclose(file);
    }
}

/* For each line of input, both children must execute instructions. */
static void progress(void)
{
    start_two();
    while (puts("ready") >= 0 && getchar() == '\n') {
        for (int i = 0; i < count; i++) {
            for (const uint64_t before = counters[i][0]; counters[i][0] == before;)
                usleep(10000);
        }
    }
}

static void share(char **words)
{
    long before_ns[CHILDREN_MAX] = {0};
    for (char *at; (at = *words) != NULL; words++) {
        start_as((uid_t)strtol(at, &at, 10), spin);
        const pid_t child = children[count - 1];
        const int level = (int)strtol(at + 1, &at, 10); /* above 19: SCHED_IDLE */
        REQUIRE(level > 19 ? sched_setscheduler(child, SCHED_IDLE, &(struct sched_param){0}) == 0
                           : setpriority(PRIO_PROCESS, (id_t)child, level) == 0);
        REQUIRE(pin(child, strtoul(at + 1, NULL, 10)) == 0);
    }
    usleep(200000);
    const long began_ns = read_ns(CLOCK_MONOTONIC);
    for (int i = 0; i < count; i++)
        before_ns[i] = cpu_ns(children[i]);
    usleep(1500000);
    const long took_ns = read_ns(CLOCK_MONOTONIC) - began_ns;
    for (int i = 0; i < count; i++)
        printf("%ld ", 100 * (cpu_ns(children[i]) - before_ns[i]) / took_ns);
}

static void print_counts(void)
{
    do {
        printf("%d\n", __builtin_popcountl(mask_of(0)));
    } while (getchar() == '\n');
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"masks", masks},   {"exclusion", exclusion}, {"priority", priority},
                 {"stops", stops},   {"freezer", freezer},     {"limits", limits},
                 {"states", states}, {"progress", progress},   {"count", print_counts}};
    setlinebuf(stdout);
    counters = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(argc > 1 && counters != MAP_FAILED);
    REQUIRE(sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &(struct sched_param){1}) == 0);
    if (strcmp(argv[1], "share") == 0) {
        share(argv + 2);
    } else {
        size_t i = 0;
        while (strcmp(argv[1], cases[i].name) != 0)
            REQUIRE(++i < sizeof cases / sizeof *cases);
        cases[i].run();
    }
    kill_children();
    puts("done");
    return 0;
}
