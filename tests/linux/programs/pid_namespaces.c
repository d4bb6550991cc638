/* PID namespaces: process 1, nesting, setns, and /proc. */
#include <glob.h>
#include <linux/nsfs.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <sys/stat.h>

#include "pid_namespace.h"

static void print_pids(void)
{
    printf("pid %d, tid %d, parent %d, group %d, session %d\n", getpid(), gettid(), getppid(),
           getpgrp(), getsid(0));
}

static void signal_init(void)
{
    SAY(kill(1, SIGKILL) | kill(1, SIGSTOP) | kill(1, SIGTERM) | kill(1, SIGUSR1));
    SAY(kill(-1, 0));
}

static void signals_from_inside(void)
{
    block(SIGUSR1);
    SAY(status_of(spawn(signal_init)));
    SAY(sender_of(SIGUSR1));
    SAY(raise(SIGKILL));
    const pid_t child = spawn(rest);
    MUST(getpid() == 1);
    SAY(kill(-1, SIGTERM));
    SAY(status_of(child));
}

static void print_sender(void)
{
    SAY(sender_of(SIGUSR1));
}

static void signals_from_outside(void)
{
    int status;
    block(SIGUSR1);
    pid_t init = spawn_init(print_sender);
    MUST(kill(init, SIGTERM) == 0 && kill(init, SIGUSR1) == 0);
    SAY(status_of(init));
    init = spawn_init(rest);
    MUST(kill(init, SIGSTOP) == 0 && waitpid(init, &status, WUNTRACED) == init);
    SAY(WSTOPSIG(status));
    MUST(kill(init, SIGKILL) == 0);
    SAY(status_of(init));
}

static void fault(void)
{
    MUST(prctl(PR_SET_DUMPABLE, 0) == 0);
    *(volatile char *)nowhere = 0;
}

static void leave_child(void)
{
    spawn(rest);
}

static void adopt(void)
{
    MUST(sender_of(SIGUSR1) == 0 && kill(3, SIGTERM) == 0);
    SAY(wait(NULL));
}

static void orphans_stay_inside(void)
{
    block(SIGUSR1);
    MUST(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0);
    const pid_t init = spawn_init(adopt);
    enter_pids_of(init);
    MUST(status_of(spawn(leave_child)) == 0 && kill(init, SIGUSR1) == 0);
    SAY(status_of(init));
}

static void init_is_reported_last(void)
{
    siginfo_t info;
    const pid_t init = spawn_init(rest);
    struct pollfd end = {(int)syscall(SYS_pidfd_open, init, 0), POLLIN, 0};
    enter_pids_of(init);
    in_child(print_pids);
    const pid_t guest = spawn(rest);
    MUST(kill(init, SIGKILL) == 0 && waitid(P_PID, (id_t)guest, &info, WEXITED | WNOWAIT) == 0);
    SAY(waitpid(init, NULL, WNOHANG));
    SAY(poll(&end, 1, 0));
    SAY(spawn(nothing));
    SAY(status_of(guest));
    SAY(poll(&end, 1, -1));
    SAY(status_of(init));
    SAY(spawn(nothing));
}

static void restart(void)
{
    MUST(getpid() == 1);
    SAY(reboot(RB_DISABLE_CAD));
    SAY(reboot(RB_AUTOBOOT));
}

static void power_off(void)
{
    MUST(getpid() == 1);
    if (fork() == 0)
        SAY(reboot(RB_POWER_OFF));
    rest();
}

static void deepest_nesting(void)
{
    int ends[2], error;
    MUST(pipe(ends) == 0);
    const pid_t top = fork();
    if (top == 0) {
        while (unshare(CLONE_NEWPID) == 0) {
            if (fork() != 0)
                rest();
        }
        MUST(write(ends[1], &errno, sizeof errno) > 0);
        rest();
    }
    MUST(read(ends[0], &error, sizeof error) > 0);
    puts(strerrorname_np(error));
}

static int outer, outer_init;

static void reach_outwards(void)
{
    SAY(setns(outer, CLONE_NEWPID));
    SAY(setns(outer_init, CLONE_NEWPID));
    SAY(syscall(SYS_pidfd_send_signal, outer_init, 0, NULL, 0));
    SAY(kill(2, 0));
}

static void refusals(void)
{
    struct stat own, parent;
    outer = open("/proc/self/ns/pid", O_RDONLY);
    outer_init = (int)syscall(SYS_pidfd_open, 1, 0);
    SAY(syscall(SYS_clone, CLONE_PARENT, 0, 0, 0, 0));
    SAY(unshare(CLONE_NEWPID));
    SAY(unshare(CLONE_NEWPID));
    SAY(syscall(SYS_clone, CLONE_VM | CLONE_SIGHAND | CLONE_THREAD, 0, 0, 0, 0));
    in_child(reach_outwards);
    const int inner = open("/proc/self/ns/pid_for_children", O_RDONLY);
    MUST(stat("/proc/self/ns/pid", &own) == 0 && fstat(ioctl(inner, NS_GET_PARENT), &parent) == 0);
    SAY(own.st_ino == parent.st_ino);
    SAY(ioctl(outer, NS_GET_PARENT));
    MUST(setns(outer, 0) == 0 && setuid(1000) == 0);
    SAY(unshare(CLONE_NEWPID));
}

static void print_lines(const char *path, const char *part)
{
    char line[256];
    FILE *file = fopen(path, "r");
    MUST(file != NULL);
    while (fgets(line, sizeof line, file) != NULL) {
        if (strstr(line, part) != NULL)
            printf("%s: %.*s\n", path, (int)strcspn(line, "\n"), line);
    }
    (void)fclose(file);
}

static void print_proc(void)
{
    char text[64] = {0};
    glob_t found;
    MUST(glob("/proc/[0-9]*/task/*", 0, NULL, &found) == 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        puts(found.gl_pathv[i]);
    MUST(readlink("/proc/thread-self", text, sizeof text - 1) > 0);
    puts(text);
    MUST(read(open("/proc/self/stat", O_RDONLY), text, strlen("1 (name) R 0 0 0")) > 0);
    puts(text);
    print_lines("/proc/self/status", "Pid:");
    print_lines("/proc/self/status", "NS");
}

static void replace_proc(void)
{
    print_proc();
    MUST(mount("proc", "/proc", "proc", 0, NULL) == 0);
    print_proc();
}

static void proc(void)
{
    mount_proc();
    MUST(setsid() == 1 && prctl(PR_SET_NAME, "name") == 0);
    spawn(rest);
    SAY(status_of(spawn_init(replace_proc)));
    SAY(access("/proc/self", F_OK));
    SAY(access("/proc/1", F_OK));
    print_lines("/proc/sys/kernel/ostype", "");
    SAY(umount("/proc"));
    SAY(access("/proc/mounts", F_OK));
}

int main(void)
{
    go_apart();
    RUN(print_pids);
    RUN(signals_from_inside);
    RUN(signals_from_outside);
    RUN(fault);
    RUN(orphans_stay_inside);
    RUN(init_is_reported_last);
    RUN(restart);
    RUN(power_off);
    RUN(deepest_nesting);
    RUN(refusals);
    RUN(proc);
}
