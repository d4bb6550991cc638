/* For programs that test PID namespaces. Pids in a new namespace are the same on every system. */
#ifndef TESTS_LINUX_PROGRAMS_PID_NAMESPACE_H
#define TESTS_LINUX_PROGRAMS_PID_NAMESPACE_H

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>

#include "apart.h"

#define MUST(condition) ((condition) ? (void)0 : err(1, "%s", #condition))
#define RUN(work) (puts("-- " #work), say("status", status_of(spawn_init(work))))

static inline void rest(void)
{
    for (;;)
        pause();
}

static inline void nothing(void)
{
}

static inline pid_t spawn(void (*work)(void))
{
    const pid_t child = fork();
    if (child == 0) {
        work();
        exit(0);
    }
    return child;
}

static inline int status_of(pid_t child)
{
    int status;
    return waitpid(child, &status, 0) < 0 ? -1 : status;
}

static inline void enter_pids_of(pid_t pid)
{
    const int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    MUST(setns(pidfd, CLONE_NEWPID) == 0 && close(pidfd) == 0);
}

/* As process 1 of a new namespace. */
static inline pid_t spawn_init(void (*work)(void))
{
    MUST(unshare(CLONE_NEWPID) == 0);
    const pid_t child = spawn(work);
    enter_pids_of(getpid());
    return child;
}

static inline void mount_proc(void)
{
    MUST(unshare(CLONE_NEWNS) == 0 && mount("proc", "/proc", "proc", 0, NULL) == 0);
}

static inline sigset_t block(int number)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, number);
    MUST(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
    return set;
}

static inline pid_t sender_of(int number)
{
    const sigset_t set = block(number);
    siginfo_t info;
    return sigwaitinfo(&set, &info) < 0 ? -1 : info.si_pid;
}

#endif
