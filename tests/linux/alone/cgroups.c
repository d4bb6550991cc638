/* cgroups CASE: checks one promise of control groups, and prints "ok". It changes the hierarchy of
 * the whole system, so it refuses to run on Linux. */
#include <linux/sched.h>
#include <poll.h>
#include <sched.h>
#include <sys/klog.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <time.h>

#include "../abuse/abuse.h"

#define REFUSED(call, error) REQUIRE((call) == -1 && errno == (error))
#define MIB (1L << 20)

static int put(const char *path, const char *text)
{
    int file = open(path, O_WRONLY);
    if (file < 0 || write(file, text, strlen(text)) < 0)
        return -1;
    return close(file);
}

static const char *get(const char *path)
{
    static char text[4096];
    int file = open(path, O_RDONLY);
    ssize_t bytes = read(file, text, sizeof text - 1);
    REQUIRE(bytes >= 0 && close(file) == 0);
    text[bytes] = 0;
    return text;
}

static bool says(const char *path, const char *text)
{
    return strcmp(get(path), text) == 0;
}

static long number(const char *path, const char *key)
{
    const char *found = strstr(get(path), key);
    return found == NULL ? -1 : strtol(found + strlen(key), NULL, 10);
}

static pid_t fork_into(const char *group)
{
    struct clone_args arguments = {.flags = CLONE_INTO_CGROUP,
                                   .exit_signal = SIGCHLD,
                                   .cgroup = (unsigned)open(group, O_PATH)};
    return (pid_t)syscall(SYS_clone3, &arguments, sizeof arguments);
}

static bool was_killed(pid_t child)
{
    int status;
    return waitpid(child, &status, 0) == child && status == SIGKILL;
}

static void use_memory(long bytes, int flags)
{
    volatile char *at = mmap(NULL, (size_t)bytes, PROT_WRITE, flags | MAP_ANONYMOUS, -1, 0);
    for (long i = 0; i < bytes; i += 4096)
        at[i] = 1;
}

/* Returns when the new process has its memory, or has ended. */
static pid_t start(const char *group, long bytes, int flags)
{
    int ends[2];
    char byte;
    REQUIRE(pipe(ends) == 0);
    pid_t child = fork_into(group);
    if (child == 0)
        use_memory(bytes, flags);
    close(ends[1]);
    if (child == 0)
        abuse_stay();
    REQUIRE(child > 0 && read(ends[0], &byte, 1) == 0);
    return child;
}

static void hierarchy(void)
{
    REQUIRE(says("cgroup.controllers", "memory pids\n") && says("a/b/cgroup.controllers", ""));
    REQUIRE(number("/proc/cgroups", "pids\t0") == 3);
    REFUSED(put("cgroup.subtree_control", "+cpu"), EINVAL);
    REFUSED(put("a/b/cgroup.subtree_control", "+pids"), ENOENT);
    REQUIRE(put("a/cgroup.procs", "0") == 0 && number("a/cgroup.threads", "") == getpid());
    REFUSED(put("a/cgroup.subtree_control", "+memory"), EBUSY);
    REQUIRE(put("a/b/cgroup.procs", "0\n") == 0 && says("/proc/self/cgroup", "0::/a/b\n"));
    REQUIRE(put("a/cgroup.subtree_control", "+memory") == 0 && says("a/b/memory.max", "max\n"));
    REFUSED(put("a/cgroup.procs", "0"), EBUSY);
    REFUSED(put("cgroup.subtree_control", "-memory"), EBUSY);
    REFUSED(put("cgroup.procs", "99999"), ESRCH);
    REFUSED(put("a/memory.max", "much"), EINVAL);
    REFUSED(rmdir("a/b"), EBUSY);
    REFUSED(creat("a/file", 0600), EACCES);
    REQUIRE(put("a/cgroup.max.depth", "1") == 0);
    REFUSED(mkdir("a/b/c", 0755), EAGAIN);
    int kept = open("a/b/cgroup.procs", O_WRONLY);
    REQUIRE(put("cgroup.procs", "0") == 0 && rmdir("a/b") == 0);
    REFUSED(write(kept, "0", 1), ENODEV);
}

