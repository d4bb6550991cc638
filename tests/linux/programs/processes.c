/* Births and ends of processes in all their orders, and what parents are told of them. */
#include <errno.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void tell_status(const char *what, int status)
{
    if (WIFEXITED(status))
        printf("%s: exited %d\n", what, WEXITSTATUS(status));
    else if (WIFSIGNALED(status))
        printf("%s: signal %d\n", what, WTERMSIG(status));
    else if (WIFSTOPPED(status))
        printf("%s: stopped by %d\n", what, WSTOPSIG(status));
    else
        printf("%s: goes on %d\n", what, WIFCONTINUED(status));
}

static void wait_and_tell(const char *what, pid_t child, int options)
{
    int status = 0;
    pid_t ended = waitpid(child, &status, options);
    if (ended == child)
        tell_status(what, status);
    else
        printf("%s: %d, %s\n", what, ended, ended < 0 ? strerror(errno) : "nothing");
}

static pid_t pausing_child(void)
{
    pid_t child = fork();
    if (child == 0) {
        for (;;)
            pause();
    }
    return child;
}

static void ends(void)
{
    pid_t child = fork();
    if (child == 0)
        _exit(300);
    wait_and_tell("exit", child, 0);
    wait_and_tell("twice", child, 0);
    child = pausing_child();
    wait_and_tell("not yet", child, WNOHANG);
    kill(child, SIGSTOP);
    wait_and_tell("stop", child, WUNTRACED);
    wait_and_tell("told once", child, WUNTRACED | WNOHANG);
    kill(child, SIGCONT);
    wait_and_tell("go on", child, WCONTINUED);
    kill(child, SIGSTOP);
    wait_and_tell("stop again", child, WUNTRACED);
    kill(child, SIGKILL);
    wait_and_tell("kill a stopped one", child, 0);
    child = pausing_child();
    kill(child, SIGTERM);
    siginfo_t info = {0};
    printf("look %d", waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT));
    printf(": signal %d, code %d, status %d\n", info.si_signo, info.si_code, info.si_status);
    wait_and_tell("still there", child, 0);
    printf("no children: %d %s\n", wait(NULL), strerror(errno));
}

static void errors(void)
{
    int status;
    printf("%ld", syscall(SYS_wait4, -1, &status, 0x100, NULL));
    printf(" %s\n", strerror(errno));
    printf("%ld", syscall(SYS_waitid, 7, 0, NULL, WEXITED, NULL));
    printf(" %s\n", strerror(errno));
    pid_t child = fork();
    if (child == 0)
        _exit(3);
    printf("%ld", syscall(SYS_wait4, child, (void *)8, 0, NULL));
    printf(" %s\n", strerror(errno));
    wait_and_tell("it is gone", child, 0);
    struct rusage *bad = (void *)1;
    child = fork();
    if (child == 0)
        _exit(3);
    printf("%ld", syscall(SYS_wait4, child, NULL, 0, bad));
    printf(" %s\n", strerror(errno));
    printf("clone %ld", syscall(SYS_clone, CLONE_THREAD, 0, 0, 0, 0));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_clone, CLONE_SIGHAND, 0, 0, 0, 0));
    printf(" %s\n", strerror(errno));
    struct clone_args arguments = {.exit_signal = 100};
    printf("clone3 %ld", syscall(SYS_clone3, &arguments, sizeof arguments));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_clone3, &arguments, 8));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_clone3, (void *)8, sizeof arguments));
    printf(" %s\n", strerror(errno));
}

/* Those of a child that ends come to who wants them; nobody else needs to wait. */
static void orphans(void)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    int told[2], held[2], adopts = 0;
    prctl(PR_GET_CHILD_SUBREAPER, &adopts);
    printf("pipes %d %d, adopts %d\n", pipe(told), pipe(held), adopts);
    pid_t child = fork(), grandchild = 0;
    if (child == 0) {
        grandchild = fork();
        if (grandchild == 0) {
            char byte;
            close(held[1]);
            _exit(read(held[0], &byte, 1) == 0 ? 9 : 8);
        }
        _exit(write(told[1], &grandchild, sizeof grandchild) == sizeof grandchild ? 1 : 2);
    }
    wait_and_tell("child", child, 0);
    printf("%zd\n", read(told[0], &grandchild, sizeof grandchild));
    close(held[1]);
    wait_and_tell("grandchild", grandchild, 0);
    close(held[0]);
    close(told[0]);
    close(told[1]);
    prctl(PR_SET_CHILD_SUBREAPER, 0);
}

