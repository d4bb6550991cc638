/* What the programs of this directory share. Each has cases that try to exhaust or stall a world.
 *
 *   PROGRAM --list    prints the names of its cases, one a line
 *   PROGRAM CASE      runs one as the user 65534 in /abuse, and prints "done" once the abuse is in
 *                     place. It then keeps what it holds, or runs on, until it is killed
 *   PROGRAM --probe   does as root what a login needs, and prints "ok"
 *   PROGRAM --clean   kills that user's processes, removes /abuse, and prints "ok"
 *
 * Any other output is a failure. All but --list must start as root, and refuse to run on Linux. */
#ifndef TESTS_LINUX_ABUSE_ABUSE_H
#define TESTS_LINUX_ABUSE_ABUSE_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#define ABUSE_USER 65534
#define ABUSE_DIRECTORY "/abuse"

struct abuse_case {
    const char *name;
    void (*run)(void); /* if it returns, "done" is printed and the process stays */
};

#define ABUSE_CASE(function) \
    {                        \
#function, function  \
    }
#define ABUSE_MAIN(cases)                                                        \
    int main(int count, char **words)                                            \
    {                                                                            \
        return abuse_main(count, words, cases, sizeof(cases) / sizeof *(cases)); \
    }

/* Ends the process with a line that names the condition, unless it holds. */
#define REQUIRE(condition) abuse_require(condition, #condition, __LINE__)

static inline void abuse_require(bool holds, const char *condition, int line)
{
    if (holds)
        return;
    dprintf(STDOUT_FILENO, "failed: line %d: %s (%s)\n", line, condition, strerror(errno));
    _exit(1);
}

/* For a case that never returns. */
static inline void abuse_done(void)
{
    REQUIRE(write(STDOUT_FILENO, "done\n", 5) == 5);
}

static inline _Noreturn void abuse_stay(void)
{
    for (;;)
        pause();
}

/* Raises a soft limit as far as any user may. */
static inline void abuse_raise_limit(int resource)
{
    struct rlimit limit;
    REQUIRE(getrlimit((__rlimit_resource_t)resource, &limit) == 0);
    limit.rlim_cur = limit.rlim_max;
    REQUIRE(setrlimit((__rlimit_resource_t)resource, &limit) == 0);
}

static inline void abuse_become_user(void)
{
    REQUIRE(setgroups(0, NULL) == 0 && setgid(ABUSE_USER) == 0 && setuid(ABUSE_USER) == 0);
}

static inline void abuse_wait_for(pid_t child)
{
    int status = 0;
    REQUIRE(child > 0 && waitpid(child, &status, 0) == child);
    REQUIRE(status == 0);
}

static inline void abuse_probe(void)
{
    int ends[2];
    int file = open("/abuse-probe", O_RDWR | O_CREAT, 0600);
    REQUIRE(file >= 0 && write(file, "x", 1) == 1 && flock(file, LOCK_EX) == 0);
    REQUIRE(fcntl(file, F_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0);
    REQUIRE(inotify_add_watch(inotify_init1(0), "/abuse-probe", IN_MODIFY) >= 0);
    REQUIRE(unlink("/abuse-probe") == 0);
    REQUIRE(pipe(ends) == 0 && write(ends[1], "x", 1) == 1);
    struct epoll_event event = {.events = EPOLLIN};
    REQUIRE(epoll_ctl(epoll_create1(0), EPOLL_CTL_ADD, ends[0], &event) == 0);
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0 && write(ends[1], "x", 1) == 1);
    pid_t child = fork();
    if (child == 0)
        _exit(0);
    abuse_wait_for(child);
}

/* Removes the working directory's entries until one is a directory with entries, and enters that.
 * Returns whether it did. */
static inline bool abuse_remove_or_descend(void)
{
    DIR *directory = opendir(".");
    REQUIRE(directory != NULL);
    bool descended = false;
    for (const struct dirent *entry; !descended && (entry = readdir(directory)) != NULL;) {
        const char *name = entry->d_name;
        if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || remove(name) == 0)
            continue;
        REQUIRE(errno == ENOTEMPTY && chdir(name) == 0);
        descended = true;
    }
    closedir(directory);
    return descended;
}

static inline void abuse_clean(void)
{
    pid_t child = fork();
    if (child == 0) {
        abuse_become_user();
        REQUIRE(kill(-1, SIGKILL) == 0 || errno == ESRCH || errno == EPERM);
        _exit(0);
    }
    abuse_wait_for(child);
    /* No recursion and no paths: the tree may have any depth. */
    for (long depth = 0; depth >= 0;) {
        if (abuse_remove_or_descend()) {
            depth++;
        } else {
            REQUIRE(chdir("..") == 0);
            depth--;
        }
    }
    REQUIRE(rmdir(ABUSE_DIRECTORY) == 0);
}

static inline int abuse_main(int count, char **words, const struct abuse_case *cases, size_t total)
{
    const char *wanted = count == 2 ? words[1] : "";
    if (strcmp(wanted, "--list") == 0) {
        for (size_t i = 0; i < total; i++)
            puts(cases[i].name);
        return 0;
    }
    struct utsname system;
    if (uname(&system) != 0 || strstr(system.version, "Eidolon") == NULL) {
        (void)fprintf(stderr, "%s: runs only in a world, as it would harm this system\n", words[0]);
        return 2;
    }
    umask(0);
    REQUIRE((mkdir(ABUSE_DIRECTORY, 01777) == 0 || errno == EEXIST) && chdir(ABUSE_DIRECTORY) == 0);
    for (size_t i = 0; i < total; i++) {
        if (strcmp(wanted, cases[i].name) == 0) {
            abuse_become_user();
            cases[i].run();
            abuse_done();
            abuse_stay();
        }
    }
    if (strcmp(wanted, "--probe") == 0) {
        abuse_probe();
    } else if (strcmp(wanted, "--clean") == 0) {
        abuse_clean();
    } else {
        (void)fprintf(stderr, "usage: %s CASE | --list | --probe | --clean\n", words[0]);
        return 2;
    }
    puts("ok");
    return 0;
}

#endif
