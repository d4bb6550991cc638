/* What is known of a file, and changing it: stat, access, chmod, chown, times. */
#include <asm-generic/errno.h>
#include <asm/stat.h>
#include <linux/fcntl.h>
#include <linux/stat.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/time/clock.h"

#define NS_PER_S 1000000000ull
#define US_PER_S 1000000
#define KEEP UINT32_MAX /* an owner that stays */
enum { UTIME_NOW = 0x3fffffff, UTIME_OMIT = 0x3ffffffe };

/* --- Telling ---------------------------------------------------------------------------------- */

uint64_t inode_now_ns(void)
{
    return (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
}

static uint64_t links_of(const struct inode *inode)
{
    return S_ISDIR(inode->mode) && inode->nlink > 0 ? 2 + inode->directories : inode->nlink;
}

static uint64_t bytes_of(const struct inode *inode)
{
    return S_ISDIR(inode->mode) ? PAGE_BYTES : inode->size;
}

/* Times of files may lie before 1970. */
static struct statx_timestamp time_of(uint64_t ns)
{
    int64_t rest = (int64_t)ns % (int64_t)NS_PER_S;
    return (struct statx_timestamp){.tv_sec = (int64_t)ns / (int64_t)NS_PER_S - (rest < 0),
                                    .tv_nsec =
                                        (uint32_t)(rest < 0 ? rest + (int64_t)NS_PER_S : rest)};
}

static int64_t report(struct inode *inode, uint64_t to)
{
    if (S_ISDIR(inode->mode) && inode_operations_of(inode)->list != NULL)
        inode_operations_of(inode)->list(inode);
    uint32_t volume = volume_of(inode)->number;
    const struct statx_timestamp accessed = time_of(inode->atime_ns),
                                 changed = time_of(inode->mtime_ns),
                                 state = time_of(inode->ctime_ns);
    const struct stat stat = {.st_dev = (volume & 255) | (uint64_t)(volume & ~255u) << 12,
                              .st_ino = inode->ino,
                              .st_nlink = links_of(inode),
                              .st_mode = inode->mode,
                              .st_uid = inode->uid,
                              .st_gid = inode->gid,
                              .st_rdev = inode->rdev,
                              .st_size = (int64_t)bytes_of(inode),
                              .st_blksize = PAGE_BYTES,
                              .st_blocks = (int64_t)(inode->pages.count * PAGE_BYTES / 512),
                              .st_atime = (uint64_t)accessed.tv_sec,
                              .st_atime_nsec = accessed.tv_nsec,
                              .st_mtime = (uint64_t)changed.tv_sec,
                              .st_mtime_nsec = changed.tv_nsec,
                              .st_ctime = (uint64_t)state.tv_sec,
                              .st_ctime_nsec = state.tv_nsec};
    return program_give(to, &stat, sizeof stat) ? 0 : -EFAULT;
}

static int64_t find(int from, uint64_t path, int flags, struct path_lookup *lookup)
{
    const int known = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE;
    return (flags & ~known) != 0 ? -EINVAL : path_find_flags(from, path, flags, lookup);
}

int64_t linux_newfstatat(int from, uint64_t path, uint64_t to, int flags)
{
    struct path_lookup lookup;
    int64_t error = find(from, path, flags, &lookup);
    return error != 0 ? error : report(lookup.inode, to);
}

int64_t linux_fstat(int fd, uint64_t to)
{
    struct path location;
    int64_t error = file_location(file_or_path_of(fd), &location);
    return error != 0 ? error : report(location.inode, to);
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
    struct path_lookup lookup;
    int64_t error = find(from, path, flags, &lookup);
    if (error != 0)
        return error;
    struct inode *inode = lookup.inode;
    if (S_ISDIR(inode->mode) && inode_operations_of(inode)->list != NULL)
        inode_operations_of(inode)->list(inode);
    bool is_root = lookup.mount != NULL && inode == lookup.mount->root;
    const struct statx reported = {.stx_mask = STATX_BASIC_STATS | STATX_MNT_ID |
                                               (inode->btime_ns != 0 ? mask & STATX_BTIME : 0),
                                   .stx_blksize = PAGE_BYTES,
                                   .stx_attributes = is_root ? STATX_ATTR_MOUNT_ROOT : 0,
                                   .stx_attributes_mask = STATX_ATTR_MOUNT_ROOT,
                                   .stx_nlink = (uint32_t)links_of(inode),
                                   .stx_mode = (uint16_t)inode->mode,
                                   .stx_ino = inode->ino,
                                   .stx_uid = inode->uid,
                                   .stx_gid = inode->gid,
                                   .stx_size = bytes_of(inode),
                                   .stx_blocks = inode->pages.count * PAGE_BYTES / 512,
                                   .stx_rdev_major = inode->rdev >> 8 & 0xfff,
                                   .stx_rdev_minor =
                                       (inode->rdev & 255) | (inode->rdev >> 12 & ~255u),
                                   .stx_dev_minor = volume_of(inode)->number,
                                   .stx_mnt_id = lookup.mount == NULL ? 0 : lookup.mount->number,
                                   .stx_atime = time_of(inode->atime_ns),
                                   .stx_btime = time_of(inode->btime_ns),
                                   .stx_mtime = time_of(inode->mtime_ns),
                                   .stx_ctime = time_of(inode->ctime_ns)};
    return program_give(to, &reported, sizeof reported) ? 0 : -EFAULT;
}

/* By the real user, unless the program wants it as it is for files. */
int64_t linux_faccessat2(int from, uint64_t path, int mode, int flags)
{
    struct path_lookup lookup;
    if ((mode & ~7) != 0 || (flags & ~(AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)) != 0)
        return -EINVAL;
    const struct credentials own = *credentials_current();
    struct credentials cred = own;
    if ((flags & AT_EACCESS) == 0) {
        cred.uids[FILE_SYSTEM] = cred.uids[REAL];
        cred.gids[FILE_SYSTEM] = cred.gids[REAL];
        if (cred.uids[EFFECTIVE] != cred.uids[REAL])
            cred.effective = cred.uids[REAL] == 0 ? cred.permitted : 0;
    }
    /* The directories on the way are searched with these ids, too. A search never waits. */
    task_current()->cred = cred;
    int64_t error = path_find_flags(from, path, flags, &lookup);
    task_current()->cred = own;
    if (error != 0 || mode == 0)
        return error;
    uint32_t type = lookup.inode->mode;
    if ((mode & MAY_EXEC) != 0 && S_ISREG(type) && mount_has(lookup.mount, ST_NOEXEC))
        return -EACCES;
    error = credentials_permit(&cred, lookup.inode, (unsigned)mode);
    bool changes = (mode & MAY_WRITE) != 0 && (S_ISREG(type) || S_ISDIR(type) || S_ISLNK(type));
    return error == 0 && changes ? mount_may_write(lookup.mount) : error;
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

static void state_changed_by(struct inode *inode, uint32_t what)
{
    inode->ctime_ns = inode_now_ns();
    inotify_notify(inode, what | FILE_ITSELF);
}

static void state_changed(struct inode *inode)
{
    state_changed_by(inode, IN_ATTRIB);
}

static int64_t set_mode(struct path location, uint32_t mode)
{
    struct inode *inode = location.inode;
    if (mount_has(location.mount, ST_RDONLY))
        return -EROFS;
    if (S_ISLNK(inode->mode))
        return -EOPNOTSUPP;
    const struct credentials *cred = credentials_current();
    if (!credentials_own_inode(inode))
        return -EPERM;
    if (!credentials_has_group(cred, inode->gid) && !credentials_capable(cred, CAP_FSETID))
        mode &= ~(uint32_t)S_ISGID;
    inode->mode = (inode->mode & S_IFMT) | (mode & 07777);
    acl_note_mode(inode);
    state_changed(inode);
    return 0;
}

int64_t linux_fchmodat2(int from, uint64_t path, uint32_t mode, int flags)
{
    struct path_lookup lookup;
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find_flags(from, path, flags, &lookup);
    return error != 0 ? error : set_mode(lookup_location(&lookup), mode);
}

int64_t linux_fchmodat(int from, uint64_t path, uint32_t mode)
{
    return linux_fchmodat2(from, path, mode, 0);
}

int64_t linux_fchmod(int fd, uint32_t mode)
{
    struct path location;
    int64_t error = file_location(file_of(fd), &location);
    return error != 0 ? error : set_mode(location, mode);
}

int64_t linux_chmod(uint64_t path, uint32_t mode)
{
    return linux_fchmodat(AT_FDCWD, path, mode);
}

static int64_t set_owner(struct path location, uint32_t user, uint32_t group)
{
    struct inode *inode = location.inode;
    if (mount_has(location.mount, ST_RDONLY))
        return -EROFS;
    const struct credentials *cred = credentials_current();
    bool own = inode->uid == cred->uids[FILE_SYSTEM];
    bool may =
        (user == KEEP || (own && user == inode->uid)) &&
        (group == KEEP || (own && (credentials_has_group(cred, group) || group == inode->gid)));
    if (!may && !credentials_capable(cred, CAP_CHOWN))
        return -EPERM;
    uint32_t lost =
        S_ISDIR(inode->mode) ? 0 : S_ISUID | ((inode->mode & S_IXGRP) != 0 ? S_ISGID : 0);
    if ((inode->mode & lost) != 0 && !credentials_own_inode(inode))
        return -EPERM; /* that is a change of mode, even if both ids stay */
    inode->uid = user != KEEP ? user : inode->uid;
    inode->gid = group != KEEP ? group : inode->gid;
    inode->mode &= ~lost;
    if (!S_ISDIR(inode->mode))
        (void)attributes_drop(&inode->xattrs, XATTR_NAME_CAPS);
    state_changed(inode);
    return 0;
}

int64_t linux_fchownat(int from, uint64_t path, uint32_t user, uint32_t group, int flags)
{
    struct path_lookup lookup;
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    int64_t error = path_find_flags(from, path, flags, &lookup);
    return error != 0 ? error : set_owner(lookup_location(&lookup), user, group);
}

int64_t linux_fchown(int fd, uint32_t user, uint32_t group)
{
    struct path location;
    int64_t error = file_location(file_of(fd), &location);
    return error != 0 ? error : set_owner(location, user, group);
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
        *ns = inode_now_ns();
    else if (time->ns != UTIME_OMIT)
        *ns = (uint64_t)s * NS_PER_S + (uint64_t)time->ns;
}

static bool is_time(const struct linux_time *time)
{
    return time->ns == UTIME_NOW || time->ns == UTIME_OMIT ||
           (time->ns >= 0 && time->ns < (int64_t)NS_PER_S);
}

static int64_t set_times(struct path location, const struct times *times)
{
    struct inode *inode = location.inode;
    if (!is_time(&times->accessed) || !is_time(&times->changed))
        return -EINVAL;
    if (mount_has(location.mount, ST_RDONLY))
        return -EROFS;
    bool to_now = times->accessed.ns == UTIME_NOW && times->changed.ns == UTIME_NOW;
    int64_t error = credentials_own_inode(inode) ? 0
                    : to_now ? credentials_permit(credentials_current(), inode, MAY_WRITE)
                             : -EPERM;
    if (error != 0)
        return error;
    set_time(&inode->atime_ns, &times->accessed);
    set_time(&inode->mtime_ns, &times->changed);
    state_changed_by(inode, times->changed.ns == UTIME_OMIT    ? IN_ACCESS
                            : times->accessed.ns == UTIME_OMIT ? IN_MODIFY
                                                               : IN_ATTRIB);
    return 0;
}

static int64_t find_and_set(int from, uint64_t path, const struct times *times, int flags)
{
    struct path_lookup lookup;
    if (path == 0 && from != AT_FDCWD) {
        struct path location;
        int64_t error = flags != 0 ? -EINVAL : file_location(file_of(from), &location);
        return error != 0 ? error : set_times(location, times);
    }
    int64_t error = path_find_flags(from, path, flags, &lookup);
    return error != 0 ? error : set_times(lookup_location(&lookup), times);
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
