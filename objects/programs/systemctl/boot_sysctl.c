#include "objects/programs/systemctl/boot_sysctl.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/common/pool.h"

/* A line at a time, because BusyBox's sysctl ends at the first one that is refused. */
static bool apply_line(const char *line)
{
    int status;
    const pid_t process = fork();
    if (process == 0) {
        const int file = memfd_create("sysctl.conf", 0);
        if (file >= 0 && dprintf(file, "%s\n", line) > 0)
            execlp("sysctl", "sysctl", "-q", "-p", text_of("/proc/self/fd/%d", file), (char *)NULL);
        _exit(complain("cannot run sysctl: %s", strerror(errno)));
    }
    return process > 0 && waitpid(process, &status, 0) == process && status == 0;
}

static void apply_file(const char *path)
{
    const char *fault = NULL;
    char *rest = text_read(path, &fault);
    if (rest == NULL && errno != ENOENT)
        (void)complain("%s", fault);
    for (unsigned number = 1; rest != NULL; number++) {
        const char *line = strsep(&rest, "\n");
        line += strspn(line, " \t\r");
        if (strchr("#;", *line) == NULL && !apply_line(line))
            (void)complain("%s:%u has no effect: %.100s", path, number, line);
    }
}

void boot_sysctl_apply(void)
{
    static const char *const directories[] = {"/etc/sysctl.d", "/run/sysctl.d",
                                              "/usr/local/lib/sysctl.d", "/usr/lib/sysctl.d",
                                              "/lib/sysctl.d"};
    struct list names = {0}, paths = {0};
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        const char *fault = list_add_entries(&names, directories[i], ".conf");
        if (fault != NULL)
            (void)complain("%s", fault);
        while (paths.count < names.count)
            list_add(&paths, text_of("%s/%s", directories[i], names.items[paths.count]));
    }
    list_sort_by_name(&paths);
    list_add(&paths, "/etc/sysctl.conf");
    for (size_t i = 0; i < paths.count; i++)
        apply_file(paths.items[i]);
}
