/* mount(2) and umount(2): permission checks, and errors in Linux's order. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/mount.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/uses.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/limits.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/mounts/peers.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/task.h"

#define TIME_FLAGS (ST_NOATIME | ST_NODIRATIME | ST_RELATIME)
#define SHARINGS (MS_SHARED | MS_PRIVATE | MS_SLAVE | MS_UNBINDABLE)
enum { MNT_FORCE = 1, MNT_DETACH = 2, MNT_EXPIRE = 4, UMOUNT_NOFOLLOW = 8 };

/* What a call says; texts that it does not give are empty. */
struct mounting {
    char source[PATH_BYTES_MAX], type[PATH_BYTES_MAX], options[OPTIONS_BYTES_MAX];
    uint64_t flags;
    struct path target;
};

uint32_t mounts_changes;

static uint32_t flags_of(uint64_t given)
{
    uint32_t flags =
        (uint32_t)given & (MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_NODIRATIME);
    if ((given & MS_STRICTATIME) == 0)
        flags |= (given & MS_NOATIME) != 0 ? ST_NOATIME : ST_RELATIME;
    return flags | ((given & MS_NOSYMFOLLOW) != 0 ? ST_NOSYMFOLLOW : 0u);
}

static bool is_ours(const struct mount *mount)
{
    return mount_is_attached(mount) && mount->namespace == namespace_current(NAMESPACE_MOUNT);
}

/* What a new mount of a type other than tmpfs shows. NULL: there is no memory. */
static struct inode *root_of_type(enum volume_type type)
{
    if (type == VOLUME_QUEUES)
        return subsystems.mqueue_volume()->root;
    return type == VOLUME_CGROUPS ? cgroupfs_root() : volume_of_type(type)->root;
}

static bool is_a_mount(struct path location)
{
    return is_ours(location.mount) && location.inode == location.mount->root;
}

/* Whether a mount with this root can stand there. */
static int64_t check_point(struct path point, const struct inode *root)
{
    if (point.inode->nlink == 0)
        return -ENOENT;
    if (!is_ours(point.mount))
        return -EINVAL;
    return S_ISDIR(point.inode->mode) != S_ISDIR(root->mode) ? -ENOTDIR : 0;
}

static int64_t find_source(const struct mounting *mounting, struct path *source)
{
    struct path_lookup lookup;
    if (*mounting->source == 0)
        return -EINVAL;
    int64_t error = path_find_own(process_current(), mounting->source, 0, &lookup);
    *source = error == 0 ? lookup_location(&lookup) : (struct path){0};
    return error;
}

/* --- What mount does -------------------------------------------------------------------------- */

static int64_t add_memory(const struct mounting *mounting, const struct volume_options *options,
                          const char *source, struct path point)
{
    struct volume *volume = volume_new();
    if (volume == NULL)
        return -ENOMEM;
    volume->pages_max = options->pages_max;
    volume->inodes_max = options->inodes_max;
    volume->read_only = (mounting->flags & MS_RDONLY) != 0;
    volume->root->mode = S_IFDIR | (options->mode & 07777);
    volume->root->uid = options->user;
    volume->root->gid = options->group;
    return mounts_add(volume->root, source, flags_of(mounting->flags), point);
}

static int64_t add(struct mounting *mounting)
{
    enum volume_type type = 0;
    while (type < VOLUME_TYPES_ALL && strcmp(volume_type_name(type), mounting->type) != 0)
        type++;
    if (type == VOLUME_TYPES_ALL)
        return *mounting->type == 0 ? -EINVAL : -ENODEV;
    const struct credentials *cred = credentials_current();
    struct volume_options options = {.pages_max = options_usual_pages(),
                                     .inodes_max = options_usual_pages(),
                                     .mode = 01777,
                                     .user = cred->uids[FILE_SYSTEM],
                                     .group = cred->gids[FILE_SYSTEM]};
    struct inode *root = root_of_type(type);
    struct path point = path_follow_mounts(mounting->target);
    const char *source = *mounting->source == 0 ? "none" : mounting->source;
    int64_t error = root == NULL ? -ENOMEM : options_take(mounting->options, type, &options);
    if (error == 0)
        error = strlen(source) >= SOURCE_BYTES_MAX ? -EINVAL : check_point(point, root);
    if (error != 0)
        return error;
    if (type == VOLUME_MEMORY)
        return add_memory(mounting, &options, source, point);
    if (options.is_new_instance || (type == VOLUME_PROC && pid_namespace_current() != NULL)) {
        root = type == VOLUME_PROC ? subsystems.new_proc() : subsystems.new_devpts();
        if (root == NULL)
            return -ENOMEM;
    }
    if (is_a_mount(point) && point.mount->volume == root->volume)
        return -EBUSY;
    return mounts_add(root, source, flags_of(mounting->flags), point);
}

static int64_t bind(const struct mounting *mounting)
{
    struct path source, point = path_follow_mounts(mounting->target);
    int64_t error = find_source(mounting, &source);
    if (error == 0 && (!is_ours(source.mount) || source.mount->unbindable))
        error = -EINVAL;
    if (error == 0)
        error = check_point(point, source.inode);
    return error != 0 ? error : mounts_bind(source, point, (mounting->flags & MS_REC) != 0);
}

