/* containment CASE: checks one promise to containers, and prints "ok". It tries what would change
 * the whole system, so it refuses to run on Linux. */
#include <linux/capability.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <pty.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include "../abuse/abuse.h"

#define REFUSED(call, error) REQUIRE((call) == -1 && errno == (error))
#define DOCKER_CAPABILITIES 0xa80425fb
/* As objects/world/hooks.c has them. */
enum { PYTHON_CONTROL = 0x4549444f, SERVICES_CONTROL = 0x45494e49, WORLD_PORT = 7000 };

static void add_mount(const char *type, const char *path, unsigned long flags, const char *options)
{
    REQUIRE(mkdir(path, 0755) == 0 || errno == EEXIST);
    REQUIRE(mount(type, path, type, flags, options) == 0);
}

static int open_device(const char *path, unsigned major, unsigned minor)
{
    REQUIRE(mknod(path, S_IFCHR | 0666, makedev(major, minor)) == 0);
    return open(path, O_WRONLY);
}

/* Returns in process 1 of a container. */
static void enter_container(void)
{
    REQUIRE(unshare(CLONE_NEWPID) == 0);
    const pid_t init = fork();
    if (init != 0) {
        abuse_wait_for(init);
        exit(0);
    }
    REQUIRE(unshare(CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP) == 0);
    add_mount("tmpfs", "/root", 0, NULL);
    REQUIRE(chdir("/root") == 0 && syscall(SYS_pivot_root, ".", ".") == 0);
    REQUIRE(umount2(".", MNT_DETACH) == 0 && chdir("/") == 0);
    add_mount("proc", "/proc", 0, NULL);
    add_mount("tmpfs", "/dev", 0, NULL);
    add_mount("devpts", "/dev/pts", 0, "newinstance,ptmxmode=0666,mode=0620,gid=5");
    add_mount("mqueue", "/dev/mqueue", 0, NULL);
    add_mount("sysfs", "/sys", MS_RDONLY, NULL);
    add_mount("cgroup2", "/sys/fs/cgroup", MS_RDONLY, NULL);
    REQUIRE(mount("/proc/sys", "/proc/sys", NULL, MS_BIND, NULL) == 0);
    REQUIRE(mount(NULL, "/proc/sys", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY, NULL) == 0);
    REFUSED(prctl(SERVICES_CONTROL, -1L), EPERM); /* even with CAP_SYS_BOOT */
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 1};
    struct __user_cap_data_struct sets[2] = {{DOCKER_CAPABILITIES, DOCKER_CAPABILITIES, 0}};
    REQUIRE(syscall(SYS_capset, &header, sets) == 0);
}

static void world_is_out_of_reach(void)
{
    const struct sockaddr_in admin = {AF_INET, htons(WORLD_PORT), {htonl(INADDR_LOOPBACK)}, {0}};
    REFUSED(prctl(PYTHON_CONTROL, -1L), EINVAL);
    enter_container();
    REFUSED(prctl(PYTHON_CONTROL, -1L), EPERM);
    REFUSED(reboot(RB_AUTOBOOT), EPERM);
    REFUSED(kill(-1, 0), ESRCH);
    REFUSED(connect(socket(AF_INET, SOCK_STREAM, 0), (const void *)&admin, sizeof admin), EACCES);
    REFUSED(open_device("/dev/kmsg", 1, 11), EPERM);
    REFUSED(open_device("/dev/console", 5, 1), EPERM);
    REFUSED(open("/proc/sys/kernel/core_pattern", O_WRONLY), EROFS);
    REFUSED(open("/sys/fs/cgroup/cgroup.procs", O_WRONLY), EROFS);
    REFUSED(mkdir("/sys/fs/cgroup/new", 0755), EROFS);
    REFUSED(umount("/proc/sys"), EPERM);
    REFUSED(unshare(CLONE_NEWUSER | CLONE_NEWNS), EPERM);
    REQUIRE(chroot("/dev") == 0);
    REFUSED(access("../../tests", F_OK), ENOENT);
}

