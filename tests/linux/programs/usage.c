/* Resource usage, and what /proc reports of a process. Loops end when the figure is right. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/times.h>
#include <sys/wait.h>

#include "said.h"

#define MIB (1L << 20)

/* What follows `name` in a file of the process. */
static const char *after(pid_t id, const char *file, const char *name)
{
    static char text[8192];
    (void)snprintf(text, sizeof text, "/proc/%d/%s", id, file);
    const int opened = open(text, O_RDONLY);
    const ssize_t bytes = read(opened, text, sizeof text - 1);
    close(opened);
    text[bytes < 0 ? 0 : bytes] = 0;
    const char *found = strstr(text, name);
    return found == NULL ? "-1" : found + strlen(name);
}

static long own(const char *file, const char *name)
{
    return strtol(after(getpid(), file, name), NULL, 10);
}

static char *touch(long bytes, int flags)
{
    char *at = mmap(NULL, (size_t)bytes, PROT_READ | PROT_WRITE, flags | MAP_ANONYMOUS, -1, 0);
    return memset(at, 1, (size_t)bytes);
}

static void *write_some(void *nothing)
{
    static const char data[5000];
    return write(open("/dev/null", O_WRONLY), data, sizeof data) < 0 ? NULL : nothing;
}

static void compute(void)
{
    for (struct tms used = {0}; used.tms_utime + used.tms_stime < 20; times(&used)) {
        for (volatile int i = 0; i < 3000000; i++)
            ;
    }
}

static void call(void)
{
    char *buffer = touch(32 * MIB, MAP_PRIVATE);
    const int zero = open("/dev/zero", O_RDONLY);
    for (struct tms used = {0}; used.tms_stime < 20 && read(zero, buffer, 32 * MIB) > 0;)
        times(&used);
    munmap(buffer, 32 * MIB);
    for (struct rusage usage = {0}; usage.ru_nvcsw == 0; getrusage(RUSAGE_SELF, &usage))
        usleep(1000);
}

static struct rusage usage_of(void (*work)(void))
{
    struct rusage usage = {0};
    if (fork() == 0) {
        work();
        _exit(0);
    }
    wait4(-1, NULL, 0, &usage);
    return usage;
}

static long us_of(struct timeval time)
{
    return time.tv_sec * 1000000 + time.tv_usec;
}

static void check_times(void)
{
    struct rusage computes = usage_of(compute), calls = usage_of(call), both;
    SAY(us_of(computes.ru_utime) > us_of(computes.ru_stime));
    SAY(us_of(calls.ru_stime) >= 200000);
    SAY(calls.ru_maxrss > 24 * 1024L && calls.ru_minflt > 0 && calls.ru_nvcsw > 0);
    SAY(getrusage(RUSAGE_CHILDREN, &both));
    SAY(both.ru_minflt == computes.ru_minflt + calls.ru_minflt);
    SAY(us_of(both.ru_stime) >= 200000 && both.ru_maxrss == calls.ru_maxrss);
}

static void check_memory_and_states(void)
{
    munmap(touch(32 * MIB, MAP_PRIVATE), 32 * MIB);
    SAY(own("status", "VmHWM:") - own("status", "VmRSS:") > 16 * 1024L);
    SAY(own("status", "VmPeak:") - own("status", "VmSize:") > 16 * 1024L);
    touch(40 * MIB, MAP_PRIVATE);
    touch(16 * MIB, MAP_SHARED);
    SAY(own("status", "RssAnon:") > 30 * 1024L && own("status", "RssShmem:") > 8 * 1024L);
    SAY(own("smaps_rollup", "Pss_Anon:") / 10240);
    const pid_t runs = fork();
    while (runs == 0)
        ;
    SAY(own("smaps_rollup", "Pss_Anon:") / 10240);
    const pid_t sleeps = fork();
    while (sleeps == 0)
        pause();
    while (*after(runs, "stat", ") ") != 'R' || *after(sleeps, "stat", ") ") != 'S')
        sched_yield();
    SAY(kill(runs, SIGKILL) + kill(sleeps, SIGKILL));
    while (wait(NULL) > 0)
        ;
}

int main(void)
{
    pthread_t thread;
    struct stat link;
    const long written = own("io", "wchar:");
    pthread_create(&thread, NULL, write_some, NULL);
    pthread_join(thread, NULL);
    SAY(own("io", "wchar:") - written);
    SAY(own("syscall", "") == SYS_read);
    SAY(dup2(open("/dev/null", O_WRONLY), 50));
    SAY(lstat("/proc/self/fd/50", &link) == 0 ? link.st_mode & 0777 : 0);
    SAY(write(open("/proc/self/oom_adj", O_WRONLY), "15", 2));
    SAY(own("oom_score_adj", ""));
    check_times();
    check_memory_and_states();
    return 0;
}
