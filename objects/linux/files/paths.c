/* Where programs' paths lead, the current folder, and new names. */
#include "objects/linux/files/paths.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/openat2.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/acl.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/process/identity.h"

/* --- Finding ---------------------------------------------------------------------------------- */

static int64_t look_from(int from, const char *path, bool follow, uint32_t bounds,
                         struct probe *probe, struct place *place)
{
    struct process *process = process_current();
    struct search search = {*process_root(process), *process_folder(process), follow, bounds,
                            probe};
    if ((*path != '/' || (bounds & RESOLVE_IN_ROOT) != 0) && *path != 0 && from != AT_FDCWD) {
        const struct file *file = file_or_path_of(from);
        if (file == NULL || file->node == NULL || !S_ISDIR(file->node->mode))
            return file == NULL ? -EBADF : -ENOTDIR;
        search.from = (struct spot){file->mount, file->node};
    }
    if ((bounds & (RESOLVE_BENEATH | RESOLVE_IN_ROOT)) != 0)
        search.root = search.from;
    return tree_search(&search, path, place);
}

int64_t path_look_within(int from, uint64_t path, bool follow, uint32_t bounds, struct place *place)
{
    char text[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(text, path, sizeof text);
    return bytes < 0 ? bytes : look_from(from, text, follow, bounds, NULL, place);
}

const struct node *path_probe(int from, uint64_t path, struct probe *probe)
{
    char text[PATH_BYTES_MAX];
    struct place place;
    if (program_take_text(text, path, sizeof text) < 0)
        return NULL;
    return look_from(from, text, true, 0, probe, &place) == 0 ? place.node : NULL;
}

int64_t path_look(int from, uint64_t path, bool follow, struct place *place)
{
    return path_look_within(from, path, follow, 0, place);
}

int64_t path_look_own(const struct process *process, const char *path, struct place *place)
{
    const struct context *context = context_of(process);
    const struct search search = {context != NULL ? *context->root : process->root,
                                  context != NULL ? *context->folder : process->folder,
                                  .follow = true};
    return tree_search(&search, path, place);
}

int64_t path_find_own(const struct process *process, const char *path, struct place *place)
{
    int64_t error = path_look_own(process, path, place);
    return error == 0 && place->node == NULL ? -ENOENT : error;
}

int64_t path_look_name(int from, uint64_t path, struct place *place)
{
    char text[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(text, path, sizeof text), named = bytes;
    while (named > 1 && text[named - 1] == '/')
        text[--named] = 0;
    int64_t error = bytes < 0 ? bytes : look_from(from, text, false, 0, NULL, place);
    place->slash = named < bytes;
    return error;
}

int64_t path_find(int from, uint64_t path, bool follow, struct place *place)
{
    int64_t error = path_look(from, path, follow, place);
    return error == 0 && place->node == NULL ? -ENOENT : error;
}

int64_t path_find_flags(int from, uint64_t path, int flags, struct place *place)
{
    char first = 0;
    bool can_be_empty = (flags & AT_EMPTY_PATH) != 0;
    if (can_be_empty && path != 0 && !program_take(&first, path, 1))
        return -EFAULT;
    if (!can_be_empty || first != 0)
        return path_find(from, path, (flags & AT_SYMLINK_NOFOLLOW) == 0, place);
    struct spot spot = *process_folder(process_current());
    int64_t error = from == AT_FDCWD ? 0 : file_spot(file_or_path_of(from), &spot);
    *place = (struct place){.node = spot.node, .mount = spot.mount};
    return error;
}

static int64_t may_change(const struct place *place, bool removes)
{
    const struct node *folder = place->folder;
    if (folder == NULL)
        return -EEXIST;
    if (folder->links == 0)
        return -ENOENT;
    if (mount_has(place->folder_mount, ST_RDONLY))
        return -EROFS;
    const struct volume *volume = volume_of(folder);
    if (!volume_is_for_programs(volume) && !(removes && volume->type == VOLUME_QUEUES))
        return -EACCES; /* the personality decides what is there */
    return identity_may(identity_current(), folder, MAY_WRITE | MAY_EXEC);
}

int64_t place_may_change(const struct place *place)
{
    return may_change(place, false);
}

uint32_t folder_mode_for_new(const struct node *folder, uint32_t mode)
{
    const struct identity *identity = identity_current();
    if (!S_ISDIR(mode) && (mode & S_IXGRP) != 0 && (folder->mode & S_ISGID) != 0 &&
        !identity_has_group(identity, folder->group) && !identity_can(identity, CAP_FSETID))
        mode &= ~(uint32_t)S_ISGID;
    bool has_list = attributes_find(folder->attributes, XATTR_NAME_POSIX_ACL_DEFAULT) != NULL;
    return has_list ? mode : mode & ~*process_umask(process_current());
}

/* In a folder for all only who owns it, or the file, takes a name away. */
int64_t place_may_remove(const struct place *place)
{
    int64_t error = may_change(place, true);
    const struct identity *identity = identity_current();
    bool own = place->node->user == identity->users[FOR_FILES] ||
               place->folder->user == identity->users[FOR_FILES] ||
               identity_can(identity, CAP_FOWNER);
    return error != 0 ? error : (place->folder->mode & S_ISVTX) == 0 || own ? 0 : -EPERM;
}

static int64_t may_add(const struct place *place, bool is_folder)
{
    if (place->node != NULL)
        return -EEXIST;
    return place->slash && !is_folder ? -ENOENT : place_may_change(place);
}

/* Where something new is to be that is no folder. */
static int64_t find_new(int from, uint64_t path, struct place *place)
{
    int64_t error = path_look_name(from, path, place);
    return error != 0 ? error : may_add(place, false);
}

static int64_t add(const struct place *place, uint32_t mode, struct node **node)
{
    *node = tree_add(place, folder_mode_for_new(place->folder, mode));
    if (*node == NULL)
        return -ENOSPC;
    inotify_notify_name(place->folder, place->name, *node, IN_CREATE, 0);
    return 0;
}

/* --- The current folder, and the root ------------------------------------------------------------- */

int64_t linux_getcwd(uint64_t to, size_t bytes)
{
    static const char outside[] = "(unreachable)";
    char path[PATH_BYTES_MAX];
    const struct spot root = *process_root(process_current());
    const struct spot folder = *process_folder(process_current());
    if (folder.node->links == 0)
        return -ENOENT;
    size_t before = spot_is_within(folder, root) ? 0 : sizeof outside - 1;
    memcpy(path, outside, before);
    size_t got = spot_path(root, folder, path + before, sizeof path - before);
    if (got == 0)
        return -ENAMETOOLONG;
    got += before + 1;
    if (got > bytes)
        return -ERANGE;
    return program_give(to, path, got) ? (int64_t)got : -EFAULT;
}

static int64_t may_enter(const struct node *folder)
{
    return !S_ISDIR(folder->mode) ? -ENOTDIR : identity_may(identity_current(), folder, MAY_EXEC);
}

static int64_t go_to(struct spot folder)
{
    int64_t error = may_enter(folder.node);
    if (error == 0)
        spot_set(process_folder(process_current()), folder);
    context_note_fs_change();
    return error;
}

int64_t linux_chdir(uint64_t path)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    return error != 0 ? error : go_to(place_spot(&place));
}

int64_t linux_fchdir(int number)
{
    const struct file *file = file_or_path_of(number);
    if (file == NULL || file->node == NULL)
        return file == NULL ? -EBADF : -ENOTDIR;
    return go_to((struct spot){file->mount, file->node});
}

int64_t linux_chroot(uint64_t path)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    if (error == 0)
        error = may_enter(place.node);
    if (error == 0 && !identity_can(identity_current(), CAP_SYS_CHROOT))
        error = -EPERM;
    if (error == 0)
        spot_set(process_root(process_current()), place_spot(&place));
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
    struct place place;
    struct node *node;
    int64_t error = path_look_name(from, path, &place);
    if (error != 0)
        return error;
    mode = S_IFDIR | (mode & 01777);
    if (place.folder != NULL && node_operations_of(place.folder)->mkdir != NULL)
        return node_operations_of(place.folder)
            ->mkdir(&place, folder_mode_for_new(place.folder, mode));
    error = may_add(&place, true);
    return error != 0 ? error : add(&place, mode, &node);
}

