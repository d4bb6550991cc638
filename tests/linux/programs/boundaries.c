/* What a user's process must not keep, or arrange, across a change of rights; and what it must not
 * learn of, or do to, the processes and terminals of others. */
#include <fcntl.h>
#include <grp.h>
#include <mqueue.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/fsuid.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>

#include "apart.h"

#define USER 60123
#define OTHER 60124
#define QUEUE_NUMBER 20

static void require(bool holds)
{
    if (!holds)
        err(1, "a preparation failed");
}

static void become(uid_t real, uid_t effective, uid_t saved)
{
    require(setgroups(0, NULL) == 0 && setresgid(real, effective, saved) == 0 &&
            setresuid(real, effective, saved) == 0 && prctl(PR_SET_DUMPABLE, 1) == 0);
}

static void await_byte(int file)
{
    char byte;
    require(read(file, &byte, 1) >= 0);
}

static int death_signal(void)
{
    int number = -1;
    prctl(PR_GET_PDEATHSIG, &number);
    return number;
}

static void block_signals(void)
{
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
}

static int is_pending(int number)
{
    sigset_t pending;
    sigpending(&pending);
    return sigismember(&pending, number);
}

static pid_t fork_with_signal(int number)
{
    return (pid_t)syscall(SYS_clone, number, 0, 0, 0, 0);
}

/* --- Ids -------------------------------------------------------------------------------------- */

static void *hide(void *unused)
{
    prctl(PR_SET_DUMPABLE, 0);
    return unused;
}

static void change_ids(void)
{
    pthread_t thread;
    become(USER, USER, OTHER);
    SAY(setreuid(OTHER, (uid_t)-1));
    SAY(setregid(OTHER, (gid_t)-1));
    prctl(PR_SET_PDEATHSIG, SIGUSR1);
    setfsuid(OTHER);
    SAY(prctl(PR_GET_DUMPABLE));
    SAY(death_signal());
    prctl(PR_SET_DUMPABLE, 1);
    require(pthread_create(&thread, NULL, hide, NULL) == 0 && pthread_join(thread, NULL) == 0);
    SAY(prctl(PR_GET_DUMPABLE));
}

/* --- Across a set-user-ID program --------------------------------------------------------------- */

static pid_t target;

static const char *proc(const char *name)
{
    static char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", target, name);
    return path;
}

static long can_open(const char *name, int flags)
{
    int file = open(proc(name), flags);
    return file < 0 ? file : close(file);
}

static long owner_of(const char *name)
{
    struct stat told;
    return stat(proc(name), &told) == 0 ? (long)told.st_uid : -1;
}

static unsigned long stat_field(int field)
{
    char text[1024] = "", *at = text;
    require(read(open(proc("stat"), O_RDONLY), text, sizeof text - 1) > 0);
    while (--field > 0)
        at = strchr(at, ' ') + 1;
    return strtoul(at, NULL, 10);
}

static void look_across_exec(void)
{
    int go[2], ready[2];
    char text[256];
    struct timespec time;
    become(USER, USER, USER);
    require(pipe(go) == 0 && pipe(ready) == 0);
    target = fork();
    if (target == 0) {
        close(go[1]);
        dup2(go[0], STDIN_FILENO);
        dup2(ready[1], STDOUT_FILENO);
        await_byte(STDIN_FILENO);
        execle("./set-id", "set-id", "waits", NULL, (const char *[]){"A=B", NULL});
        _exit(1);
    }
    int environment = open(proc("environ"), O_RDONLY), maps = open(proc("maps"), O_RDONLY);
    SAY(owner_of("status"));
    SAY(can_open("fd", O_RDONLY));
    SAY(stat_field(48) != 0);
    require(write(go[1], "x", 1) == 1);
    await_byte(ready[0]);
    SAY(read(environment, text, sizeof text) > 0);
    SAY(read(maps, text, sizeof text) > 0);
    SAY(owner_of(""));
    SAY(owner_of("status"));
    SAY(can_open("fd", O_RDONLY));
    SAY(can_open("fdinfo", O_RDONLY));
    SAY(can_open("oom_score_adj", O_WRONLY));
    SAY(stat_field(28) + stat_field(48));
    SAY(setpriority(PRIO_PROCESS, (id_t)target, 19));
    SAY(clock_gettime((clockid_t)(~(unsigned)target << 3 | 6), &time)); /* of its thread */
    close(go[1]);
    waitpid(target, NULL, 0);
}

