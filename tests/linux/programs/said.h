/* What a call answered, in words that are the same wherever the program runs. */
#ifndef TESTS_LINUX_PROGRAMS_SAID_H
#define TESTS_LINUX_PROGRAMS_SAID_H

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* An address that no program has. The compiler must not see which. */
static void *volatile nowhere __attribute__((unused)) = (void *)0x10;

#define SAY(call) say(#call, (long)(call))

static inline long say(const char *call, long result)
{
    if (result < 0)
        printf("%s: %s\n", call, strerrorname_np(errno));
    else
        printf("%s: %ld\n", call, result);
    return result;
}

static inline int remove_one(const char *path, const struct stat *told, int kind, struct FTW *at)
{
    (void)told, (void)kind, (void)at;
    return remove(path);
}

/* Work in a new folder, which is gone with all that is in it when the program has ended its work. */
static inline const char *enter_directory(void)
{
    static char folder[] = "/tmp/said-XXXXXX";
    if (mkdtemp(folder) == NULL || chdir(folder) != 0)
        exit(1);
    return folder;
}

static inline int leave_folder(const char *folder)
{
    return chdir("/") != 0 || nftw(folder, remove_one, 16, FTW_DEPTH | FTW_PHYS) != 0;
}

#endif
