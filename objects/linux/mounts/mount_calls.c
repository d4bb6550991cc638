/* Programs mount, and take off: what they may, and Linux's errors in its order. */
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
    struct spot target;
};

uint32_t mounts_changes;

static uint32_t flags_of(uint64_t told)
{
    uint32_t flags =
        (uint32_t)told & (MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_NODIRATIME);
    if ((told & MS_STRICTATIME) == 0)
        flags |= (told & MS_NOATIME) != 0 ? ST_NOATIME : ST_RELATIME;
    return flags | ((told & MS_NOSYMFOLLOW) != 0 ? ST_NOSYMFOLLOW : 0u);
}

static bool is_ours(const struct mount *mount)
{
    return mount_is_attached(mount) && mount->namespace == namespace_current(NAMESPACE_MOUNT);
}

/* What a new mount of a type other than tmpfs shows. NULL: there is no memory. */
static struct node *root_of_type(enum volume_type type)
{
    if (type == VOLUME_QUEUES)
        return subsystems.mqueue_volume()->root;
    return type == VOLUME_CGROUPS ? cgroupfs_root() : volume_of_type(type)->root;
}

static bool is_a_mount(struct spot spot)
{
    return is_ours(spot.mount) && spot.node == spot.mount->root;
}

/* Whether a mount with this root can stand there. */
static int64_t check_point(struct spot point, const struct node *root)
{
    if (point.node->links == 0)
        return -ENOENT;
    if (!is_ours(point.mount))
        return -EINVAL;
    return S_ISDIR(point.node->mode) != S_ISDIR(root->mode) ? -ENOTDIR : 0;
}

static int64_t find_source(const struct mounting *mounting, struct spot *source)
{
    struct place place;
    if (*mounting->source == 0)
        return -EINVAL;
    int64_t error = path_find_own(process_current(), mounting->source, &place);
    *source = error == 0 ? place_spot(&place) : (struct spot){0};
    return error;
}

/* --- What mount does -------------------------------------------------------------------------- */

static int64_t add_memory(const struct mounting *mounting, const struct volume_options *options,
                          const char *source, struct spot point)
{
    struct volume *volume = volume_new();
    if (volume == NULL)
        return -ENOMEM;
    volume->pages_max = options->pages_max;
    volume->nodes_max = options->nodes_max;
    volume->read_only = (mounting->flags & MS_RDONLY) != 0;
    volume->root->mode = S_IFDIR | (options->mode & 07777);
    volume->root->user = options->user;
    volume->root->group = options->group;
    return mounts_add(volume->root, source, flags_of(mounting->flags), point);
}

static int64_t add(struct mounting *mounting)
{
    enum volume_type type = 0;
    while (type < VOLUME_TYPES_ALL && strcmp(volume_type_name(type), mounting->type) != 0)
        type++;
    if (type == VOLUME_TYPES_ALL)
        return *mounting->type == 0 ? -EINVAL : -ENODEV;
    const struct identity *identity = identity_current();
    struct volume_options options = {.pages_max = options_usual_pages(),
                                     .nodes_max = options_usual_pages(),
                                     .mode = 01777,
                                     .user = identity->users[FOR_FILES],
                                     .group = identity->groups[FOR_FILES]};
    struct node *root = root_of_type(type);
    struct spot point = spot_top(mounting->target);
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
    struct spot source, point = spot_top(mounting->target);
    int64_t error = find_source(mounting, &source);
    if (error == 0 && (!is_ours(source.mount) || source.mount->unbindable))
        error = -EINVAL;
    if (error == 0)
        error = check_point(point, source.node);
    return error != 0 ? error : mounts_bind(source, point, (mounting->flags & MS_REC) != 0);
}

static bool can_move(const struct mount *top, struct spot point)
{
    for (const struct mount *mount = top; mount != NULL; mount = mount->next) {
        if (mount->unbindable && mount_is_shared(point.mount) && mount_is_below(mount, top))
            return false;
    }
    return top->point.mount != NULL && !mount_is_shared(top->point.mount);
}

static int64_t move(const struct mounting *mounting)
{
    struct spot source, point = spot_top(mounting->target);
    int64_t error = find_source(mounting, &source);
    if (error == 0 && (!is_a_mount(source) || !can_move(source.mount, point)))
        error = -EINVAL;
    if (error == 0)
        error = check_point(point, source.node);
    if (error != 0)
        return error == -ENOTDIR && source.node != NULL ? -EINVAL : error;
    if (mount_is_below(point.mount, source.mount))
        return -ELOOP;
    return mounts_move(source.mount, point);
}

