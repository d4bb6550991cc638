/* Opening files by their paths. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/memfd.h>
#include <linux/openat2.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/leases.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/credentials.h"

#define KEPT_FLAGS                                                                                \
    (O_ACCMODE | O_NONBLOCK | O_APPEND | O_SYNC | O_DIRECT | O_NOATIME | O_DIRECTORY | O_NOCTTY | \
     O_NOFOLLOW | __O_TMPFILE)
#define PATH_FLAGS (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define ALL_FLAGS 037777703 /* that Linux knows */
#define ALL_BOUNDS                                                                     \
    (RESOLVE_NO_XDEV | RESOLVE_NO_MAGICLINKS | RESOLVE_NO_SYMLINKS | RESOLVE_BENEATH | \
     RESOLVE_IN_ROOT | RESOLVE_CACHED)
#define MEMORY_NAME_BYTES_MAX 249

/* Only a name for the file: it can be looked at, and be the beginning of a path. */
KEPT(138)
static const struct file_operations path_kind = {.mode = S_IFREG};

bool file_is_path(const struct file *file)
{
    return file->kind == &path_kind;
}

bool file_is_writer(const struct file *file)
{
    return file->kind == &file_regular && file->mount != NULL &&
           (file->flags & O_ACCMODE) != O_RDONLY;
}

static unsigned rights_for(uint32_t flags)
{
    static const unsigned rights[4] = {MAY_READ, MAY_WRITE, MAY_READ | MAY_WRITE,
                                       MAY_READ | MAY_WRITE};
    return rights[flags & O_ACCMODE] | ((flags & O_TRUNC) != 0 ? MAY_WRITE : 0);
}

static int64_t create(const struct path_lookup *lookup, uint32_t flags, uint32_t mode,
                      struct inode **inode)
{
    if ((flags & O_CREAT) == 0)
        return -ENOENT;
    if (lookup->slash)
        return -EISDIR;
    int64_t error = lookup_may_change(lookup);
    if (error != 0)
        return error;
    *inode = tree_add(lookup, directory_mode_for_new(lookup->dir, S_IFREG | (mode & 07777)));
    if (*inode == NULL)
        return -ENOSPC;
    inotify_notify_name(lookup->dir, lookup->name, *inode, IN_CREATE, 0);
    return 0;
}

/* What may not be opened so, whoever asks. */
static int64_t check_kind(const struct inode *inode, const struct path_lookup *lookup,
                          uint32_t flags)
{
    if (S_ISLNK(inode->mode))
        return (flags & O_DIRECTORY) != 0 ? -ENOTDIR : -ELOOP;
    if (S_ISDIR(inode->mode) && ((flags & (O_ACCMODE | O_TRUNC | O_CREAT)) != O_RDONLY))
        return -EISDIR;
    if (!S_ISDIR(inode->mode) && ((flags & O_DIRECTORY) != 0 || lookup->slash))
        return -ENOTDIR;
    if ((S_ISCHR(inode->mode) || S_ISBLK(inode->mode)) && mount_has(lookup->mount, ST_NODEV))
        return -EACCES;
    if (S_ISREG(inode->mode) && (rights_for(flags) & MAY_WRITE) != 0)
        return mount_may_write(lookup->mount);
    return S_ISSOCK(inode->mode) ? -ENXIO : 0;
}

static const struct file_operations *kind_of(const struct inode *inode)
{
    const struct file_operations *generated = inode_operations_of(inode)->kind;
    return inode->device != NULL   ? inode->device
           : S_ISDIR(inode->mode)  ? &file_directory
           : S_ISFIFO(inode->mode) ? &file_pipe
           : generated != NULL     ? generated
           : S_ISREG(inode->mode)  ? &file_regular
                                   : NULL;
}

/* A pipe without its other end lets wait. */
static int64_t begin(struct file *file)
{
    int64_t error;
    while ((error = file->kind->open == NULL ? 0 : file->kind->open(file)) == -EAGAIN) {
        error = file_wait(file, file->awaited, UINT64_MAX);
        if (error != 0)
            return error;
    }
    return error;
}

