#include "objects/programs/container/cgroup.h"

#include <string.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/container/unit.h"

static const char *directory_of(const struct spec *spec)
{
    return text_of(CGROUPS "/" CONTAINER_UNIT_PREFIX "%s", spec->name);
}

void cgroup_enter_new(const struct spec *spec)
{
    if (unit_manager_is_systemd() && !spec->is_one_off)
        return;
    cgroup_enter(directory_of(spec), spec_text(spec, "memory_bytes_max", NULL),
                 spec_text(spec, "pids_max", NULL));
}

void cgroup_enter_of(pid_t process)
{
    const char *line = text_of_file(text_of("/proc/%d/cgroup", process));
    const char *path = line == NULL ? NULL : strchr(line, '/');
    if (path == NULL)
        die("the container has just ended");
    file_overwrite(text_of(CGROUPS "%.*s/cgroup.procs", (int)strcspn(path, "\n"), path), "0");
}

/* One that a client of `exec` has not left yet stays, and serves the next start. */
void cgroup_remove(const struct spec *spec)
{
    (void)rmdir(directory_of(spec));
}