int64_t linux_mkdir(uint64_t path, uint32_t mode)
{
    return linux_mkdirat(AT_FDCWD, path, mode);
}

int64_t linux_mknodat(int from, uint64_t path, uint32_t mode, uint32_t device)
{
    struct place place;
    struct node *node;
    uint32_t type = (mode & S_IFMT) == 0 ? S_IFREG : mode & S_IFMT;
    if (type == S_IFDIR)
        return -EPERM;
    if (type != S_IFREG && type != S_IFIFO && type != S_IFSOCK && type != S_IFCHR &&
        type != S_IFBLK)
        return -EINVAL;
    int64_t error = find_new(from, path, &place);
    if (error == 0 && (type == S_IFCHR || type == S_IFBLK) &&
        !identity_can(identity_current(), CAP_MKNOD))
        error = -EPERM;
    if (error == 0)
        error = add(&place, type | (mode & 07777), &node);
    if (error == 0 && (type == S_IFCHR || type == S_IFBLK))
        node->device_number = device;
    if (error == 0 && type == S_IFCHR)
        node->device = device_of(device);
    return error;
}

int64_t linux_mknod(uint64_t path, uint32_t mode, uint32_t device)
{
    return linux_mknodat(AT_FDCWD, path, mode, device);
}

/* fs.protected_hardlinks = 1: a link must not pin a file that its maker could not change anyway. */
static bool may_link(const struct node *node)
{
    bool lends_rights =
        (node->mode & S_ISUID) != 0 || (node->mode & (S_ISGID | S_IXGRP)) == (S_ISGID | S_IXGRP);
    return identity_owns(node) ||
           (S_ISREG(node->mode) && !lends_rights &&
            identity_may(identity_current(), node, MAY_READ | MAY_WRITE) == 0);
}