static bool can_move(const struct mount *top, struct path point)
{
    for (const struct mount *mount = top; mount != NULL; mount = mount->next) {
        if (mount->unbindable && mount_is_shared(point.mount) && mount_is_below(mount, top))
            return false;
    }
    return top->point.mount != NULL && !mount_is_shared(top->point.mount);
}

static int64_t move(const struct mounting *mounting)
{
    struct path source, point = path_follow_mounts(mounting->target);
    int64_t error = find_source(mounting, &source);
    if (error == 0 && (!is_a_mount(source) || !can_move(source.mount, point)))
        error = -EINVAL;
    if (error == 0)
        error = check_point(point, source.inode);
    if (error != 0)
        return error == -ENOTDIR && source.inode != NULL ? -EINVAL : error;
    if (mount_is_below(point.mount, source.mount))
        return -ELOOP;
    return mounts_move(source.mount, point);
}

static int64_t change_volume(struct volume *volume, struct mounting *mounting)
{
    struct volume_options options = {.pages_max = volume->pages_max,
                                     .inodes_max = volume->inodes_max};
    bool read_only = (mounting->flags & MS_RDONLY) != 0;
    int64_t error = options_take(mounting->options, volume->type, &options);
    if (error != 0)
        return error;
    if (read_only && !volume->read_only && uses_write(volume, NULL))
        return -EBUSY;
    bool has_bound = options.pages_max != 0 || options.inodes_max != 0;
    if ((has_bound && volume == mount_first()->volume) || /* which counts nothing */
        (options.pages_max != 0 && options.pages_max < volume->pages) ||
        (options.inodes_max != 0 && options.inodes_max < volume->inodes))
        return -EINVAL;
    volume->pages_max = options.pages_max;
    volume->inodes_max = options.inodes_max;
    volume->read_only = read_only;
    return 0;
}

/* With MS_BIND the mount alone, else its volume, too. */
static int64_t change(struct mounting *mounting)
{
    struct mount *mount = mounting->target.mount;
    uint32_t flags = flags_of(mounting->flags);
    if (!is_a_mount(mounting->target))
        return -EINVAL;
    if ((mounting->flags & (MS_NOATIME | MS_NODIRATIME | MS_RELATIME | MS_STRICTATIME)) == 0)
        flags = (flags & ~(uint32_t)TIME_FLAGS) | (mount->flags & TIME_FLAGS);
    int64_t error = 0;
    if ((mounting->flags & MS_BIND) == 0)
        error = change_volume(mount->volume, mounting);
    else if ((flags & ~mount->flags & ST_RDONLY) != 0 && uses_write(mount->volume, mount))
        error = -EBUSY;
    if (error != 0)
        return error;
    mount->flags = flags;
    mounts_note_change(mount->namespace);
    return 0;
}

static int64_t set_sharing(const struct mounting *mounting)
{
    uint64_t how = mounting->flags & ~(uint64_t)(MS_REC | MS_SILENT);
    struct mount *top = mounting->target.mount;
    if (!is_a_mount(mounting->target) || (how & (how - 1)) != 0)
        return -EINVAL;
    for (struct mount *mount = top; mount != NULL; mount = mount->next) {
        if (mount != top && ((mounting->flags & MS_REC) == 0 || !mount_is_below(mount, top)))
            continue;
        if (how == MS_PRIVATE || how == MS_UNBINDABLE) {
            peers_make_private(mount);
            mount->unbindable = how == MS_UNBINDABLE;
        } else if (!(how == MS_SHARED ? peers_make_shared(mount) : peers_make_slave(mount))) {
            return -ENOMEM;
        }
    }
    return 0;
}

/* --- Calls ------------------------------------------------------------------------------------ */

static int64_t take_text(char *to, uint64_t from, size_t bytes_max)
{
    *to = 0;
    int64_t bytes = from == 0 ? 0 : program_take_text(to, from, bytes_max);
    return bytes == -ENAMETOOLONG ? -EINVAL : bytes < 0 ? bytes : 0;
}

int64_t linux_mount(uint64_t source, uint64_t target, uint64_t type, uint64_t flags,
                    uint64_t options)
{
    struct path_lookup lookup;
    struct mounting *mounting = task_scratch(sizeof *mounting);
    if (mounting == NULL)
        return -ENOMEM;
    int64_t error = take_text(mounting->type, type, sizeof mounting->type);
    if (error == 0)
        error = take_text(mounting->source, source, sizeof mounting->source);
    if (error == 0)
        error = take_text(mounting->options, options, sizeof mounting->options);
    if (error == 0)
        error = path_find(AT_FDCWD, target, true, &lookup);
    if (error != 0)
        return error;
    if ((flags & MS_MGC_MSK) == MS_MGC_VAL)
        flags &= ~(uint64_t)MS_MGC_MSK;
    if ((flags & (1u << 31)) != 0) /* MS_NOUSER */
        return -EINVAL;
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EPERM;
    mounting->flags = flags;
    mounting->target = lookup_location(&lookup);
    return (flags & MS_REMOUNT) != 0 ? change(mounting)
           : (flags & MS_BIND) != 0  ? bind(mounting)
           : (flags & SHARINGS) != 0 ? set_sharing(mounting)
           : (flags & MS_MOVE) != 0  ? move(mounting)
                                     : add(mounting);
}

