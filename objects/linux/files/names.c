/* unlink(2), rmdir(2) and rename(2). */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/process.h"

STATE_VARIABLE(uint64_t[REMOVED_INODES_MAX], removed_inodes); /* a ring */
STATE_VARIABLE(uint64_t, removed_count);

/* --- Going ------------------------------------------------------------------------------------ */

static bool may_hold_objects(const struct inode *inode)
{
    return S_ISDIR(inode->mode) || (S_ISSOCK(inode->mode) && inode->rdev == OBJECT_SOCKET_DEVICE);
}

/* `inode` is as it was before it lost the name. */
static void note_removal(const struct inode *inode)
{
    if (may_hold_objects(inode) && (S_ISDIR(inode->mode) || inode->nlink == 1))
        STATE(removed_inodes)[STATE(removed_count)++ % REMOVED_INODES_MAX] = inode->ino;
}

const uint64_t *tree_removed_inodes(void)
{
    return STATE(removed_inodes);
}

static void take_away(struct path_lookup *lookup)
{
    struct inode *inode = lookup->inode;
    note_removal(inode);
    inode_get(inode);
    mounts_forget_point(inode);
    tree_unlink(lookup);
    if (!S_ISDIR(inode->mode))
        inotify_notify_name(inode, NULL, inode, IN_ATTRIB, 0);
    struct inode named = {.mode = inode->mode, .nlink = 1}; /* the other one may be gone by then */
    inode_put(inode);
    inotify_notify_name(lookup->dir, lookup->name, &named, IN_DELETE, 0);
}

int64_t linux_unlinkat(int from, uint64_t path, int flags)
{
    struct path_lookup lookup;
    if ((flags & ~AT_REMOVEDIR) != 0)
        return -EINVAL;
    int64_t error = path_resolve_name(from, path, &lookup);
    if (error == 0 && lookup.dir != NULL && !lookup.is_dot)
        error = mount_may_write(lookup.dir_mount);
    if (error == 0 && lookup.inode == NULL)
        error = -ENOENT;
    if (error == 0 && lookup.dir == NULL)
        error = flags == 0 ? -EISDIR : -EBUSY;
    if (error != 0)
        return error;
    bool is_directory = S_ISDIR(lookup.inode->mode), wants_directory = (flags & AT_REMOVEDIR) != 0;
    if (wants_directory && lookup.is_dot)
        return strcmp(lookup.name, ".") == 0 ? -EINVAL : -ENOTEMPTY;
    if (lookup.is_dot)
        return -EISDIR;
    if (wants_directory && inode_operations_of(lookup.dir)->rmdir != NULL)
        return inode_operations_of(lookup.dir)->rmdir(&lookup);
    error = lookup_may_remove(&lookup);
    if (error != 0)
        return error;
    if (is_directory != wants_directory || (lookup.slash && !is_directory))
        return is_directory ? -EISDIR : -ENOTDIR;
    if (lookup_is_mount_point(&lookup))
        return -EBUSY;
    if (is_directory && lookup.inode->entries > 0)
        return -ENOTEMPTY;
    take_away(&lookup);
    return 0;
}

int64_t linux_unlink(uint64_t path)
{
    return linux_unlinkat(AT_FDCWD, path, 0);
}

