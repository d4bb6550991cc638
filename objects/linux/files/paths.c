/* Path arguments, the working directory, and calls that create names. */
#include "objects/linux/files/paths.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/openat2.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/process/credentials.h"

/* --- Finding ---------------------------------------------------------------------------------- */

static int64_t resolve_from(int from, const char *path, bool follow, uint32_t bounds,
                            struct probe *probe, struct path_lookup *lookup)
{
    struct process *process = process_current();
    const bool has_view = probe == NULL && (bounds & PATH_WITHOUT_VIEW) == 0;
    struct search search = {*process_root(process),
                            *process_cwd(process),
                            follow,
                            bounds,
                            probe,
                            has_view ? process_view(process) : 0};
    if ((*path != '/' || (bounds & RESOLVE_IN_ROOT) != 0) && *path != 0 && from != AT_FDCWD) {
        const struct file *file = file_or_path_of(from);
        if (file == NULL || file->inode == NULL || !S_ISDIR(file->inode->mode))
            return file == NULL ? -EBADF : -ENOTDIR;
        search.from = (struct path){file->mount, file->inode};
    }
    if ((bounds & (RESOLVE_BENEATH | RESOLVE_IN_ROOT)) != 0)
        search.root = search.from;
    return tree_search(&search, path, lookup);
}