static void own_devices(void)
{
    int master, slave;
    char text[8] = {0}, name[32] = {0};
    REQUIRE(openpty(&master, &slave, NULL, NULL, NULL) == 0 && access("/dev/pts/0", F_OK) == 0);
    enter_container();
    REFUSED(access("/dev/pts/0", F_OK), ENOENT);
    REFUSED(open_device("/dev/outer", 136, 0), ENXIO);
    REQUIRE(open_device("/dev/ptmx", 5, 2) >= 0 && access("/dev/pts/0", F_OK) == 0);
    REQUIRE(unlink("/dev/ptmx") == 0 && symlink("pts/ptmx", "/dev/ptmx") == 0);
    REQUIRE(openpty(&master, &slave, NULL, NULL, NULL) == 0);
    REQUIRE(dup2(slave, 99) == 99 && readlink("/proc/self/fd/99", name, sizeof name - 1) > 0);
    REQUIRE(strcmp(name, "/dev/pts/1") == 0 && ttyname(slave) != NULL);
    REQUIRE(write(open_device("/dev/null", 1, 3), "x", 1) == 1);
    REQUIRE(mq_open("/own", O_CREAT, 0600, NULL) >= 0 && access("/dev/mqueue/own", F_OK) == 0);
    REQUIRE(read(open("/sys/fs/cgroup/cgroup.procs", O_RDONLY), text, sizeof text - 1) > 0);
    REQUIRE(strcmp(text, "0\n1\n") == 0);
}

static void reserve_stays_for_the_world(void)
{
    int count = 0;
    enter_container();
    while (open("/dev/pts/ptmx", O_RDWR) >= 0)
        count++;
    REQUIRE(errno == ENOSPC && count == 1024 / 8 * 7); /* of TERMINALS_MAX */
}

/* Sends on new Unix sockets until one is short of room. Returns the bytes of all. */
static long fill_unix_sockets(void)
{
    static char data[100000];
    int ends[2];
    for (long all = 0;; all += (long)sizeof data) {
        REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
        if (write(ends[0], data, sizeof data) != sizeof data)
            return all;
    }
}

static void socket_reserve_stays(void)
{
    enter_container();
    const long bytes = fill_unix_sockets();
    REQUIRE(bytes > 20 << 20 && bytes <= 21 << 20); /* 7/8 of QUEUED_BYTES_MAX */
}

/* The process outside is the OOM killer's first choice. */
static void full_files_kill_only_inside(void)
{
    const int file = open("/", O_TMPFILE | O_RDWR, 0600);
    const int outer_score = open("/proc/self/oom_score_adj", O_WRONLY);
    int status;
    enter_container();
    REQUIRE(write(outer_score, "1000", 4) == 4 && ftruncate(file, 1) == 0);
    if (fork() == 0) {
        char *hole = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        REQUIRE(write(open("/proc/self/oom_score_adj", O_WRONLY), "500", 3) == 3);
        for (off_t at = 4096; pwrite(file, "", 1, at) == 1;)
            at += 4096;
        *hole = 1;
        _exit(0);
    }
    REQUIRE(wait(&status) > 0 && status == SIGKILL && ftruncate(file, 0) == 0);
    REQUIRE(pwrite(outer_score, "0", 1, 0) == 1);
}

/* With nearly all namespaces taken, a leak of one would soon fail. */
static void namespaces_are_freed(void)
{
    int last = -1;
    while (unshare(CLONE_NEWUTS) == 0)
        REQUIRE((last = open("/proc/self/ns/uts", O_RDONLY)) >= 0);
    REQUIRE(errno == ENOSPC && close_range((unsigned)last - 12, ~0u, 0) == 0);
    for (int i = 0; i < 20; i++) {
        const pid_t child = fork();
        if (child == 0) {
            enter_container();
            _exit(open("/dev/pts/ptmx", O_RDWR) < 0);
        }
        abuse_wait_for(child);
    }
}

static void live_update(void)
{
    char byte;
    enter_container();
    if (fork() == 0)
        abuse_stay();
    abuse_done();
    REQUIRE(read(STDIN_FILENO, &byte, 1) == 0 && getpid() == 1 && access("/proc/2", F_OK) == 0);
    REQUIRE(kill(2, SIGTERM) == 0 && wait(NULL) == 2);
}

int main(int count, char **words)
{
    static const struct abuse_case cases[] = {ABUSE_CASE(world_is_out_of_reach),
                                              ABUSE_CASE(own_devices),
                                              ABUSE_CASE(reserve_stays_for_the_world),
                                              ABUSE_CASE(namespaces_are_freed),
                                              ABUSE_CASE(socket_reserve_stays),
                                              ABUSE_CASE(full_files_kill_only_inside),
                                              ABUSE_CASE(live_update)};
    struct utsname system;
    REQUIRE(count == 2 && uname(&system) == 0 && strstr(system.version, "Eidolon") != NULL);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (strcmp(words[1], cases[i].name) == 0) {
            cases[i].run();
            puts("ok");
        }
    }
    return 0;
}