/* A child that nobody waits for, a signal at the parent's end. */
static void ignored(void)
{
    struct sigaction action = {.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDWAIT};
    sigaction(SIGCHLD, &action, NULL);
    pid_t child = fork();
    if (child == 0)
        _exit(1);
    wait_and_tell("nobody waits", child, 0);
    action.sa_flags = 0;
    sigaction(SIGCHLD, &action, NULL);
    int told[2];
    printf("pipe %d\n", pipe(told));
    child = fork();
    if (child == 0) {
        int ready[2];
        char byte;
        if (pipe(ready) == 0 && fork() == 0) {
            close(told[0]);
            close(ready[0]);
            prctl(PR_SET_PDEATHSIG, SIGTERM);
            close(ready[1]);
            for (;;)
                pause();
        }
        close(ready[1]);
        _exit((int)read(ready[0], &byte, 1));
    }
    close(told[1]);
    wait_and_tell("the parent", child, 0);
    char byte;
    printf("its child ended, too: %zd\n", read(told[0], &byte, 1));
    close(told[0]);
}

static volatile int seen;

static int write_there(void *argument)
{
    (void)argument;
    seen = 5;
    return 4;
}

static int kill_parent(void *argument)
{
    (void)argument;
    return kill(getppid(), SIGKILL);
}

/* The parent waits until its memory is its own again; meanwhile it can be killed. */
static void lent_memory(void)
{
    static char stack[65536] __attribute__((aligned(16)));
    const int lends = CLONE_VM | CLONE_VFORK | SIGCHLD;
    pid_t child = clone(write_there, stack + sizeof stack, lends, NULL);
    printf("the child wrote %d\n", seen);
    wait_and_tell("it", child, 0);
    child = vfork();
    if (child == 0)
        _exit(3);
    wait_and_tell("vfork", child, 0);
    child = fork();
    if (child == 0)
        _exit(clone(kill_parent, stack + sizeof stack, lends, NULL) > 0);
    wait_and_tell("killed meanwhile", child, 0);
}

static int sleep_there(void *argument)
{
    usleep(20000);
    seen = *(const int *)argument;
    return 0;
}

/* A thread borrows the memory as a process does. */
static void lent_to_a_thread(void)
{
    static char stack[65536] __attribute__((aligned(16)));
    static int told = 7;
    const int shared = CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD;
    printf("%d", clone(sleep_there, stack + sizeof stack, shared | CLONE_VFORK, &told) > 0);
    printf(" a thread wrote %d\n", seen);
}

static void only_who_stops(void)
{
    siginfo_t told;
    pid_t child = fork();
    if (child == 0)
        _exit(3);
    int result = waitid(P_ALL, 0, &told, WSTOPPED);
    printf("who has ended never stops: %d %s\n", result, strerrorname_np(errno));
    wait_and_tell("it", child, 0);
}

static void files_of_processes(void)
{
    pid_t child = fork();
    if (child == 0)
        _exit(6);
    int file = (int)syscall(SYS_pidfd_open, child, 0);
    struct pollfd polled = {.fd = file, .events = POLLIN};
    int ready = poll(&polled, 1, -1);
    siginfo_t info = {0};
    printf("pidfd %d, %x", ready, polled.revents);
    printf(", %d", waitid((idtype_t)3, (id_t)file, &info, WEXITED));
    printf(" %d %d", info.si_code, info.si_status);
    printf(", then %ld", syscall(SYS_pidfd_send_signal, file, 0, NULL, 0));
    printf(" %s\n", strerror(errno));
    close(file);
    printf("%ld", syscall(SYS_pidfd_open, 0, 0));
    printf(" %s\n", strerror(errno));
}

static void limits(void)
{
    struct rlimit limit = {.rlim_cur = 20, .rlim_max = 20};
    pid_t child = fork();
    if (child == 0) {
        int number = 0, last = 0;
        printf("limit %d", setrlimit(RLIMIT_NOFILE, &limit));
        while ((number = dup(0)) >= 0)
            last = number;
        printf(": last %d, %s; ", last, strerror(errno));
        printf("dup2 %d %s\n", dup2(0, 20), strerror(errno));
        limit.rlim_cur = 21;
        printf("%d %s\n", setrlimit(RLIMIT_NOFILE, &limit), strerror(errno));
        _exit(0);
    }
    wait_and_tell("files", child, 0);
}

int main(void)
{
    setvbuf(stdout, NULL, _IONBF, 0); /* children have nothing to say twice */
    ends();
    errors();
    orphans();
    ignored();
    lent_memory();
    lent_to_a_thread();
    only_who_stops();
    files_of_processes();
    limits();
    return 0;
}
