#include "objects/programs/container/mounts.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/network/network.h"

static void mount_ipc(const struct spec *spec, int root)
{
    mount_new(root, "/dev/mqueue", "mqueue", HARMLESS, NULL);
    mount_new(root, "/dev/shm", "tmpfs", HARMLESS,
              text_of("mode=1777,size=%lld", (long long)spec_number(spec, "shm_bytes", SHM_BYTES)));
}

static void mount_kernel(int root)
{
    mount_new(root, "/proc", "proc", HARMLESS, NULL);
    const int settings = tree_open(root, tree_resolve(root, "/proc/sys", S_IFDIR));
    mount_bind(root, path_of_descriptor(settings), "/proc/sys", 0);
    close(settings);
    mount_restrict(root, "/proc/sys", true);
    mount_new(root, "/sys", "sysfs", HARMLESS, NULL);
    mount_new(root, "/sys/fs/cgroup", "cgroup2", HARMLESS, NULL);
    mount_restrict(root, "/sys", true);
    mount_restrict(root, "/sys/fs/cgroup", true);
}

static void mount_volume(int root, const char *source, const char *subpath, const char *target)
{
    if (*subpath == 0) {
        mount_bind(root, source, target, 0);
        return;
    }
    const int volume = directory_open(source);
    const int part = tree_open(volume, tree_resolve(volume, subpath, S_IFDIR));
    mount_bind(root, path_of_descriptor(part), target, 0);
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
        mount_bind(root, spec_path(spec, path_name(generated[i])), generated[i], 0);
        mount_restrict(root, generated[i], spec_has(spec, "read_only"));
    }
    (void)tree_resolve(root, spec_text(spec, "directory", "/"), S_IFDIR);
    for (size_t i = 0; i < targets.count; i++) {
        if (*spec_field(spec, "mount.source", i) != 0)
            mount_restrict(root, targets.items[i], is_read_only(spec, i));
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
    mount_devices(root);
    mount_ipc(spec, root);
    mount_kernel(root);
    mount_own(spec, root);
    mount_restrict(root, "/", spec_has(spec, "read_only"));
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
            mount_restrict(root, target, true);
    }
    mount_restrict(root, "/dev", true);
    mount_restrict(root, "/", spec_has(spec, "read_only"));
    must(fchdir(root), "enter %s", path);
    must(chroot("."), "make %s the root", path);
    close(root);
}