int64_t linux_linkat(int from, uint64_t path, int to, uint64_t new_path, int flags)
{
    struct place old, new;
    if ((flags & ~(AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)) != 0)
        return -EINVAL;
    int follows = (flags & AT_SYMLINK_FOLLOW) != 0 ? 0 : AT_SYMLINK_NOFOLLOW;
    int64_t error = path_find_flags(from, path, (flags & AT_EMPTY_PATH) | follows, &old);
    if (error == 0)
        error = find_new(to, new_path, &new);
    if (error == 0 && old.mount != new.mount)
        error = -EXDEV;
    if (error == 0 && (S_ISDIR(old.node->mode) || !may_link(old.node)))
        error = -EPERM;
    if (error == 0 && old.node->links == 0 && !old.node->can_be_named)
        error = -ENOENT;
    if (error == 0)
        error = tree_link(&new, old.node);
    if (error != 0)
        return error;
    old.node->can_be_named = false;
    inotify_notify_name(old.node, NULL, old.node, IN_ATTRIB, 0);
    inotify_notify_name(new.folder, new.name, old.node, IN_CREATE, 0);
    return 0;
}

int64_t linux_link(uint64_t path, uint64_t new_path)
{
    return linux_linkat(AT_FDCWD, path, AT_FDCWD, new_path, 0);
}

/* --- Links to paths --------------------------------------------------------------------------- */

int64_t linux_symlinkat(uint64_t text, int from, uint64_t path)
{
    struct place place;
    struct node *node;
    char told[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(told, text, sizeof told);
    if (bytes <= 0)
        return bytes == 0 ? -ENOENT : bytes;
    int64_t error = find_new(from, path, &place);
    if (error != 0)
        return error;
    node = tree_add(&place, S_IFLNK | 0777);
    if (node == NULL)
        return -ENOSPC;
    place.node = node;
    if (!node_set_text(node, told, (size_t)bytes)) {
        tree_unlink(&place);
        return -ENOSPC;
    }
    inotify_notify_name(place.folder, place.name, node, IN_CREATE, 0);
    return 0;
}

int64_t linux_symlink(uint64_t text, uint64_t path)
{
    return linux_symlinkat(text, AT_FDCWD, path);
}

int64_t linux_readlinkat(int from, uint64_t path, uint64_t to, int bytes)
{
    struct place place;
    char first;
    if (bytes <= 0)
        return -EINVAL;
    if (!program_take(&first, path, 1))
        return -EFAULT;
    int64_t error = path_find_flags(from, path, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH, &place);
    if (error != 0)
        return first == 0 && error == -EBADF ? -ENOENT : error;
    if (!S_ISLNK(place.node->mode))
        return first == 0 ? -ENOENT : -EINVAL;
    error = node_refresh(place.node);
    if (error != 0)
        return error;
    node_note_access(place.node);
    size_t got = place.node->bytes < (size_t)bytes ? place.node->bytes : (size_t)bytes;
    return program_give(to, place.node->text, got) ? (int64_t)got : -EFAULT;
}

int64_t linux_readlink(uint64_t path, uint64_t to, int bytes)
{
    return linux_readlinkat(AT_FDCWD, path, to, bytes);
}
