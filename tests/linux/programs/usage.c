/* Resource usage, and what /proc reports of a process. Loops end when the figure is right. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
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
    char *buffer = touch(16 * MIB, MAP_PRIVATE);
    const int zero = open("/dev/zero", O_RDONLY);
    for (struct tms used = {0}; used.tms_stime < 20 && read(zero, buffer, 16 * MIB) > 0;)
        times(&used);
    munmap(buffer, 16 * MIB);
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
    SAY(calls.ru_maxrss > 8 * 1024L && calls.ru_minflt > 0 && calls.ru_nvcsw > 0);
    SAY(getrusage(RUSAGE_CHILDREN, &both));
    SAY(both.ru_minflt == computes.ru_minflt + calls.ru_minflt);
    SAY(us_of(both.ru_stime) >= 200000 && both.ru_maxrss == calls.ru_maxrss);
}

static pid_t fork_repeating(int (*work)(void))
{
    const pid_t child = fork();
    if (child != 0)
        return child;
    for (;;)
        work();
}

static void check_memory_and_states(void)
{
    munmap(touch(16 * MIB, MAP_PRIVATE), 16 * MIB);
    SAY(own("status", "VmHWM:") - own("status", "VmRSS:") > 8 * 1024L);
    SAY(own("status", "VmPeak:") - own("status", "VmSize:") > 8 * 1024L);
    touch(12 * MIB, MAP_PRIVATE);
    for (int i = 0; i < 100; i++) /* so that smaps_rollup is made in several parts */
        (void)mmap(NULL, 2 * MIB, i % 2 * PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    touch(8 * MIB, MAP_SHARED);
    SAY(own("status", "RssAnon:") > 6 * 1024L && own("status", "RssShmem:") > 2 * 1024L);
    SAY(own("smaps_rollup", "Pss_Anon:") / 6144);
    const pid_t runs = fork_repeating(getpid);
    SAY(own("smaps_rollup", "Pss_Anon:") / 6144);
    const pid_t sleeps = fork_repeating(pause);
    while (*after(runs, "stat", ") ") != 'R' || *after(sleeps, "stat", ") ") != 'S')
        sched_yield();
    SAY(kill(runs, SIGKILL) + kill(sleeps, SIGKILL));
    while (wait(NULL) > 0)
        ;
}

static long described(long file, const char *name)
{
    dup2((int)file, 51);
    return own("fdinfo/51", name);
}

static void check_descriptors(void)
{
    struct epoll_event event = {.events = EPOLLIN};
    const int epoll = epoll_create1(0), watcher = inotify_init();
    const sigset_t hangup = {{1}};
    SAY(described(syscall(SYS_pidfd_open, getpid(), 0), "Pid:") == getpid());
    SAY(described(signalfd(-1, &hangup, 0), "sigmask:"));
    SAY(described(eventfd(7, 0), "eventfd-count:"));
    SAY(epoll_ctl(epoll, EPOLL_CTL_ADD, 51, &event));
    SAY(described(epoll, "tfd:"));
    SAY(inotify_add_watch(watcher, "/", IN_ATTRIB));
    SAY(described(watcher, " mask:"));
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
    SAY(write(open("/proc/self/timerslack_ns", O_WRONLY), "777\n", 4));
    SAY(own("timerslack_ns", ""));
    touch(8192, MAP_PRIVATE | MAP_LOCKED);
    SAY(own("status", "VmLck:"));
    SAY(own("smaps_rollup", "Locked:"));
    check_descriptors();
    check_times();
    check_memory_and_states();
    return 0;
}