int64_t path_open(struct path location, uint32_t flags)
{
    struct inode *inode = location.inode;
    const struct file_operations *kind = (flags & O_PATH) != 0 ? &path_kind : kind_of(inode);
    if (kind == NULL)
        return -ENXIO;
    bool is_path = kind == &path_kind;
    struct file *file = file_new(kind,
                                 is_path ? flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW)
                                         : (flags & KEPT_FLAGS) | O_LARGEFILE,
                                 NULL);
    if (file == NULL)
        return -ENOMEM;
    file->awaited = file;
    file->inode = inode;
    file->mount = location.mount;
    path_hold(location);
    inode->writers += file_is_writer(file);
    int64_t error = begin(file);
    if (error != 0) {
        file->kind = file->state == NULL ? &path_kind : file->kind;
        file_release(file);
        return error;
    }
    file->flags &= ~(uint32_t)O_NOCTTY;
    if (!is_path)
        inotify_notify(inode, IN_OPEN);
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

int64_t inode_open(struct inode *inode, uint32_t flags)
{
    return path_open((struct path){NULL, inode}, flags);
}

/* Opens a new inode, which is freed on failure. */
static int64_t open_new(struct path location, uint32_t flags)
{
    inode_get(location.inode);
    int64_t number = path_open(location, flags);
    inode_put(location.inode);
    return number;
}

/* O_TMPFILE. */
static int64_t open_unnamed(const struct path_lookup *lookup, uint32_t flags, uint32_t mode)
{
    const struct inode *dir = lookup->inode;
    if (dir == NULL || !S_ISDIR(dir->mode))
        return dir == NULL ? -ENOENT : -ENOTDIR;
    int64_t error = mount_may_write(lookup->mount);
    if (error == 0)
        error = credentials_permit(credentials_current(), dir, MAY_WRITE | MAY_EXEC);
    if (error == 0 && !volume_is_for_programs(volume_of(dir)))
        error = -EOPNOTSUPP;
    if (error != 0)
        return error;
    struct inode *inode =
        tree_add_unnamed(dir, directory_mode_for_new(dir, S_IFREG | (mode & 07777)));
    if (inode == NULL)
        return -ENOSPC;
    inode->is_linkable = (flags & O_EXCL) == 0;
    return open_new((struct path){lookup->mount, inode}, flags);
}

/* fs.protected_regular and fs.protected_fifos: O_CREAT does not open a file that another user has
 * put into a shared sticky directory. That holds for root, too. */
static bool is_planted(const struct inode *inode, const struct inode *dir)
{
    if (dir == NULL || (dir->mode & S_ISVTX) == 0 || inode->uid == dir->uid ||
        inode->uid == credentials_current()->uids[FILE_SYSTEM])
        return false;
    const uint64_t level = S_ISREG(inode->mode)    ? sysctl_get(SYSCTL_PROTECTED_REGULAR)
                           : S_ISFIFO(inode->mode) ? sysctl_get(SYSCTL_PROTECTED_FIFOS)
                                                   : 0;
    return level != 0 && (dir->mode & (level == 1 ? S_IWOTH : S_IWOTH | S_IWGRP)) != 0;
}

