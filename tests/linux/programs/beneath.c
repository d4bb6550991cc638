/* openat2: paths that must stay within bounds. */
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "apart.h"

static int within;

static int opens(const char *path, uint64_t flags, uint64_t mode, uint64_t bounds)
{
    const struct open_how how = {flags, mode, bounds};
    long file = syscall(SYS_openat2, within, path, &how, sizeof how);
    return file < 0 ? -1 : close((int)file);
}

int main(void)
{
    static const char *const paths[] = {"file",     "/file", "../in/file", "../file",       "near",
                                        "absolute", "other", "other/..",   "/proc/self/cwd"};
    const char *folder = enter_memory();
    SAY(mkdir("in", 0755) + mkdir("in/other", 0755) + mknod("in/file", 0644, 0));
    SAY(symlink("file", "in/near") + symlink("/file", "in/absolute"));
    SAY(mount("x", "in/other", "tmpfs", 0, NULL));
    within = open("in", O_PATH);
    for (unsigned i = 0; i < sizeof paths / sizeof *paths; i++) {
        printf("%s:", paths[i]);
        for (uint64_t bound = 1; bound <= RESOLVE_IN_ROOT; bound *= 2)
            printf(" %s",
                   opens(paths[i], O_RDONLY, 0, bound) == 0 ? "yes" : strerrorname_np(errno));
        printf("\n");
    }
    SAY(opens("near", O_PATH | O_NOFOLLOW, 0, RESOLVE_NO_SYMLINKS));
    SAY(opens("file", O_PATH | O_RDWR, 0, 0));
    SAY(opens("file", 1ull << 40, 0, 0));
    SAY(opens("file", O_RDONLY, 0644, 0));
    SAY(opens("new", O_CREAT, 010000, 0));
    SAY(opens("file", O_RDONLY, 0, RESOLVE_BENEATH | RESOLVE_IN_ROOT));
    SAY(opens("file", O_RDONLY, 0, 0x1000));
    SAY(opens("/../new", O_CREAT, 0644, RESOLVE_IN_ROOT) + access("in/new", F_OK));
    uint64_t longer[4] = {[3] = 1};
    SAY(syscall(SYS_openat2, within, "file", longer, sizeof longer));
    SAY(syscall(SYS_openat2, within, "file", longer, 8));
    SAY(syscall(SYS_openat2, within, "file", nowhere, 24));
    return leave_memory(folder);
}
