#include "objects/programs/common/isolation.h"

#include <fcntl.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"

/* --- Mounts ----------------------------------------------------------------------------------- */

const char *path_of_descriptor(int descriptor)
{
    return text_of("/proc/self/fd/%d", descriptor);
}

static void mount_at(int root, const char *resolved, const char *source, const char *type,
                     unsigned long flags, const char *options)
{
    const int point = tree_open(root, resolved);
    must(mount(source, path_of_descriptor(point), type, flags, options), "mount %s", resolved);
    close(point);
}

void mount_new(int root, const char *target, const char *type, unsigned long flags,
               const char *options)
{
    mount_at(root, tree_resolve(root, target, S_IFDIR), type, type, flags, options);
}

void mount_restrict(int root, const char *target, bool read_only)
{
    mount_at(root, tree_resolve(root, target, S_IFDIR), NULL, NULL,
             MS_REMOUNT | MS_BIND | MS_NODEV | (read_only ? MS_RDONLY : 0), NULL);
}

void mount_bind(int root, const char *source, const char *target, unsigned long flags)
{
    struct stat facts;
    must(stat(source, &facts), "find the source of %s", target);
    mount_at(root, tree_resolve(root, target, S_ISDIR(facts.st_mode) ? S_IFDIR : S_IFREG), source,
             NULL, MS_BIND | flags, NULL);
}

/* Its own inode, so that chmod stays in the container; a mount, so that the rest can be nodev. */
static void add_device(int root, int directory, const char *path)
{
    struct stat facts;
    must(stat(path, &facts), "find %s", path);
    must(mknodat(directory, path_name(path), S_IFCHR, facts.st_rdev), "create %s", path);
    must(fchmodat(directory, path_name(path), 0666, 0), "set the mode of %s", path);
    mount_bind(root, text_of("%s/%s", path_of_descriptor(directory), path_name(path)), path, 0);
}

void mount_devices(int root)
{
    static const char *const devices[] = {"/dev/null",   "/dev/zero",    "/dev/full",
                                          "/dev/random", "/dev/urandom", "/dev/tty"};
    static const char *const links[][2] = {{"ptmx", "pts/ptmx"},
                                           {"fd", "/proc/self/fd"},
                                           {"stdin", "/proc/self/fd/0"},
                                           {"stdout", "/proc/self/fd/1"},
                                           {"stderr", "/proc/self/fd/2"}};
    mount_new(root, "/dev", "tmpfs", MS_NOSUID, "mode=755,size=64m");

    const int directory = tree_open(root, tree_resolve(root, "/dev", S_IFDIR));
    for (size_t i = 0; i < sizeof devices / sizeof *devices; i++)
        add_device(root, directory, devices[i]);
    mount_restrict(root, "/dev", false);
    for (size_t i = 0; i < sizeof links / sizeof *links; i++)
        must(symlinkat(links[i][1], directory, links[i][0]), "create /dev/%s", links[i][0]);
    close(directory);
    mount_new(root, "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
              "newinstance,ptmxmode=0666,mode=0620,gid=5");
}

/* The options of mount(8) that are flags of mount(2). */
static bool take_flag(const char *option, unsigned long *flags)
{
    static const unsigned long bits[] = {MS_RDONLY,   MS_NOSUID,      MS_NODEV,
                                         MS_NOEXEC,   MS_NOATIME,     MS_NODIRATIME,
                                         MS_RELATIME, MS_STRICTATIME, MS_SYNCHRONOUS};
    const int set = text_index_in(
        option, "ro nosuid nodev noexec noatime nodiratime relatime strictatime sync");
    const int cleared =
        text_index_in(option, "rw suid dev exec atime diratime norelatime nostrictatime async");
    *flags = (*flags | (set < 0 ? 0 : bits[set])) & ~(cleared < 0 ? 0 : bits[cleared]);
    return set >= 0 || cleared >= 0 || *option == 0 || strcmp(option, "defaults") == 0;
}

void mount_tmpfs(int root, const char *target, const char *options, bool read_only)
{
    unsigned long flags = HARMLESS | (read_only ? MS_RDONLY : 0);
    struct list others = {0};
    struct stat covered;
    if (tree_stat(root, target, &covered) && strstr(options, "mode=") == NULL) /* as runc does */
        list_add(&others, text_of("mode=%o", covered.st_mode & 07777));
    for (char *rest = text_of("%s", options); rest != NULL;) {
        const char *option = strsep(&rest, ",");
        if (!take_flag(option, &flags))
            list_add(&others, option);
    }
    mount_new(root, target, "tmpfs", flags, list_join(&others, ","));
}

/* --- The process ------------------------------------------------------------------------------ */

void loopback_bring_up(int control)
{
    const struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    must(ioctl(control, SIOCSIFFLAGS, &loopback), "bring the loopback up");
}

uint64_t capabilities_bound(uint64_t kept)
{
    for (unsigned long bit = 0; bit < 64 && prctl(PR_CAPBSET_READ, bit) >= 0; bit++) {
        if (prctl(PR_CAPBSET_READ, bit) == 0)
            kept &= ~(1ull << bit);
        else if ((kept >> bit & 1) == 0)
            must(prctl(PR_CAPBSET_DROP, bit), "drop capability %lu", bit);
    }
    return kept;
}

/* --- Control groups --------------------------------------------------------------------------- */

void cgroup_mount(void)
{
    if (!file_exists(CGROUPS "/cgroup.procs"))
        must(mount("cgroup2", CGROUPS, "cgroup2", 0, NULL), "mount " CGROUPS);
}

/* A controller costs time, so it is enabled only for a limit. */
static void limit(const char *directory, const char *controller, const char *value)
{
    const char *path = text_of("%s/%s.max", directory, controller);
    if (value != NULL)
        file_overwrite(CGROUPS "/cgroup.subtree_control", text_of("+%s", controller));
    if (value != NULL || file_exists(path))
        file_overwrite(path, value != NULL ? value : "max");
}

void cgroup_enter(const char *directory, const char *memory_bytes_max, const char *pids_max)
{
    if (!file_exists(directory))
        must(mkdir(directory, 0755), "create a control group");
    limit(directory, "memory", memory_bytes_max);
    limit(directory, "pids", pids_max);
    file_overwrite(text_of("%s/cgroup.procs", directory), "0");
}