static void arrange_across_exec(void)
{
    int go[2], timer;
    become(USER, USER, USER);
    block_signals();
    prctl(PR_SET_PDEATHSIG, SIGUSR1);
    require(syscall(SYS_timer_create, CLOCK_MONOTONIC, NULL, &timer) == 0 && timer == 0);
    mqd_t queue = mq_open("/boundaries", O_RDWR | O_CREAT, 0600, NULL);
    require(mq_unlink("/boundaries") == 0 && dup2(queue, QUEUE_NUMBER) == QUEUE_NUMBER);
    close(queue);
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR2};
    require(mq_notify(QUEUE_NUMBER, &event) == 0 && pipe(go) == 0);
    if (fork_with_signal(SIGHUP) == 0) {
        close(go[1]);
        await_byte(go[0]);
        _exit(0);
    }
    dup2(go[1], STDIN_FILENO);
    close(go[1]);
    execl("./set-id", "set-id", "tells", NULL);
}

static int tell_what_is_left(void)
{
    struct itimerspec setting;
    SAY(death_signal());
    SAY(syscall(SYS_timer_gettime, 0, &setting));
    SAY(mq_send(QUEUE_NUMBER, "x", 1, 0));
    SAY(is_pending(SIGUSR2));
    close(STDIN_FILENO);
    SAY(waitpid(-1, NULL, __WALL) > 0);
    SAY(is_pending(SIGHUP));
    return 0;
}

/* --- Parents and tracers ---------------------------------------------------------------------- */

static void adopt(void)
{
    int go[2];
    block_signals();
    require(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 && pipe(go) == 0);
    pid_t child = fork();
    if (child == 0) {
        close(go[1]);
        become(USER, USER, USER);
        if (fork_with_signal(SIGHUP) == 0)
            await_byte(go[0]);
        _exit(0);
    }
    waitpid(child, NULL, 0);
    close(go[1]);
    SAY(waitpid(-1, NULL, __WALL) > 0);
    SAY(is_pending(SIGHUP));
    child = fork_with_signal(64 + SIGHUP); /* no signal; newer kernels refuse it */
    if (child == 0)
        _exit(0);
    waitpid(-1, NULL, __WALL);
    SAY(is_pending(SIGHUP));
}

static pid_t fork_idler(void)
{
    pid_t child = fork();
    if (child != 0)
        return child;
    for (;;)
        pause();
}

static void trace_target(void)
{
    SAY(ptrace(PTRACE_SEIZE, target, 0, 0));
    kill(target, SIGKILL);
    SAY(waitpid(target, NULL, 0) == target);
}

static void keep_status_from_tracer(void)
{
    target = fork_idler();
    in_child(trace_target);
    SAY(waitpid(target, NULL, 0) == target);
}

static void leave_own_group(void)
{
    pid_t group = getpgrp();
    setpgid(0, 0);
    pid_t child = fork_idler();
    setpgid(0, group);
    SAY(setsid() < 0 ? -1 : 0);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

/* --- Others ----------------------------------------------------------------------------------- */

static void forge_status(void)
{
    char line[64];
    prctl(PR_SET_NAME, "a\\\nUid:\t0");
    FILE *status = fopen("/proc/self/status", "r");
    require(status != NULL && fgets(line, sizeof line, status) != NULL);
    printf("%s", line);
    (void)fclose(status);
}

static void take_terminal_by_writing(void)
{
    int master = posix_openpt(O_RDWR | O_NOCTTY);
    require(master >= 0 && unlockpt(master) == 0 && chmod(ptsname(master), 0622) == 0);
    become(USER, USER, USER);
    require(setsid() > 0);
    int terminal = open(ptsname(master), O_WRONLY);
    SAY(ioctl(terminal, TIOCSCTTY, 0));
    SAY(open("/dev/tty", O_RDONLY) < 0 ? -1 : 0);
}

static void remap_removed_segment(void)
{
    int segment = shmget(IPC_PRIVATE, 4096, 0600);
    char *at = shmat(segment, NULL, 0);
    *at = 7;
    SAY(shmctl(segment, IPC_RMID, NULL));
    SAY(shmat(segment, at, SHM_REMAP) == at);
    SAY(*at);
    SAY(shmdt(at));
}

static void copy_self(void)
{
    int from = open("/proc/self/exe", O_RDONLY), to = creat("set-id", 0700);
    while (sendfile(to, from, NULL, 1 << 20) > 0)
        continue;
    require(fchmod(to, 04755) == 0);
    close(from);
    close(to);
}

int main(int count, char **words)
{
    if (count > 1 && strcmp(words[1], "tells") == 0)
        return tell_what_is_left();
    if (count > 1) {
        require(write(STDOUT_FILENO, "x", 1) == 1);
        await_byte(STDIN_FILENO);
        return 0;
    }
    const char *folder = enter_memory();
    copy_self();
    in_child(change_ids);
    in_child(look_across_exec);
    in_child(arrange_across_exec);
    in_child(adopt);
    in_child(keep_status_from_tracer);
    in_child(leave_own_group);
    in_child(forge_status);
    in_child(take_terminal_by_writing);
    in_child(remap_removed_segment);
    return leave_memory(folder);
}