int64_t linux_rmdir(uint64_t path)
{
    return linux_unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

/* --- Moving ----------------------------------------------------------------------------------- */

static int64_t may_replace(const struct path_lookup *old, const struct path_lookup *new)
{
    bool is_directory = S_ISDIR(old->inode->mode);
    if (S_ISDIR(new->inode->mode) != is_directory)
        return is_directory ? -ENOTDIR : -EISDIR;
    return is_directory && new->inode->entries > 0 ? -ENOTEMPTY : lookup_may_remove(new);
}

static void notify_move(const struct path_lookup *old, const struct path_lookup *new,
                        const struct inode *inode)
{
    static uint32_t cookie;
    cookie = cookie == 0 ? COUNTER_START : cookie == UINT32_MAX ? 1 : cookie + 1;
    inotify_notify_name(old->dir, old->name, inode, IN_MOVED_FROM, cookie);
    inotify_notify_name(new->dir, new->name, inode, IN_MOVED_TO, cookie);
    inotify_notify_name(inode, NULL, inode, IN_MOVE_SELF, 0);
}

static int64_t exchange(const struct path_lookup *old, const struct path_lookup *new)
{
    if (new->inode == NULL)
        return -ENOENT;
    if (inode_is_within(old->dir, new->inode))
        return -EINVAL;
    int64_t error = new->slash && !S_ISDIR(new->inode->mode) ? -ENOTDIR : lookup_may_remove(new);
    if (error == 0 && S_ISDIR(new->inode->mode) && new->dir != old->dir)
        error =
            credentials_permit(credentials_current(), new->inode, MAY_WRITE); /* its `..` changes */
    if (error != 0)
        return error;
    tree_exchange(old, new);
    notify_move(old, new, old->inode);
    notify_move(new, old, new->inode);
    return 0;
}

/* Whether paths and flags can mean a move at all, whoever asks. */
static int64_t check_move(const struct path_lookup *old, const struct path_lookup *new,
                          unsigned flags)
{
    bool keeps = (flags & RENAME_NOREPLACE) != 0, exchanges = (flags & RENAME_EXCHANGE) != 0;
    if (old->dir != NULL && new->dir != NULL && old->dir_mount != new->dir_mount)
        return -EXDEV;
    if (new->is_dot && keeps)
        return -EEXIST;
    if (old->dir == NULL || new->dir == NULL || old->is_dot || new->is_dot)
        return -EBUSY;
    if (mount_has(old->dir_mount, ST_RDONLY))
        return -EROFS;
    if (old->inode == NULL)
        return -ENOENT;
    if (new->inode != NULL && keeps)
        return -EEXIST;
    if ((old->slash || (new->slash && !exchanges)) && !S_ISDIR(old->inode->mode))
        return -ENOTDIR;
    if (inode_is_within(new->dir, old->inode))
        return -EINVAL; /* it would be in itself */
    if (new->inode != NULL && inode_is_within(old->dir, new->inode) && !exchanges)
        return -ENOTEMPTY;
    bool leaves_directory = S_ISDIR(old->inode->mode) && new->dir != old->dir;
    return leaves_directory ? credentials_permit(credentials_current(), old->inode, MAY_WRITE)
                            : 0; /* its `..` */
}

int64_t linux_renameat2(int from, uint64_t path, int to, uint64_t new_path, unsigned flags)
{
    struct path_lookup old, new;
    if ((flags & ~(unsigned)(RENAME_NOREPLACE | RENAME_EXCHANGE)) != 0 ||
        flags == (RENAME_NOREPLACE | RENAME_EXCHANGE))
        return -EINVAL;
    int64_t error = path_resolve_name(from, path, &old);
    if (error == 0)
        error = path_resolve_name(to, new_path, &new);
    if (error == 0)
        error = check_move(&old, &new, flags);
    if (error == -EXDEV && old.inode != NULL && may_hold_objects(old.inode))
        process_current()->moves_by_copy = true;
    if (error == 0 && old.inode == new.inode)
        return 0;
    if (error == 0)
        error = lookup_may_remove(&old);
    if (error == 0)
        error = lookup_may_change(&new);
    if (error == 0 && (lookup_is_mount_point(&old) || lookup_is_mount_point(&new)))
        error = -EBUSY;
    if (error != 0 || (flags & RENAME_EXCHANGE) != 0)
        return error != 0 ? error : exchange(&old, &new);
    if (new.inode != NULL)
        error = may_replace(&old, &new);
    if (error == 0 && new.inode != NULL)
        mounts_forget_point(new.inode);
    const struct inode replaced = new.inode != NULL ? *new.inode : (struct inode){0};
    if (error == 0)
        error = tree_move(&old, &new);
    if (error == 0)
        note_removal(&replaced);
    if (error == 0)
        notify_move(&old, &new, old.inode);
    return error;
}

int64_t linux_renameat(int from, uint64_t path, int to, uint64_t new_path)
{
    return linux_renameat2(from, path, to, new_path, 0);
}

int64_t linux_rename(uint64_t path, uint64_t new_path)
{
    return linux_renameat2(AT_FDCWD, path, AT_FDCWD, new_path, 0);
}
