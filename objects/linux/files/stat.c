/* What is known of a file, and changing it: stat, access, chmod, chown, times. */
#include <asm-generic/errno.h>
#include <asm/stat.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/identity.h"
#include "objects/linux/time/clock.h"

#define NS_PER_S 1000000000ull
#define US_PER_S 1000000
#define KEEP UINT32_MAX /* an owner that stays */
enum { UTIME_NOW = 0x3fffffff, UTIME_OMIT = 0x3ffffffe };

/* --- Telling ---------------------------------------------------------------------------------- */

uint64_t node_now_ns(void)
{
    return (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
}

static uint64_t links_of(const struct node *node)
{
    return S_ISDIR(node->mode) && node->links > 0 ? 2 + node->folders : node->links;
}

static uint64_t bytes_of(const struct node *node)
{
    return S_ISDIR(node->mode) ? PAGE_BYTES : node->bytes;
}

/* Times of files may lie before 1970. */
static struct statx_timestamp time_of(uint64_t ns)
{
    int64_t rest = (int64_t)ns % (int64_t)NS_PER_S;
    return (struct statx_timestamp){.tv_sec = (int64_t)ns / (int64_t)NS_PER_S - (rest < 0),
                                    .tv_nsec =
                                        (uint32_t)(rest < 0 ? rest + (int64_t)NS_PER_S : rest)};
}

static int64_t tell(struct node *node, uint64_t to)
{
    if (S_ISDIR(node->mode) && node_operations_of(node)->list != NULL)
        node_operations_of(node)->list(node);
    uint32_t volume = volume_of(node)->number;
    const struct statx_timestamp accessed = time_of(node->accessed_ns),
                                 changed = time_of(node->changed_ns),
                                 state = time_of(node->state_ns);
    const struct stat stat = {.st_dev = (volume & 255) | (uint64_t)(volume & ~255u) << 12,
                              .st_ino = node->number,
                              .st_nlink = links_of(node),
                              .st_mode = node->mode,
                              .st_uid = node->user,
                              .st_gid = node->group,
                              .st_rdev = node->device_number,
                              .st_size = (int64_t)bytes_of(node),
                              .st_blksize = PAGE_BYTES,
                              .st_blocks = (int64_t)(node->pages.count * PAGE_BYTES / 512),
                              .st_atime = (uint64_t)accessed.tv_sec,
                              .st_atime_nsec = accessed.tv_nsec,
                              .st_mtime = (uint64_t)changed.tv_sec,
                              .st_mtime_nsec = changed.tv_nsec,
                              .st_ctime = (uint64_t)state.tv_sec,
                              .st_ctime_nsec = state.tv_nsec};
    return program_give(to, &stat, sizeof stat) ? 0 : -EFAULT;
}

static int64_t find(int from, uint64_t path, int flags, struct place *place)
{
    const int known = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE;
    return (flags & ~known) != 0 ? -EINVAL : path_find_flags(from, path, flags, place);
}

int64_t linux_newfstatat(int from, uint64_t path, uint64_t to, int flags)
{
    struct place place;
    int64_t error = find(from, path, flags, &place);
    return error != 0 ? error : tell(place.node, to);
}

int64_t linux_fstat(int number, uint64_t to)
{
    struct spot spot;
    int64_t error = file_spot(file_or_path_of(number), &spot);
    return error != 0 ? error : tell(spot.node, to);
}

int64_t linux_stat(uint64_t path, uint64_t to)
{
    return linux_newfstatat(AT_FDCWD, path, to, 0);
}

int64_t linux_lstat(uint64_t path, uint64_t to)
{
    return linux_newfstatat(AT_FDCWD, path, to, AT_SYMLINK_NOFOLLOW);
}

int64_t linux_statx(int from, uint64_t path, int flags, unsigned mask, uint64_t to)
{
    if ((mask & STATX__RESERVED) != 0 || (flags & AT_STATX_SYNC_TYPE) == AT_STATX_SYNC_TYPE)
        return -EINVAL;
    struct place place;
    int64_t error = find(from, path, flags, &place);
    if (error != 0)
        return error;
    struct node *node = place.node;
    if (S_ISDIR(node->mode) && node_operations_of(node)->list != NULL)
        node_operations_of(node)->list(node);
    bool is_root = place.mount != NULL && node == place.mount->root;
    const struct statx told = {.stx_mask = STATX_BASIC_STATS | STATX_MNT_ID |
                                           (node->born_ns != 0 ? mask & STATX_BTIME : 0),
                               .stx_blksize = PAGE_BYTES,
                               .stx_attributes = is_root ? STATX_ATTR_MOUNT_ROOT : 0,
                               .stx_attributes_mask = STATX_ATTR_MOUNT_ROOT,
                               .stx_nlink = (uint32_t)links_of(node),
                               .stx_mode = (uint16_t)node->mode,
                               .stx_ino = node->number,
                               .stx_uid = node->user,
                               .stx_gid = node->group,
                               .stx_size = bytes_of(node),
                               .stx_blocks = node->pages.count * PAGE_BYTES / 512,
                               .stx_rdev_major = node->device_number >> 8 & 0xfff,
                               .stx_rdev_minor = (node->device_number & 255) |
                                                 (node->device_number >> 12 & ~255u),
                               .stx_dev_minor = volume_of(node)->number,
                               .stx_mnt_id = place.mount == NULL ? 0 : place.mount->number,
                               .stx_atime = time_of(node->accessed_ns),
                               .stx_btime = time_of(node->born_ns),
                               .stx_mtime = time_of(node->changed_ns),
                               .stx_ctime = time_of(node->state_ns)};
    return program_give(to, &told, sizeof told) ? 0 : -EFAULT;
}

/* By the real user, unless the program wants it as it is for files. */
int64_t linux_faccessat2(int from, uint64_t path, int mode, int flags)
{
    struct place place;
    if ((mode & ~7) != 0 || (flags & ~(AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)) != 0)
        return -EINVAL;
    const struct identity own = *identity_current();
    struct identity identity = own;
    if ((flags & AT_EACCESS) == 0) {
        identity.users[FOR_FILES] = identity.users[REAL];
        identity.groups[FOR_FILES] = identity.groups[REAL];
        if (identity.users[EFFECTIVE] != identity.users[REAL])
            identity.effective = identity.users[REAL] == 0 ? identity.permitted : 0;
    }
    /* The directories on the way are searched with these ids, too. A search never waits. */
    task_current()->identity = identity;
    int64_t error = path_find_flags(from, path, flags, &place);
    task_current()->identity = own;
    if (error != 0 || mode == 0)
        return error;
    uint32_t type = place.node->mode;
    if ((mode & MAY_EXEC) != 0 && S_ISREG(type) && mount_has(place.mount, ST_NOEXEC))
        return -EACCES;
    error = identity_may(&identity, place.node, (unsigned)mode);
    bool changes = (mode & MAY_WRITE) != 0 && (S_ISREG(type) || S_ISDIR(type) || S_ISLNK(type));
    return error == 0 && changes ? mount_may_write(place.mount) : error;
}

int64_t linux_faccessat(int from, uint64_t path, int mode)
{
    return linux_faccessat2(from, path, mode, 0);
}

int64_t linux_access(uint64_t path, int mode)
{
    return linux_faccessat2(AT_FDCWD, path, mode, 0);
}

/* --- Changing --------------------------------------------------------------------------------- */

static void state_changed_by(struct node *node, uint32_t what)
{
    node->state_ns = node_now_ns();
    inotify_notify(node, what | FILE_ITSELF);
}

static void state_changed(struct node *node)
{
    state_changed_by(node, IN_ATTRIB);
}

static int64_t set_mode(struct spot spot, uint32_t mode)
{
    struct node *node = spot.node;
    if (mount_has(spot.mount, ST_RDONLY))
        return -EROFS;
    if (S_ISLNK(node->mode))
        return -EOPNOTSUPP;
    const struct identity *identity = identity_current();
    if (!identity_owns(node))
        return -EPERM;
    if (!identity_has_group(identity, node->group) && !identity_can(identity, CAP_FSETID))
        mode &= ~(uint32_t)S_ISGID;
    node->mode = (node->mode & S_IFMT) | (mode & 07777);
    acl_note_mode(node);
    state_changed(node);
    return 0;
}

int64_t linux_fchmodat2(int from, uint64_t path, uint32_t mode, int flags)
{
    struct place place;
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find_flags(from, path, flags, &place);
    return error != 0 ? error : set_mode(place_spot(&place), mode);
}

int64_t linux_fchmodat(int from, uint64_t path, uint32_t mode)
{
    return linux_fchmodat2(from, path, mode, 0);
}

int64_t linux_fchmod(int number, uint32_t mode)
{
    struct spot spot;
    int64_t error = file_spot(file_of(number), &spot);
    return error != 0 ? error : set_mode(spot, mode);
}

int64_t linux_chmod(uint64_t path, uint32_t mode)
{
    return linux_fchmodat(AT_FDCWD, path, mode);
}

static int64_t set_owner(struct spot spot, uint32_t user, uint32_t group)
{
    struct node *node = spot.node;
    if (mount_has(spot.mount, ST_RDONLY))
        return -EROFS;
    const struct identity *identity = identity_current();
    bool own = node->user == identity->users[FOR_FILES];
    bool may =
        (user == KEEP || (own && user == node->user)) &&
        (group == KEEP || (own && (identity_has_group(identity, group) || group == node->group)));
    if (!may && !identity_can(identity, CAP_CHOWN))
        return -EPERM;
    uint32_t lost = S_ISDIR(node->mode) ? 0 : S_ISUID | ((node->mode & S_IXGRP) != 0 ? S_ISGID : 0);
    if ((node->mode & lost) != 0 && !identity_owns(node))
        return -EPERM; /* that is a change of mode, even if both ids stay */
    node->user = user != KEEP ? user : node->user;
    node->group = group != KEEP ? group : node->group;
    node->mode &= ~lost;
    if (!S_ISDIR(node->mode))
        (void)attributes_drop(&node->attributes, XATTR_NAME_CAPS);
    state_changed(node);
    return 0;
}

int64_t linux_fchownat(int from, uint64_t path, uint32_t user, uint32_t group, int flags)
{
    struct place place;
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find_flags(from, path, flags, &place);
    return error != 0 ? error : set_owner(place_spot(&place), user, group);
}

int64_t linux_fchown(int number, uint32_t user, uint32_t group)
{
    struct spot spot;
    int64_t error = file_spot(file_of(number), &spot);
    return error != 0 ? error : set_owner(spot, user, group);
}

int64_t linux_chown(uint64_t path, uint32_t user, uint32_t group)
{
    return linux_fchownat(AT_FDCWD, path, user, group, 0);
}

int64_t linux_lchown(uint64_t path, uint32_t user, uint32_t group)
{
    return linux_fchownat(AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW);
}

/* --- Times ------------------------------------------------------------------------------------ */

/* Of the last access, and of the last change. */
struct times {
    struct linux_time accessed, changed;
};

static void set_time(uint64_t *ns, const struct linux_time *time)
{
    const int64_t most = INT64_MAX / (int64_t)NS_PER_S - 1;
    int64_t s = time->s > most ? most : time->s < -most ? -most : time->s;
    if (time->ns == UTIME_NOW)
        *ns = node_now_ns();
    else if (time->ns != UTIME_OMIT)
        *ns = (uint64_t)s * NS_PER_S + (uint64_t)time->ns;
}

static bool is_time(const struct linux_time *time)
{
    return time->ns == UTIME_NOW || time->ns == UTIME_OMIT ||
           (time->ns >= 0 && time->ns < (int64_t)NS_PER_S);
}

static int64_t set_times(struct spot spot, const struct times *times)
{
    struct node *node = spot.node;
    if (!is_time(&times->accessed) || !is_time(&times->changed))
        return -EINVAL;
    if (mount_has(spot.mount, ST_RDONLY))
        return -EROFS;
    bool to_now = times->accessed.ns == UTIME_NOW && times->changed.ns == UTIME_NOW;
    int64_t error = identity_owns(node) ? 0
                    : to_now            ? identity_may(identity_current(), node, MAY_WRITE)
                                        : -EPERM;
    if (error != 0)
        return error;
    set_time(&node->accessed_ns, &times->accessed);
    set_time(&node->changed_ns, &times->changed);
    state_changed_by(node, times->changed.ns == UTIME_OMIT    ? IN_ACCESS
                           : times->accessed.ns == UTIME_OMIT ? IN_MODIFY
                                                              : IN_ATTRIB);
    return 0;
}

static int64_t find_and_set(int from, uint64_t path, const struct times *times, int flags)
{
    struct place place;
    if (path == 0 && from != AT_FDCWD) {
        struct spot spot;
        int64_t error = flags != 0 ? -EINVAL : file_spot(file_of(from), &spot);
        return error != 0 ? error : set_times(spot, times);
    }
    int64_t error = path_find_flags(from, path, flags, &place);
    return error != 0 ? error : set_times(place_spot(&place), times);
}

int64_t linux_utimensat(int from, uint64_t path, uint64_t at, int flags)
{
    struct times times = {.accessed.ns = UTIME_NOW, .changed.ns = UTIME_NOW};
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    if (at != 0 && !program_take(&times, at, sizeof times))
        return -EFAULT;
    if (times.accessed.ns == UTIME_OMIT && times.changed.ns == UTIME_OMIT)
        return 0;
    return find_and_set(from, path, &times, flags);
}

int64_t linux_futimesat(int from, uint64_t path, uint64_t at)
{
    struct times times = {.accessed.ns = UTIME_NOW, .changed.ns = UTIME_NOW};
    if (at != 0 && !program_take(&times, at, sizeof times))
        return -EFAULT;
    if (at != 0 && (times.accessed.ns < 0 || times.accessed.ns >= US_PER_S ||
                    times.changed.ns < 0 || times.changed.ns >= US_PER_S))
        return -EINVAL;
    if (at != 0) { /* they came in microseconds */
        times.accessed.ns *= 1000;
        times.changed.ns *= 1000;
    }
    return find_and_set(from, path, &times, 0);
}

int64_t linux_utimes(uint64_t path, uint64_t at)
{
    return linux_futimesat(AT_FDCWD, path, at);
}

int64_t linux_utime(uint64_t path, uint64_t at)
{
    struct times times = {.accessed.ns = UTIME_NOW, .changed.ns = UTIME_NOW};
    int64_t seconds[2];
    if (at != 0 && !program_take(seconds, at, sizeof seconds))
        return -EFAULT;
    if (at != 0)
        times = (struct times){.accessed.s = seconds[0], .changed.s = seconds[1]};
    return find_and_set(AT_FDCWD, path, &times, 0);
}
