/* Names that go, and names that move. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/process/identity.h"

/* --- Going ------------------------------------------------------------------------------------ */

static void take_away(struct place *place)
{
    struct node *node = place->node;
    node->opened++;
    mounts_forget_point(node);
    tree_unlink(place);
    if (!S_ISDIR(node->mode))
        inotify_notify_name(node, NULL, node, IN_ATTRIB, 0);
    struct node named = {.mode = node->mode, .links = 1}; /* the other one may be gone by then */
    node->opened--;
    node_release(node);
    inotify_notify_name(place->folder, place->name, &named, IN_DELETE, 0);
}

int64_t linux_unlinkat(int from, uint64_t path, int flags)
{
    struct place place;
    if ((flags & ~AT_REMOVEDIR) != 0)
        return -EINVAL;
    int64_t error = path_look_name(from, path, &place);
    if (error == 0 && place.folder != NULL && !place.is_dot)
        error = mount_may_write(place.folder_mount);
    if (error == 0 && place.node == NULL)
        error = -ENOENT;
    if (error == 0 && place.folder == NULL)
        error = flags == 0 ? -EISDIR : -EBUSY;
    if (error != 0)
        return error;
    bool is_folder = S_ISDIR(place.node->mode), wants_folder = (flags & AT_REMOVEDIR) != 0;
    if (wants_folder && place.is_dot)
        return strcmp(place.name, ".") == 0 ? -EINVAL : -ENOTEMPTY;
    if (place.is_dot)
        return -EISDIR;
    if (wants_folder && node_operations_of(place.folder)->rmdir != NULL)
        return node_operations_of(place.folder)->rmdir(&place);
    error = place_may_remove(&place);
    if (error != 0)
        return error;
    if (is_folder != wants_folder || (place.slash && !is_folder))
        return is_folder ? -EISDIR : -ENOTDIR;
    if (place_is_covered(&place))
        return -EBUSY;
    if (is_folder && place.node->entries > 0)
        return -ENOTEMPTY;
    take_away(&place);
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

static int64_t may_replace(const struct place *old, const struct place *new)
{
    bool is_folder = S_ISDIR(old->node->mode);
    if (S_ISDIR(new->node->mode) != is_folder)
        return is_folder ? -ENOTDIR : -EISDIR;
    return is_folder && new->node->entries > 0 ? -ENOTEMPTY : place_may_remove(new);
}

static void tell_of_move(const struct place *old, const struct place *new, const struct node *node)
{
    static uint32_t cookie;
    cookie = cookie == 0 ? COUNTER_START : cookie == UINT32_MAX ? 1 : cookie + 1;
    inotify_notify_name(old->folder, old->name, node, IN_MOVED_FROM, cookie);
    inotify_notify_name(new->folder, new->name, node, IN_MOVED_TO, cookie);
    inotify_notify_name(node, NULL, node, IN_MOVE_SELF, 0);
}

static int64_t exchange(const struct place *old, const struct place *new)
{
    if (new->node == NULL)
        return -ENOENT;
    if (node_is_within(old->folder, new->node))
        return -EINVAL;
    int64_t error = new->slash && !S_ISDIR(new->node->mode) ? -ENOTDIR : place_may_remove(new);
    if (error == 0 && S_ISDIR(new->node->mode) && new->folder != old->folder)
        error = identity_may(identity_current(), new->node, MAY_WRITE); /* its `..` changes */
    if (error != 0)
        return error;
    tree_exchange(old, new);
    tell_of_move(old, new, old->node);
    tell_of_move(new, old, new->node);
    return 0;
}

/* Whether paths and flags can mean a move at all, whoever asks. */
static int64_t check_move(const struct place *old, const struct place *new, unsigned flags)
{
    bool keeps = (flags & RENAME_NOREPLACE) != 0, exchanges = (flags & RENAME_EXCHANGE) != 0;
    if (old->folder != NULL && new->folder != NULL && old->folder_mount != new->folder_mount)
        return -EXDEV;
    if (new->is_dot && keeps)
        return -EEXIST;
    if (old->folder == NULL || new->folder == NULL || old->is_dot || new->is_dot)
        return -EBUSY;
    if (mount_has(old->folder_mount, ST_RDONLY))
        return -EROFS;
    if (old->node == NULL)
        return -ENOENT;
    if (new->node != NULL && keeps)
        return -EEXIST;
    if ((old->slash || (new->slash && !exchanges)) && !S_ISDIR(old->node->mode))
        return -ENOTDIR;
    if (node_is_within(new->folder, old->node))
        return -EINVAL; /* it would be in itself */
    if (new->node != NULL && node_is_within(old->folder, new->node) && !exchanges)
        return -ENOTEMPTY;
    bool leaves_folder = S_ISDIR(old->node->mode) && new->folder != old->folder;
    return leaves_folder ? identity_may(identity_current(), old->node, MAY_WRITE)
                         : 0; /* its `..` */
}

int64_t linux_renameat2(int from, uint64_t path, int to, uint64_t new_path, unsigned flags)
{
    struct place old, new;
    if ((flags & ~(unsigned)(RENAME_NOREPLACE | RENAME_EXCHANGE)) != 0 ||
        flags == (RENAME_NOREPLACE | RENAME_EXCHANGE))
        return -EINVAL;
    int64_t error = path_look_name(from, path, &old);
    if (error == 0)
        error = path_look_name(to, new_path, &new);
    if (error == 0)
        error = check_move(&old, &new, flags);
    if (error == 0 && old.node == new.node)
        return 0;
    if (error == 0)
        error = place_may_remove(&old);
    if (error == 0)
        error = place_may_change(&new);
    if (error == 0 && (place_is_covered(&old) || place_is_covered(&new)))
        error = -EBUSY;
    if (error != 0 || (flags & RENAME_EXCHANGE) != 0)
        return error != 0 ? error : exchange(&old, &new);
    if (new.node != NULL)
        error = may_replace(&old, &new);
    if (error == 0 && new.node != NULL)
        mounts_forget_point(new.node);
    if (error == 0)
        error = tree_move(&old, &new);
    if (error == 0)
        tell_of_move(&old, &new, old.node);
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