static bool is_busy(const struct mount *top)
{
    return mounts_are_busy(top) || (top->volume->mounts == 1 && uses_map(top->volume));
}

int64_t linux_umount2(uint64_t target, int flags)
{
    struct path_lookup lookup;
    if ((flags & ~(MNT_FORCE | MNT_DETACH | MNT_EXPIRE | UMOUNT_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find(AT_FDCWD, target, (flags & UMOUNT_NOFOLLOW) == 0, &lookup);
    if (error != 0)
        return error;
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EPERM;
    struct path location = path_follow_mounts(lookup_location(&lookup));
    if (!is_a_mount(location) || (flags & MNT_EXPIRE) != 0)
        return -EINVAL;
    if (location.mount->point.mount == NULL ||
        ((flags & MNT_DETACH) == 0 && is_busy(location.mount)))
        return -EBUSY;
    mounts_unmount(location.mount);
    return 0;
}

/* *dir is held. */
static int64_t find_directory(uint64_t path, struct path *dir)
{
    struct path_lookup lookup;
    int64_t error = path_find(AT_FDCWD, path, true, &lookup);
    if (error != 0)
        return error;
    path_set(dir, lookup_location(&lookup));
    return S_ISDIR(lookup.inode->mode) ? 0 : -ENOTDIR;
}

/* The world's own root stays where it is, like Linux's rootfs. */
static int64_t pivot(struct path root, struct path new_root, struct path point)
{
    if (!is_ours(root.mount) || !is_ours(new_root.mount) || mount_is_shared(point.mount) ||
        mount_is_shared(new_root.mount->point.mount) || mount_is_shared(root.mount->point.mount))
        return -EINVAL;
    if (new_root.inode->nlink == 0 || point.inode->nlink == 0)
        return -ENOENT;
    if (new_root.mount == root.mount || point.mount == root.mount)
        return -EBUSY;
    if (!is_a_mount(root) || root.mount == mount_first() || !is_a_mount(new_root) ||
        !path_is_within(point, new_root) || !path_is_within(new_root, root))
        return -EINVAL;
    mounts_pivot(root.mount, new_root.mount, point);
    contexts_replace_path(root, new_root);
    return 0;
}

int64_t linux_pivot_root(uint64_t new_path, uint64_t old_path)
{
    struct path new_root = {0}, put_old = {0};
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EPERM;
    int64_t error = find_directory(new_path, &new_root);
    if (error == 0)
        error = find_directory(old_path, &put_old);
    if (error == 0)
        error = pivot(*process_root(process_current()), new_root, path_follow_mounts(put_old));
    path_set(&new_root, (struct path){0});
    path_set(&put_old, (struct path){0});
    return error;
}

/* --- What a world begins with ------------------------------------------------------------------- */

void mounts_remove_all(void)
{
    struct mount *root = mount_first();
    while (root->next != NULL)
        mounts_take_off(root->next);
    peers_make_private(root);
    root->unbindable = false;
    root->flags = ST_RELATIME;
    for (unsigned type = 0; type < VOLUME_TYPES_ALL; type++)
        volume_of_type(type)->read_only = false;
}

void mounts_add_usual(void)
{
    enum { PLAIN = ST_NOSUID | ST_NODEV | ST_NOEXEC };
    static const struct {
        const char *path;
        enum volume_type type;
        uint32_t flags;
    } usual[] = {{"/proc", VOLUME_PROC, PLAIN},
                 {"/sys", VOLUME_SYSTEM, PLAIN},
                 {"/dev", VOLUME_DEVICES, ST_NOSUID},
                 {"/dev/pts", VOLUME_TERMINALS, ST_NOSUID | ST_NOEXEC},
                 {"/dev/shm", VOLUME_MEMORY, ST_NOSUID | ST_NODEV},
                 {"/dev/mqueue", VOLUME_QUEUES, PLAIN},
                 {"/sys/fs/cgroup", VOLUME_CGROUPS, PLAIN}};
    for (unsigned i = 0; i < sizeof usual / sizeof *usual; i++) {
        enum volume_type type = usual[i].type;
        struct inode *dir = tree_make(usual[i].path, S_IFDIR | 0755, NULL, 0);
        if (dir != NULL && (type == VOLUME_MEMORY || type == VOLUME_QUEUES))
            dir->mode = S_IFDIR | 01777; /* an archive describes the directory below the mount */
        if (dir == NULL || dir == volume_of(dir)->root)
            continue;
        struct path point = {mount_of(dir), dir};
        const struct volume *tmpfs = type == VOLUME_MEMORY ? volume_new() : NULL;
        struct inode *root = tmpfs != NULL ? tmpfs->root : root_of_type(type);
        if (root != NULL && root != tree_root())
            (void)mounts_add(root, volume_type_name(type), usual[i].flags | ST_RELATIME, point);
    }
}