int64_t path_resolve_within(int from, uint64_t path, bool follow, uint32_t bounds,
                            struct path_lookup *lookup)
{
    char text[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(text, path, sizeof text);
    return bytes < 0 ? bytes : resolve_from(from, text, follow, bounds, NULL, lookup);
}

const struct inode *path_probe(int from, uint64_t path, struct probe *probe)
{
    char text[PATH_BYTES_MAX];
    struct path_lookup lookup;
    if (program_take_text(text, path, sizeof text) < 0)
        return NULL;
    return resolve_from(from, text, true, 0, probe, &lookup) == 0 ? lookup.inode : NULL;
}

int64_t path_resolve(int from, uint64_t path, bool follow, struct path_lookup *lookup)
{
    return path_resolve_within(from, path, follow, 0, lookup);
}

int64_t path_find_own(const struct process *process, const char *path, uint64_t view,
                      struct path_lookup *lookup)
{
    const struct context *context = context_of(process);
    const struct search search = {context != NULL ? *context->root : process->root,
                                  context != NULL ? *context->cwd : process->cwd, .follow = true,
                                  .view = view};
    int64_t error = tree_search(&search, path, lookup);
    return error == 0 && lookup->inode == NULL ? -ENOENT : error;
}

int64_t path_resolve_name(int from, uint64_t path, struct path_lookup *lookup)
{
    char text[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(text, path, sizeof text), named = bytes;
    while (named > 1 && text[named - 1] == '/')
        text[--named] = 0;
    int64_t error = bytes < 0 ? bytes : resolve_from(from, text, false, 0, NULL, lookup);
    lookup->slash = named < bytes;
    return error;
}

int64_t path_find(int from, uint64_t path, bool follow, struct path_lookup *lookup)
{
    int64_t error = path_resolve(from, path, follow, lookup);
    return error == 0 && lookup->inode == NULL ? -ENOENT : error;
}

int64_t path_find_flags(int from, uint64_t path, int flags, struct path_lookup *lookup)
{
    char text[PATH_BYTES_MAX];
    if (path == 0 && (flags & AT_EMPTY_PATH) != 0)
        return path_find_copied(from, "", flags, lookup);
    int64_t bytes = program_take_text(text, path, sizeof text);
    return bytes < 0 ? bytes : path_find_copied(from, text, flags, lookup);
}

int64_t path_find_copied(int from, const char *path, int flags, struct path_lookup *lookup)
{
    if ((flags & AT_EMPTY_PATH) == 0 || *path != 0) {
        const bool follow = (flags & AT_SYMLINK_NOFOLLOW) == 0;
        int64_t error = resolve_from(from, path, follow, flags & PATH_WITHOUT_VIEW, NULL, lookup);
        return error == 0 && lookup->inode == NULL ? -ENOENT : error;
    }
    struct path location = *process_cwd(process_current());
    int64_t error = from == AT_FDCWD ? 0 : file_location(file_or_path_of(from), &location);
    *lookup = (struct path_lookup){.inode = location.inode, .mount = location.mount};
    return error;
}

static int64_t may_change(const struct path_lookup *lookup, bool removes)
{
    const struct inode *dir = lookup->dir;
    if (dir == NULL)
        return -EEXIST;
    if (dir->nlink == 0)
        return -ENOENT;
    if (mount_has(lookup->dir_mount, ST_RDONLY))
        return -EROFS;
    const struct volume *volume = volume_of(dir);
    if (!volume_is_for_programs(volume) && !(removes && volume->type == VOLUME_QUEUES))
        return -EACCES; /* only the Linux layer creates files here */
    return credentials_permit(credentials_current(), dir, MAY_WRITE | MAY_EXEC);
}

int64_t lookup_may_change(const struct path_lookup *lookup)
{
    return may_change(lookup, false);
}

uint32_t directory_mode_for_new(const struct inode *dir, uint32_t mode)
{
    const struct credentials *cred = credentials_current();
    if (!S_ISDIR(mode) && (mode & S_IXGRP) != 0 && (dir->mode & S_ISGID) != 0 &&
        !credentials_has_group(cred, dir->gid) && !credentials_capable(cred, CAP_FSETID))
        mode &= ~(uint32_t)S_ISGID;
    bool has_list = attributes_find(dir->xattrs, XATTR_NAME_POSIX_ACL_DEFAULT) != NULL;
    return has_list ? mode : mode & ~*process_umask(process_current());
}

/* In a sticky directory, only its owner or the file's may remove a name. */
int64_t lookup_may_remove(const struct path_lookup *lookup)
{
    int64_t error = may_change(lookup, true);
    const struct credentials *cred = credentials_current();
    bool own = lookup->inode->uid == cred->uids[FILE_SYSTEM] ||
               lookup->dir->uid == cred->uids[FILE_SYSTEM] || credentials_capable(cred, CAP_FOWNER);
    return error != 0 ? error : (lookup->dir->mode & S_ISVTX) == 0 || own ? 0 : -EPERM;
}

static int64_t may_add(const struct path_lookup *lookup, bool is_directory)
{
    if (lookup->inode != NULL)
        return -EEXIST;
    return lookup->slash && !is_directory ? -ENOENT : lookup_may_change(lookup);
}

/* Resolves the name for a new non-directory. */
static int64_t find_new(int from, uint64_t path, struct path_lookup *lookup)
{
    int64_t error = path_resolve_name(from, path, lookup);
    return error != 0 ? error : may_add(lookup, false);
}

static int64_t add(const struct path_lookup *lookup, uint32_t mode, struct inode **inode)
{
    *inode = tree_add(lookup, directory_mode_for_new(lookup->dir, mode));
    if (*inode == NULL)
        return -ENOSPC;
    inotify_notify_name(lookup->dir, lookup->name, *inode, IN_CREATE, 0);
    return 0;
}

/* --- The working and root directories --------------------------------------------------------- */

int64_t linux_getcwd(uint64_t to, size_t bytes)
{
    static const char outside[] = "(unreachable)";
    char path[PATH_BYTES_MAX];
    const struct path root = *process_root(process_current());
    const struct path dir = *process_cwd(process_current());
    if (dir.inode->nlink == 0)
        return -ENOENT;
    size_t before = path_is_within(dir, root) ? 0 : sizeof outside - 1;
    memcpy(path, outside, before);
    size_t got = path_format(root, dir, path + before, sizeof path - before);
    if (got == 0)
        return -ENAMETOOLONG;
    got += before + 1;
    if (got > bytes)
        return -ERANGE;
    return program_give(to, path, got) ? (int64_t)got : -EFAULT;
}

static int64_t may_enter(const struct inode *dir)
{
    return !S_ISDIR(dir->mode) ? -ENOTDIR
                               : credentials_permit(credentials_current(), dir, MAY_EXEC);
}

static int64_t go_to(struct path dir)
{
    int64_t error = may_enter(dir.inode);
    if (error == 0)
        path_set(process_cwd(process_current()), dir);
    context_note_fs_change();
    return error;
}

int64_t linux_chdir(uint64_t path)
{
    struct path_lookup lookup;
    int64_t error = path_find(AT_FDCWD, path, true, &lookup);
    return error != 0 ? error : go_to(lookup_location(&lookup));
}

int64_t linux_fchdir(int fd)
{
    const struct file *file = file_or_path_of(fd);
    if (file == NULL || file->inode == NULL)
        return file == NULL ? -EBADF : -ENOTDIR;
    return go_to((struct path){file->mount, file->inode});
}

int64_t linux_chroot(uint64_t path)
{
    struct path_lookup lookup;
    int64_t error = path_find(AT_FDCWD, path, true, &lookup);
    if (error == 0)
        error = may_enter(lookup.inode);
    if (error == 0 && !credentials_capable(credentials_current(), CAP_SYS_CHROOT))
        error = -EPERM;
    if (error == 0)
        path_set(process_root(process_current()), lookup_location(&lookup));
    context_note_fs_change();
    return error;
}

int64_t linux_umask(uint32_t mask)
{
    uint32_t before = *process_umask(process_current());
    *process_umask(process_current()) = mask & 0777;
    context_note_fs_change();
    return before;
}

/* --- New names -------------------------------------------------------------------------------- */

int64_t linux_mkdirat(int from, uint64_t path, uint32_t mode)
{
    struct path_lookup lookup;
    struct inode *inode;
    int64_t error = path_resolve_name(from, path, &lookup);
    if (error != 0)
        return error;
    mode = S_IFDIR | (mode & 01777);
    if (lookup.dir != NULL && inode_operations_of(lookup.dir)->mkdir != NULL)
        return inode_operations_of(lookup.dir)
            ->mkdir(&lookup, directory_mode_for_new(lookup.dir, mode));
    error = may_add(&lookup, true);
    return error != 0 ? error : add(&lookup, mode, &inode);
}

int64_t linux_mkdir(uint64_t path, uint32_t mode)
{
    return linux_mkdirat(AT_FDCWD, path, mode);
}

int64_t linux_mknodat(int from, uint64_t path, uint32_t mode, uint32_t device)
{
    struct path_lookup lookup;
    struct inode *inode;
    uint32_t type = (mode & S_IFMT) == 0 ? S_IFREG : mode & S_IFMT;
    if (type == S_IFDIR)
        return -EPERM;
    if (type != S_IFREG && type != S_IFIFO && type != S_IFSOCK && type != S_IFCHR &&
        type != S_IFBLK)
        return -EINVAL;
    const struct process *process = process_current();
    if (type == S_IFSOCK && device == OBJECT_SOCKET_DEVICE && process->moves_by_copy &&
        !process->is_builtin)
        return -EXDEV; /* or mv would go on to delete the object */
    int64_t error = find_new(from, path, &lookup);
    if (error == 0 && (type == S_IFCHR || type == S_IFBLK) &&
        !credentials_capable(credentials_current(), CAP_MKNOD))
        error = -EPERM;
    if (error == 0)
        error = add(&lookup, type | (mode & 07777), &inode);
    const bool is_object = type == S_IFSOCK && device == OBJECT_SOCKET_DEVICE &&
                           credentials_capable(credentials_current(), CAP_MKNOD);
    if (error == 0 && (type == S_IFCHR || type == S_IFBLK || is_object))
        inode->rdev = device;
    if (error == 0 && type == S_IFCHR)
        inode->device = device_of(device);
    return error;
}

int64_t linux_mknod(uint64_t path, uint32_t mode, uint32_t device)
{
    return linux_mknodat(AT_FDCWD, path, mode, device);
}

/* fs.protected_hardlinks = 1: a link must not pin a file that its maker could not change anyway. */
static bool may_link(const struct inode *inode)
{
    bool grants_privileges =
        (inode->mode & S_ISUID) != 0 || (inode->mode & (S_ISGID | S_IXGRP)) == (S_ISGID | S_IXGRP);
    return credentials_own_inode(inode) ||
           (S_ISREG(inode->mode) && !grants_privileges &&
            credentials_permit(credentials_current(), inode, MAY_READ | MAY_WRITE) == 0);
}

int64_t linux_linkat(int from, uint64_t path, int to, uint64_t new_path, int flags)
{
    struct path_lookup old, new;
    if ((flags & ~(AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)) != 0)
        return -EINVAL;
    int follows = (flags & AT_SYMLINK_FOLLOW) != 0 ? 0 : AT_SYMLINK_NOFOLLOW;
    int64_t error = path_find_flags(from, path, (flags & AT_EMPTY_PATH) | follows, &old);
    if (error == 0)
        error = find_new(to, new_path, &new);
    if (error == 0 && old.mount != new.mount)
        error = -EXDEV;
    if (error == 0 && (S_ISDIR(old.inode->mode) || !may_link(old.inode)))
        error = -EPERM;
    if (error == 0 && old.inode->nlink == 0 && !old.inode->is_linkable)
        error = -ENOENT;
    if (error == 0)
        error = tree_link(&new, old.inode);
    if (error != 0)
        return error;
    old.inode->is_linkable = false;
    inotify_notify_name(old.inode, NULL, old.inode, IN_ATTRIB, 0);
    inotify_notify_name(new.dir, new.name, old.inode, IN_CREATE, 0);
    return 0;
}

int64_t linux_link(uint64_t path, uint64_t new_path)
{
    return linux_linkat(AT_FDCWD, path, AT_FDCWD, new_path, 0);
}

/* --- Links to paths --------------------------------------------------------------------------- */

int64_t linux_symlinkat(uint64_t text, int from, uint64_t path)
{
    struct path_lookup lookup;
    struct inode *inode;
    char given[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(given, text, sizeof given);
    if (bytes <= 0)
        return bytes == 0 ? -ENOENT : bytes;
    int64_t error = find_new(from, path, &lookup);
    if (error != 0)
        return error;
    inode = tree_add(&lookup, S_IFLNK | 0777);
    if (inode == NULL)
        return -ENOSPC;
    lookup.inode = inode;
    if (!inode_set_target(inode, given, (size_t)bytes)) {
        tree_unlink(&lookup);
        return -ENOSPC;
    }
    inotify_notify_name(lookup.dir, lookup.name, inode, IN_CREATE, 0);
    return 0;
}

int64_t linux_symlink(uint64_t text, uint64_t path)
{
    return linux_symlinkat(text, AT_FDCWD, path);
}

int64_t linux_readlinkat(int from, uint64_t path, uint64_t to, int bytes)
{
    struct path_lookup lookup;
    char first;
    if (bytes <= 0)
        return -EINVAL;
    if (!program_take(&first, path, 1))
        return -EFAULT;
    int64_t error = path_find_flags(from, path, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH, &lookup);
    if (error != 0)
        return first == 0 && error == -EBADF ? -ENOENT : error;
    if (!S_ISLNK(lookup.inode->mode))
        return first == 0 ? -ENOENT : -EINVAL;
    error = inode_refresh(lookup.inode);
    if (error != 0)
        return error;
    inode_note_access(lookup.inode);
    size_t got = lookup.inode->size < (size_t)bytes ? lookup.inode->size : (size_t)bytes;
    return program_give(to, lookup.inode->target, got) ? (int64_t)got : -EFAULT;
}

int64_t linux_readlink(uint64_t path, uint64_t to, int bytes)
{
    return linux_readlinkat(AT_FDCWD, path, to, bytes);
}
