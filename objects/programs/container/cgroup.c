#include "objects/programs/container/cgroup.h"

#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/container/base.h"
#include "objects/programs/container/files.h"
#include "objects/programs/container/unit.h"

#define CGROUPS "/sys/fs/cgroup"

static const char *directory_of(const struct spec *spec)
{
    return text_of(CGROUPS "/" CONTAINER_UNIT_PREFIX "%s", spec->name);
}

/* A controller costs time, so it is enabled only for a limit. */
static void limit(const struct spec *spec, const char *controller, const char *key)
{
    const char *path = text_of("%s/%s.max", directory_of(spec), controller);
    if (spec_has(spec, key))
        file_overwrite(CGROUPS "/cgroup.subtree_control", text_of("+%s", controller));
    if (spec_has(spec, key) || file_exists(path))
        file_overwrite(path, spec_text(spec, key, "max"));
}

void cgroup_mount(void)
{
    if (!file_exists(CGROUPS "/cgroup.procs"))
        must(mount("cgroup2", CGROUPS, "cgroup2", 0, NULL), "mount " CGROUPS);
}

void cgroup_enter_new(const struct spec *spec)
{
    if (unit_manager_is_systemd() && !spec->is_one_off)
        return;
    if (!file_exists(directory_of(spec)))
        must(mkdir(directory_of(spec), 0755), "create a control group");
    limit(spec, "memory", "memory_bytes_max");
    limit(spec, "pids", "pids_max");
    file_overwrite(text_of("%s/cgroup.procs", directory_of(spec)), "0");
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
