/* What an ordinary user may do to the processes of others, and what a traced program gains. */
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "apart.h"

#define USER 60123
#define OTHER 60124
#define IOPRIO_IDLE (3 << 13)

struct victim {
    const char *name;
    uid_t users[3];
    gid_t groups[3];
    int dumpable;
};

static const struct victim victims[] = {
    {"root", {0, 0, 0}, {0, 0, 0}, 1},
    {"effective root", {USER, 0, 0}, {USER, USER, USER}, 1},
    {"saved root", {USER, USER, 0}, {USER, USER, USER}, 1},
    {"another effective user", {USER, OTHER, OTHER}, {USER, USER, USER}, 1},
    {"another effective group", {USER, USER, USER}, {USER, OTHER, OTHER}, 1},
    {"not dumpable", {USER, USER, USER}, {USER, USER, USER}, 0},
};

static const struct victim user = {"user", {USER, USER, USER}, {USER, USER, USER}, 1};
static pid_t target;
static long word = 7;

static void become(const struct victim *who)
{
    if (setgroups(0, NULL) != 0 || setresgid(who->groups[0], who->groups[1], who->groups[2]) != 0 ||
        setresuid(who->users[0], who->users[1], who->users[2]) != 0 ||
        prctl(PR_SET_DUMPABLE, who->dumpable) != 0)
        exit(1);
}

/* A process that waits until it is killed; with `who` NULL it keeps the caller's ids. */
static pid_t start(const struct victim *who)
{
    int ends[2];
    char byte;
    if (pipe(ends) != 0)
        exit(1);
    pid_t child = fork();
    if (child == 0) {
        if (who != NULL)
            become(who);
        close(ends[1]);
        for (;;)
            pause();
    }
    close(ends[1]);
    if (read(ends[0], &byte, 1) != 0)
        exit(1);
    close(ends[0]);
    return child;
}

static const char *proc(const char *name)
{
    static char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", target, name);
    return path;
}

static long can_open(const char *name)
{
    int file = open(proc(name), O_RDONLY);
    return file < 0 ? file : close(file);
}

static void try_target(void)
{
    char text[64];
    long copy;
    void *head;
    size_t bytes;
    struct iovec own = {&copy, sizeof copy}, theirs = {&word, sizeof word};
    struct rlimit limit;
    long pidfd = syscall(SYS_pidfd_open, target, 0);
    SAY(syscall(SYS_pidfd_getfd, pidfd, 1, 0) < 0 ? -1 : 0);
    SAY(process_vm_readv(target, &own, 1, &theirs, 1, 0));
    SAY(process_vm_writev(target, &own, 1, &theirs, 1, 0));
    SAY(syscall(SYS_get_robust_list, target, &head, &bytes));
    SAY(prlimit(target, RLIMIT_NOFILE, NULL, &limit));
    SAY(can_open("mem"));
    SAY(can_open("environ"));
    SAY(can_open("auxv"));
    SAY(can_open("cwd"));
    SAY(can_open("root/tmp"));
    SAY(readlink(proc("exe"), text, sizeof text) < 0 ? -1 : 0);
    SAY(readlink(proc("fd/1"), text, sizeof text) < 0 ? -1 : 0);
    SAY(ptrace(PTRACE_SEIZE, target, 0, 0));
}

static void try_as_user(void)
{
    become(&user);
    try_target();
}

static void try_own_child(void)
{
    become(&user);
    target = start(NULL);
    try_target();
    kill(target, SIGKILL);
    waitpid(target, NULL, 0);
}

static void disturb_as_user(void)
{
    int ends[2];
    cpu_set_t processors;
    become(&user);
    sched_getaffinity(0, sizeof processors, &processors);
    SAY(sched_setaffinity(target, sizeof processors, &processors));
    SAY(syscall(SYS_ioprio_set, 1, target, IOPRIO_IDLE));
    SAY(pipe(ends));
    SAY(fcntl(ends[0], F_SETOWN, target));
    SAY(fcntl(ends[0], F_SETSIG, SIGKILL));
    SAY(fcntl(ends[0], F_SETFL, O_ASYNC));
    SAY(write(ends[1], "x", 1));
    usleep(1); /* the event is handled before this process runs again */
}

static void end_target(void)
{
    int status;
    kill(target, SIGTERM);
    waitpid(target, &status, 0);
    printf("it ended by signal %d\n", WTERMSIG(status));
}

static void copy_self(const char *name, mode_t mode)
{
    int from = open("/proc/self/exe", O_RDONLY), to = creat(name, 0700);
    while (sendfile(to, from, NULL, 1 << 20) > 0)
        continue;
    if (fchmod(to, mode) != 0)
        exit(1);
    close(from);
    close(to);
}

static void run(const char *path, bool traced)
{
    int status;
    printf("%s, traced %d\n", path, traced);
    pid_t child = fork();
    if (child == 0) {
        if (traced) {
            SAY(ptrace(PTRACE_TRACEME, 0, 0, 0));
            SAY(ptrace(PTRACE_TRACEME, 0, 0, 0));
        }
        execl(path, path, "ids", NULL);
        exit(1);
    }
    while (waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
        if (strcmp(path, "./unreadable") == 0)
            SAY(ptrace(PTRACE_PEEKDATA, child, &word, 0));
        ptrace(PTRACE_CONT, child, 0, 0);
    }
}

static void run_as_user(void)
{
    become(&user);
    run("./set-id", false);
    run("./set-id", true);
    run("./unreadable", true);
}

/* The tracer was privileged when tracing began. */
static void trace_as_root(void)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        SAY(ptrace(PTRACE_TRACEME, 0, 0, 0));
        become(&user);
        execl("./set-id", "set-id", "ids", NULL);
        exit(1);
    }
    while (waitpid(child, &status, 0) == child && WIFSTOPPED(status))
        ptrace(PTRACE_CONT, child, 0, 0);
}

int main(int count, char **words)
{
    (void)words;
    if (count > 1)
        return printf("runs as user %u, group %u\n", geteuid(), getegid()) < 0;
    const char *folder = enter_memory();
    for (size_t i = 0; i < sizeof victims / sizeof *victims; i++) {
        printf("%s:\n", victims[i].name);
        target = start(&victims[i]);
        in_child(try_as_user);
        end_target();
    }
    puts("its own child:");
    in_child(try_own_child);
    target = start(NULL);
    in_child(disturb_as_user);
    end_target();
    copy_self("set-id", 06755);
    copy_self("unreadable", 0711);
    in_child(run_as_user);
    trace_as_root();
    return leave_memory(folder);
}