static int64_t change_volume(struct volume *volume, struct mounting *mounting)
{
    struct volume_options options = {.pages_max = volume->pages_max,
                                     .nodes_max = volume->nodes_max};
    bool read_only = (mounting->flags & MS_RDONLY) != 0;
    int64_t error = options_take(mounting->options, volume->type, &options);
    if (error != 0)
        return error;
    if (read_only && !volume->read_only && uses_write(volume, NULL))
        return -EBUSY;
    bool has_bound = options.pages_max != 0 || options.nodes_max != 0;
    if ((has_bound && volume == mount_first()->volume) || /* which counts nothing */
        (options.pages_max != 0 && options.pages_max < volume->pages) ||
        (options.nodes_max != 0 && options.nodes_max < volume->nodes))
        return -EINVAL;
    volume->pages_max = options.pages_max;
    volume->nodes_max = options.nodes_max;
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
    struct place place;
    struct mounting *mounting = task_scratch(sizeof *mounting);
    if (mounting == NULL)
        return -ENOMEM;
    int64_t error = take_text(mounting->type, type, sizeof mounting->type);
    if (error == 0)
        error = take_text(mounting->source, source, sizeof mounting->source);
    if (error == 0)
        error = take_text(mounting->options, options, sizeof mounting->options);
    if (error == 0)
        error = path_find(AT_FDCWD, target, true, &place);
    if (error != 0)
        return error;
    if ((flags & MS_MGC_MSK) == MS_MGC_VAL)
        flags &= ~(uint64_t)MS_MGC_MSK;
    if ((flags & (1u << 31)) != 0) /* MS_NOUSER */
        return -EINVAL;
    if (!identity_can(identity_current(), CAP_SYS_ADMIN))
        return -EPERM;
    mounting->flags = flags;
    mounting->target = place_spot(&place);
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
    struct place place;
    if ((flags & ~(MNT_FORCE | MNT_DETACH | MNT_EXPIRE | UMOUNT_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find(AT_FDCWD, target, (flags & UMOUNT_NOFOLLOW) == 0, &place);
    if (error != 0)
        return error;
    if (!identity_can(identity_current(), CAP_SYS_ADMIN))
        return -EPERM;
    struct spot spot = spot_top(place_spot(&place));
    if (!is_a_mount(spot) || (flags & MNT_EXPIRE) != 0)
        return -EINVAL;
    if (spot.mount->point.mount == NULL || ((flags & MNT_DETACH) == 0 && is_busy(spot.mount)))
        return -EBUSY;
    mounts_unmount(spot.mount);
    return 0;
}

/* *folder is held. */
static int64_t find_folder(uint64_t path, struct spot *folder)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    if (error != 0)
        return error;
    spot_set(folder, place_spot(&place));
    return S_ISDIR(place.node->mode) ? 0 : -ENOTDIR;
}

/* The world's own root stays where it is, like Linux's rootfs. */
static int64_t pivot(struct spot root, struct spot new_root, struct spot point)
{
    if (!is_ours(root.mount) || !is_ours(new_root.mount) || mount_is_shared(point.mount) ||
        mount_is_shared(new_root.mount->point.mount) || mount_is_shared(root.mount->point.mount))
        return -EINVAL;
    if (new_root.node->links == 0 || point.node->links == 0)
        return -ENOENT;
    if (new_root.mount == root.mount || point.mount == root.mount)
        return -EBUSY;
    if (!is_a_mount(root) || root.mount == mount_first() || !is_a_mount(new_root) ||
        !spot_is_within(point, new_root) || !spot_is_within(new_root, root))
        return -EINVAL;
    mounts_pivot(root.mount, new_root.mount, point);
    contexts_replace_spot(root, new_root);
    return 0;
}

int64_t linux_pivot_root(uint64_t new_path, uint64_t old_path)
{
    struct spot new_root = {0}, put_old = {0};
    if (!identity_can(identity_current(), CAP_SYS_ADMIN))
        return -EPERM;
    int64_t error = find_folder(new_path, &new_root);
    if (error == 0)
        error = find_folder(old_path, &put_old);
    if (error == 0)
        error = pivot(*process_root(process_current()), new_root, spot_top(put_old));
    spot_set(&new_root, (struct spot){0});
    spot_set(&put_old, (struct spot){0});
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
        struct node *folder = tree_make(usual[i].path, S_IFDIR | 0755, NULL, 0);
        if (folder != NULL && (type == VOLUME_MEMORY || type == VOLUME_QUEUES))
            folder->mode = S_IFDIR | 01777; /* an archive tells of the folder below the mount */
        if (folder == NULL || folder == volume_of(folder)->root)
            continue;
        struct spot point = {mount_of(folder), folder};
        const struct volume *tmpfs = type == VOLUME_MEMORY ? volume_new() : NULL;
        struct node *root = tmpfs != NULL ? tmpfs->root : root_of_type(type);
        if (root != NULL && root != tree_root())
            (void)mounts_add(root, volume_type_name(type), usual[i].flags | ST_RELATIME, point);
    }
}
