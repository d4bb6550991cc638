/* For programs that mount, or make what all processes of a machine see. */
#ifndef TESTS_LINUX_PROGRAMS_APART_H
#define TESTS_LINUX_PROGRAMS_APART_H

#include <err.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>

#include "said.h"

/* It gets namespaces of its own, which needs root. Worlds of earlier releases say EINVAL. */
static inline void go_apart(void)
{
    if (unshare(CLONE_NEWNS | CLONE_NEWIPC) != 0 && errno != EINVAL)
        err(1, "unshare");
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        err(1, "mount");
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
}

/* Likewise, and it works in a new tmpfs: Linux's other file systems answer in their own ways. */
static inline const char *enter_memory(void)
{
    go_apart();
    const char *folder = enter_directory();
    if (mount("own", folder, "tmpfs", 0, "mode=755") != 0 || chdir(folder) != 0)
        exit(1);
    return folder;
}

static inline int leave_memory(const char *folder)
{
    return chdir("/") != 0 || umount2(folder, MNT_DETACH) != 0 || leave_folder(folder);
}

/* In a process of its own. */
static inline void in_child(void (*work)(void))
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        work();
        exit(0);
    }
    if (waitpid(child, &status, 0) != child || status != 0)
        printf("the child ended with status %d\n", status & ~0x80);
}

#endif