static void events(void)
{
    char text[100];
    pid_t child = start("a/b", 0, 0);
    struct pollfd polled = {open("a/cgroup.events", O_RDONLY), POLLPRI, 0};
    int watcher = inotify_init1(IN_NONBLOCK);
    REQUIRE(inotify_add_watch(watcher, "a/cgroup.events", IN_MODIFY) >= 0);
    REQUIRE(says("a/cgroup.events", "populated 1\nfrozen 0\n"));
    REQUIRE(read(polled.fd, text, sizeof text) > 0 && poll(&polled, 1, 0) == 0);
    REQUIRE(put("a/cgroup.kill", "1") == 0 && poll(&polled, 1, -1) == 1);
    REQUIRE(read(watcher, text, sizeof text) > 0 && number("a/cgroup.events", "populated") == 0);
    (void)sprintf(text, "/proc/%d/cgroup", child);
    REQUIRE(rmdir("a/b") == 0 && says(text, "0::/a/b (deleted)\n") && was_killed(child));
}

/* The test replaces the world's code while this waits for input. */
static void freezer(void)
{
    volatile long *count = mmap(NULL, 8, PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(unshare(CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP) == 0);
    pid_t sleeper = start("a/b", 0, 0), child = fork_into("a/b");
    if (child == 0) {
        for (;;)
            ++*count;
    }
    while (*count == 0)
        sched_yield();
    REQUIRE(put("a/cgroup.freeze", "1") == 0 && number("a/b/cgroup.events", "frozen") == 1);
    long before = *count;
    abuse_done();
    REQUIRE(getchar() == EOF && sched_yield() == 0 && *count == before);
    REQUIRE(put("a/cgroup.freeze", "0") == 0);
    while (*count == before)
        sched_yield();
    REQUIRE(put("a/cgroup.freeze", "1") == 0 && put("a/cgroup.kill", "1") == 0);
    REQUIRE(was_killed(child) && was_killed(sleeper));
}

static void delegation(void)
{
    REQUIRE(chown("a", ABUSE_USER, 0) == 0 && chown("a/cgroup.procs", ABUSE_USER, 0) == 0);
    REQUIRE(mkdir("other", 0755) == 0 && chown("other/cgroup.procs", ABUSE_USER, 0) == 0);
    REQUIRE(put("a/cgroup.procs", "0") == 0 && seteuid(ABUSE_USER) == 0);
    REQUIRE(mkdir("a/own", 0755) == 0 && put("a/own/cgroup.procs", "0") == 0);
    REFUSED(put("a/pids.max", "max"), EACCES);
    REFUSED(mkdir("beside", 0755), EACCES);
    REFUSED(rmdir("other"), EACCES);
    REFUSED(fork_into("other"), EACCES);
    int opened_by_user = open("other/cgroup.procs", O_WRONLY), count = 0;
    char name[32];
    do {
        (void)sprintf(name, "a/%d", count++);
    } while (mkdir(name, 0755) == 0);
    REQUIRE(errno == EAGAIN && seteuid(0) == 0 && mkdir("reserve", 0755) == 0);
    REFUSED(write(opened_by_user, "0", 1), EACCES);
}

static void pids(void)
{
    REQUIRE(put("a/pids.max", "2") == 0 && put("a/b/cgroup.procs", "0") == 0);
    pid_t child = start("a/b", 0, 0);
    REFUSED(fork(), EAGAIN);
    REQUIRE(says("a/pids.current", "2\n") && says("a/pids.events", "max 1\n"));
    REQUIRE(kill(child, SIGKILL) == 0 && was_killed(child) && start("a/b", 0, 0) > 0);
}

static void memory_limit(void)
{
    REQUIRE(put("a/memory.max", "16M") == 0);
    start(".", 32 * MIB, MAP_PRIVATE);
    pid_t large = start("a/b", 12 * MIB, MAP_PRIVATE), small = start("a/b", 6 * MIB, MAP_PRIVATE);
    REQUIRE(was_killed(large) && number("a/memory.current", "") / MIB == 6);
    REQUIRE(was_killed(start("a", 32 * MIB, MAP_PRIVATE)));
    REQUIRE(was_killed(start("a", 32 * MIB, MAP_SHARED)));
    REQUIRE(number("a/memory.events", "oom_kill") == 3 && number("a/memory.peak", "") == 16 * MIB);
    REQUIRE(put("a/memory.max", "4M") == 0 && was_killed(small));
    small = start("a/b", 0, 0);
    REQUIRE(put("a/memory.oom.group", "1") == 0 && was_killed(start("a", 8 * MIB, MAP_PRIVATE)));
    REQUIRE(was_killed(small) && says("a/memory.current", "0\n") && waitpid(-1, 0, WNOHANG) == 0);
    static char log[8192];
    REQUIRE(klogctl(3, log, sizeof log - 1) > 0 && strstr(log, "Memory cgroup out of") != NULL);
    REQUIRE(strstr(log, "segfault") == NULL);
}

static void write_file(const char *path, long bytes)
{
    static char zeros[4096];
    for (int file = creat(path, 0600); bytes > 0; bytes -= 4096)
        REQUIRE(write(file, zeros, sizeof zeros) > 0);
}

static void memory_charges(void)
{
    REQUIRE(put("a/memory.max", "8M") == 0);
    pid_t child = fork_into("a/b");
    if (child == 0) {
        use_memory(4 * MIB, MAP_PRIVATE);
        pid_t sharer = start("a/b", 0, 0);
        write_file("/tmp/on_disk", 16 * MIB);
        REQUIRE(number("a/memory.current", "") / MIB == 4);
        REQUIRE(kill(sharer, SIGKILL) == 0 && was_killed(sharer));
        write_file("/dev/shm/in_memory", 16 * MIB);
        _exit(0);
    }
    REQUIRE(was_killed(child) && rmdir("a/b") == 0 && number("a/memory.stat", "shmem") / MIB == 3);
    REQUIRE(unlink("/dev/shm/in_memory") == 0 && says("a/memory.current", "0\n"));
}

static void compute_until(clock_t us)
{
    while (clock() < us)
        continue;
}

static void cpu_time(void)
{
    compute_until(20000);
    clock_t before = clock();
    REQUIRE(put("a/b/cgroup.procs", "0") == 0);
    compute_until(clock() + 10001);
    REQUIRE(put("cgroup.procs", "0") == 0 && rmdir("a/b") == 0);
    long used = number("a/cpu.stat", "usage_usec");
    REQUIRE(used >= 10000 && used <= clock() - before + 1);
    REQUIRE(number("a/cpu.stat", "usage_usec") == used);
}

static void namespace(void)
{
    int home = open("/proc/self/ns/cgroup", O_RDONLY);
    REQUIRE(put("a/cgroup.procs", "0") == 0 && unshare(CLONE_NEWCGROUP) == 0);
    REQUIRE(says("/proc/self/cgroup", "0::/\n") && mount("", "/root", "cgroup2", 0, NULL) == 0);
    REQUIRE(put("/root/b/cgroup.procs", "0") == 0 && says("/proc/self/cgroup", "0::/b\n"));
    REQUIRE(put("cgroup.procs", "0") == 0 && says("/proc/self/cgroup", "0::/..\n"));
    REQUIRE(setns(home, CLONE_NEWCGROUP) == 0 && says("/proc/self/cgroup", "0::/\n"));
    REFUSED(unshare(CLONE_NEWTIME), EPERM);
}

static void many_sandboxes(void)
{
    int home = open("/proc/self/ns/mnt", O_RDONLY), first = -1, count = 0;
    REQUIRE(mount(NULL, "/", NULL, MS_SHARED | MS_REC, NULL) == 0);
    for (int i = 0; i < 50; i++)
        REQUIRE(mount("", "/tmp", "tmpfs", 0, NULL) == 0);
    for (; unshare(CLONE_NEWNS) == 0; count++) {
        REQUIRE(mount(NULL, "/", NULL, MS_SLAVE | MS_REC, NULL) == 0);
        int kept = open("/proc/self/ns/mnt", O_RDONLY);
        first = count == 0 ? kept : first;
        REQUIRE(setns(home, 0) == 0);
    }
    REQUIRE(errno == ENOSPC && count > 500);
    REFUSED(mount("", "/root", "tmpfs", 0, NULL), ENOSPC);
    REQUIRE(close_range((unsigned)first + 500, ~0u, 0) == 0);
    REQUIRE(mount("", "/root", "tmpfs", 0, NULL) == 0 && mkdir("/root/mark", 0) == 0);
    REQUIRE(setns(first, 0) == 0 && access("/root/mark", F_OK) == 0);
}

int main(int count, char **words)
{
    static const struct abuse_case cases[] = {
        ABUSE_CASE(hierarchy),      ABUSE_CASE(events),   ABUSE_CASE(freezer),
        ABUSE_CASE(delegation),     ABUSE_CASE(pids),     ABUSE_CASE(memory_limit),
        ABUSE_CASE(memory_charges), ABUSE_CASE(cpu_time), ABUSE_CASE(namespace),
        ABUSE_CASE(many_sandboxes)};
    struct utsname system;
    REQUIRE(count == 2 && uname(&system) == 0 && strstr(system.version, "Eidolon") != NULL);
    REQUIRE(chdir("/sys/fs/cgroup") == 0 && put("cgroup.subtree_control", "+memory +pids") == 0);
    REQUIRE(mkdir("a", 0755) == 0 && mkdir("a/b", 0755) == 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (strcmp(words[1], cases[i].name) == 0) {
            cases[i].run();
            puts("ok");
        }
    }
    return 0;
}