static int64_t try_open(int from, uint64_t path, uint32_t flags, uint32_t mode, uint32_t bounds)
{
    struct path_lookup lookup;
    bool is_path = (flags & O_PATH) != 0, is_new = false;
    if (is_path)
        flags &= PATH_FLAGS;
    bool follow = (flags & O_NOFOLLOW) == 0 && (flags & (O_CREAT | O_EXCL)) != (O_CREAT | O_EXCL);
    bool is_unnamed = (flags & __O_TMPFILE) != 0;
    if ((flags & (O_CREAT | O_DIRECTORY)) == (O_CREAT | O_DIRECTORY) ||
        (is_unnamed && ((flags & O_DIRECTORY) == 0 || (flags & O_ACCMODE) == O_RDONLY)))
        return -EINVAL;
    int64_t error = path_resolve_within(from, path, follow, bounds, &lookup);
    if (error == -ENOTDIR && (flags & O_CREAT) != 0 && bounds == 0 &&
        path_resolve_name(from, path, &lookup) == 0 && lookup.slash)
        return -EISDIR;
    if (error != 0 || is_unnamed)
        return error != 0 ? error : open_unnamed(&lookup, flags, mode);
    struct inode *inode = lookup.inode;
    if (inode == NULL) {
        error = create(&lookup, flags, mode, &inode);
        is_new = error == 0;
    } else if ((flags & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL)) {
        error = -EEXIST;
    } else if ((flags & O_CREAT) != 0 && is_planted(inode, lookup.dir)) {
        error = -EACCES;
    } else if (is_path) {
        error = (flags & O_DIRECTORY) != 0 && !S_ISDIR(inode->mode) ? -ENOTDIR : 0;
    } else {
        error = check_kind(inode, &lookup, flags);
    }
    if (error == 0 && !is_new && !is_path)
        error = credentials_permit(credentials_current(), inode, rights_for(flags));
    if (error == 0 && inode->exec_count > 0 && !is_path && (rights_for(flags) & MAY_WRITE) != 0)
        error = -ETXTBSY;
    if (error == 0 && (flags & O_NOATIME) != 0 && !credentials_own_inode(inode))
        error = -EPERM;
    if (error == 0 && !is_path)
        error =
            leases_break(inode, (rights_for(flags) & MAY_WRITE) != 0, (flags & O_NONBLOCK) == 0);
    if (error == 0 && (flags & O_TRUNC) != 0 && kind_of(inode) == &file_regular && !is_new)
        error = file_truncate(inode, 0);
    if (error != 0)
        return error;
    if (lookup.dir != NULL)
        directory_note_name(lookup.dir, lookup.name, inode);
    return path_open((struct path){lookup.mount, inode}, flags);
}

static int64_t open_within(int from, uint64_t path, uint32_t flags, uint32_t mode, uint32_t bounds)
{
    int64_t result = LEASE_RETRY;
    while (result == LEASE_RETRY)
        result = try_open(from, path, flags, mode, bounds);
    return result;
}

int64_t linux_openat(int from, uint64_t path, uint32_t flags, uint32_t mode)
{
    return open_within(from, path, flags, mode, 0);
}

int64_t linux_openat2(int from, uint64_t path, uint64_t user_at, size_t bytes)
{
    struct open_how how;
    int64_t error = program_take_growing(&how, sizeof how, user_at, bytes, sizeof how);
    if (error != 0)
        return error;
    const uint64_t scopes = RESOLVE_BENEATH | RESOLVE_IN_ROOT;
    bool makes = (how.flags & (O_CREAT | __O_TMPFILE)) != 0;
    if ((how.flags & ~(uint64_t)((how.flags & O_PATH) != 0 ? PATH_FLAGS : ALL_FLAGS)) != 0 ||
        (how.resolve & ~(uint64_t)ALL_BOUNDS) != 0 || (how.resolve & scopes) == scopes ||
        how.mode > (makes ? 07777 : 0))
        return -EINVAL;
    if ((how.resolve & RESOLVE_CACHED) != 0 && (makes || (how.flags & O_TRUNC) != 0))
        return -EAGAIN;
    return open_within(from, path, (uint32_t)how.flags, (uint32_t)how.mode, (uint32_t)how.resolve);
}

int64_t linux_open(uint64_t path, uint32_t flags, uint32_t mode)
{
    return linux_openat(AT_FDCWD, path, flags, mode);
}

int64_t linux_creat(uint64_t path, uint32_t mode)
{
    return linux_openat(AT_FDCWD, path, O_CREAT | O_TRUNC | O_WRONLY, mode);
}

int64_t linux_memfd_create(uint64_t name, unsigned flags)
{
    static const char first[] = "memfd:";
    char given[sizeof first + MEMORY_NAME_BYTES_MAX];
    strcpy(given, first);
    int64_t bytes = program_take_text(given + strlen(first), name, MEMORY_NAME_BYTES_MAX + 1);
    if ((flags & ~(MFD_CLOEXEC | MFD_ALLOW_SEALING)) != 0 || bytes == -ENAMETOOLONG)
        return -EINVAL;
    if (bytes < 0)
        return bytes;
    struct inode *inode = inode_new(S_IFREG | 0777);
    if (inode == NULL || !inode_set_target(inode, given, strlen(given))) {
        inode_release(inode);
        return -ENOMEM;
    }
    inode->size = 0;
    inode->takes_seals = (flags & MFD_ALLOW_SEALING) != 0;
    return open_new((struct path){NULL, inode},
                    O_RDWR | ((flags & MFD_CLOEXEC) != 0 ? O_CLOEXEC : 0));
}
