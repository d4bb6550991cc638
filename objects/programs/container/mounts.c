#include "objects/programs/container/mounts.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/container/base.h"
#include "objects/programs/container/files.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/network/network.h"

#define HARMLESS (MS_NOSUID | MS_NODEV | MS_NOEXEC)

static const char *path_of(int descriptor)
{
    return text_of("/proc/self/fd/%d", descriptor);
}

static void mount_at(int root, const char *resolved, const char *source, const char *type,
                     unsigned long flags, const char *options)
{
    const int point = tree_open(root, resolved);
    must(mount(source, path_of(point), type, flags, options), "mount %s", resolved);
    close(point);
}

static void mount_new(int root, const char *target, const char *type, unsigned long flags,
                      const char *options)
{
    mount_at(root, tree_resolve(root, target, S_IFDIR), type, type, flags, options);
}

/* Devices that a container makes for itself do not open. */
static void restrict_mount(int root, const char *target, bool read_only)
{
    mount_at(root, tree_resolve(root, target, S_IFDIR), NULL, NULL,
             MS_REMOUNT | MS_BIND | MS_NODEV | (read_only ? MS_RDONLY : 0), NULL);
}

static void bind(int root, const char *source, const char *target)
{
    struct stat facts;
    must(stat(source, &facts), "find the source of %s", target);
    mount_at(root, tree_resolve(root, target, S_ISDIR(facts.st_mode) ? S_IFDIR : S_IFREG), source,
             NULL, MS_BIND, NULL);
}

/* Its own inode, so that chmod stays in the container; a mount, so that the rest can be nodev. */
static void add_device(int root, int directory, const char *path)
{
    struct stat facts;
    must(stat(path, &facts), "find %s", path);
    must(mknodat(directory, path_name(path), S_IFCHR, facts.st_rdev), "create %s", path);
    must(fchmodat(directory, path_name(path), 0666, 0), "set the mode of %s", path);
    bind(root, text_of("%s/%s", path_of(directory), path_name(path)), path);
}

static void mount_devices(const struct spec *spec, int root)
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
    restrict_mount(root, "/dev", false);
    for (size_t i = 0; i < sizeof links / sizeof *links; i++)
        must(symlinkat(links[i][1], directory, links[i][0]), "create /dev/%s", links[i][0]);
    close(directory);
    mount_new(root, "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
              "newinstance,ptmxmode=0666,mode=0620,gid=5");
    mount_new(root, "/dev/mqueue", "mqueue", HARMLESS, NULL);
    mount_new(root, "/dev/shm", "tmpfs", HARMLESS,
              text_of("mode=1777,size=%lld", (long long)spec_number(spec, "shm_bytes", SHM_BYTES)));
}

static void mount_kernel(int root)
{
    mount_new(root, "/proc", "proc", HARMLESS, NULL);
    const int settings = tree_open(root, tree_resolve(root, "/proc/sys", S_IFDIR));
    bind(root, path_of(settings), "/proc/sys");
    close(settings);
    restrict_mount(root, "/proc/sys", true);
    mount_new(root, "/sys", "sysfs", HARMLESS, NULL);
    mount_new(root, "/sys/fs/cgroup", "cgroup2", HARMLESS, NULL);
    restrict_mount(root, "/sys", true);
    restrict_mount(root, "/sys/fs/cgroup", true);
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

static void mount_tmpfs(int root, const char *target, const char *options, bool read_only)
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

static void mount_volume(int root, const char *source, const char *subpath, const char *target)
{
    if (*subpath == 0) {
        bind(root, source, target);
        return;
    }
    const int volume = directory_open(source);
    const int part = tree_open(volume, tree_resolve(volume, subpath, S_IFDIR));
    bind(root, path_of(part), target);
    close(part);
    close(volume);
}

static bool is_read_only(const struct spec *spec, size_t index)
{
    return text_is_one_of("ro", spec_field(spec, "mount.flags", index));
}

/* Volumes become read-only last, since mount points may have to be made in them. */
static void mount_own(const struct spec *spec, int root)
{
    static const char *const generated[] = {"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"};
    const struct list targets = spec_list(spec, "mount.target");
    for (size_t i = 0; i < targets.count; i++) {
        const char *source = spec_field(spec, "mount.source", i);
        if (*source == 0)
            mount_tmpfs(root, targets.items[i], spec_field(spec, "mount.options", i),
                        is_read_only(spec, i));
        else
            mount_volume(root, source, spec_field(spec, "mount.subpath", i), targets.items[i]);
    }
    for (size_t i = 0; i < sizeof generated / sizeof *generated; i++) {
        if (list_has(&targets, generated[i]))
            continue;
        bind(root, spec_path(spec, path_name(generated[i])), generated[i]);
        restrict_mount(root, generated[i], spec_has(spec, "read_only"));
    }
    (void)tree_resolve(root, spec_text(spec, "directory", "/"), S_IFDIR);
    for (size_t i = 0; i < targets.count; i++) {
        if (*spec_field(spec, "mount.source", i) != 0)
            restrict_mount(root, targets.items[i], is_read_only(spec, i));
    }
}

/* Before the mounts, so that no volume gets them. If they cannot be created, as in a full world,
 * the container starts without them. */
static void add_docker_files(int root)
{
    struct stat facts;
    const int etc = tree_open(root, tree_resolve(root, "/etc", S_IFDIR));
    (void)mknodat(root, ".dockerenv", S_IFREG | 0755, 0);
    if (fstatat(etc, "mtab", &facts, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(facts.st_mode))
        (void)unlinkat(etc, "mtab", 0);
    (void)!symlinkat("/proc/mounts", etc, "mtab");
    close(etc);
}

void mounts_enter(const struct spec *spec)
{
    const char *path = spec_path(spec, "rootfs");
    must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "make the mounts private");
    must(mount(path, path, NULL, MS_BIND, NULL), "mount %s", path);
    const int root = directory_open(path);
    if (spec_has(spec, "version"))
        add_docker_files(root);
    mount_devices(spec, root);
    mount_kernel(root);
    mount_own(spec, root);
    restrict_mount(root, "/", spec_has(spec, "read_only"));
    must(fchdir(root), "enter %s", path);
    must(syscall(SYS_pivot_root, ".", "."), "make %s the root", path);
    must(umount2(".", MNT_DETACH), "unmount the world's root");
    must(chdir("/"), "enter the new root");
    close(root);
}

/* What is written to a tmpfs, or below /dev, would be gone or hidden at the next start. */
void mounts_enter_files(const struct spec *spec)
{
    const char *path = spec_path(spec, "rootfs"), *target;
    must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "make the mounts private");
    must(mount(path, path, NULL, MS_BIND, NULL), "mount %s", path);
    const int root = directory_open(path);
    if (!file_exists(spec_path(spec, "resolv.conf")))
        network_write_files(spec);
    mount_new(root, "/dev", "tmpfs", HARMLESS, NULL);
    mount_own(spec, root);
    for (size_t i = 0; (target = spec_at(spec, "mount.target", i)) != NULL; i++) {
        if (*spec_field(spec, "mount.source", i) == 0)
            restrict_mount(root, target, true);
    }
    restrict_mount(root, "/dev", true);
    restrict_mount(root, "/", spec_has(spec, "read_only"));
    must(fchdir(root), "enter %s", path);
    must(chroot("."), "make %s the root", path);
    close(root);
}
