/* A tree of mounts is a list that begins with its top, where each stands behind its parent. A
 * *loose* tree is not part of a namespace's list: it is about to be attached or freed, and receives
 * no events. No tree is loose between two calls. */
#include "objects/linux/mounts/attach.h"

#include <asm-generic/errno.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/limits.h"
#include "objects/linux/mounts/peers.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/task.h"

STATE_VARIABLE(uint32_t, changes_of_others);

uint32_t *mounts_changes_of(const struct mount_namespace *namespace)
{
    return namespace == NULL ? &mounts_changes : &STATE(changes_of_others);
}

void mounts_note_change(const struct mount_namespace *namespace)
{
    ++*mounts_changes_of(namespace);
    task_event(mounts_changes_of(namespace));
}

/* --- Trees ------------------------------------------------------------------------------------ */

static void cover(struct mount *mount, struct path point)
{
    mount->point = point;
    mount->next_here = point.inode->mounts;
    point.inode->mounts = mount;
    inode_get(point.inode);
}

static void uncover(struct mount *mount)
{
    struct inode *inode = mount->point.inode;
    if (inode == NULL)
        return;
    struct mount **link = &inode->mounts;
    while (*link != mount)
        link = &(*link)->next_here;
    *link = mount->next_here;
    mount->point = (struct path){0};
    inode_put(inode);
}

static struct mount *child_at(const struct mount *parent, const struct inode *inode)
{
    struct mount *child = inode->mounts;
    while (child != NULL && child->point.mount != parent)
        child = child->next_here;
    return child;
}

static unsigned count_from(const struct mount *mount)
{
    unsigned count = 0;
    for (; mount != NULL; mount = mount->next)
        count++;
    return count;
}

/* The link that leads to `mount`, which is not mount_first(); NULL finds the end of the list. */
static struct mount **link_to(struct mount_namespace *namespace, const struct mount *mount)
{
    struct mount **link = namespace == NULL ? &mount_first()->next : &namespace->root;
    while (*link != mount && *link != NULL)
        link = &(*link)->next;
    return link;
}

static void append(struct mount_namespace *namespace, struct mount *tree)
{
    *link_to(namespace, NULL) = tree;
    for (struct mount *mount = tree; mount != NULL; mount = mount->next) {
        mount->namespace = namespace;
        mount->is_loose = false;
    }
    mounts_note_change(namespace);
}

static void loosen(struct mount *top)
{
    struct mount **link = link_to(top->namespace, top), *last = top;
    *link = top->next;
    top->is_loose = true;
    for (struct mount *mount; (mount = *link) != NULL;) {
        if (mount->point.mount->is_loose) {
            mount->is_loose = true;
            *link = mount->next;
            last->next = mount;
            last = mount;
        } else {
            link = &mount->next;
        }
    }
    last->next = NULL;
    mounts_note_change(top->namespace);
}

static void attach(struct mount *tree, struct path point)
{
    cover(tree, point);
    append(point.mount->namespace, tree);
}

static void relocate(struct mount *top, struct path point)
{
    loosen(top);
    uncover(top);
    attach(top, point);
}

/* Loose mounts, in any order. Each is freed once it has no user. */
static void dissolve(struct mount *list)
{
    for (struct mount *mount = list; mount != NULL; mount = mount->next)
        uncover(mount);
    for (struct mount *mount = list, *next; mount != NULL; mount = next) {
        next = mount->next;
        mount->next = NULL;
        mount->namespace = NULL;
        peers_make_private(mount);
        mount_free_if_unused(mount);
    }
}

/* --- Copies ----------------------------------------------------------------------------------- */

enum extent { TOP_ONLY, BINDABLE, WHOLE };

static bool comes_along(const struct mount *mount, struct path from, enum extent extent)
{
    const struct mount *parent = mount->point.mount;
    if (extent == TOP_ONLY || parent->copy == NULL)
        return false;
    return extent == WHOLE ||
           (!mount->unbindable &&
            (parent != from.mount || inode_is_within(mount->point.inode, from.inode)));
}

/* Makes a loose tree. Each copy has the peers and the master of its original. */
static int64_t copy_tree(struct path from, enum extent extent, struct mount **tree)
{
    struct mount *top = from.mount, *copies = NULL, **end = &copies;
    int64_t error = 0;
    for (struct mount *mount = top; error == 0 && mount != NULL; mount = mount->next) {
        if (mount != top && !comes_along(mount, from, extent))
            continue;
        error =
            mount_new(mount == top ? from.inode : mount->root, mount->source, mount->flags, end);
        if (error != 0)
            break;
        mount->copy = *end;
        end = &mount->copy->next;
        if (mount != top)
            cover(mount->copy, (struct path){mount->point.mount->copy, mount->point.inode});
        error = peers_inherit(mount->copy, mount) ? 0 : -ENOMEM;
    }
    for (struct mount *mount = top; mount != NULL; mount = mount->next)
        mount->copy = NULL;
    if (error != 0)
        dissolve(copies);
    else
        *tree = copies;
    return error;
}

int64_t mounts_copy_namespace(const struct mount_namespace *from, struct mount_namespace *to)
{
    struct mount *root = mount_root_of(from), *tree;
    int64_t error = copy_tree((struct path){root, root->root}, WHOLE, &tree);
    if (error == 0)
        append(to, tree);
    return error;
}

struct path mounts_find_copy(const struct mount_namespace *from, const struct mount_namespace *to,
                             struct path location)
{
    struct mount *copy = to->root;
    for (const struct mount *mount = mount_root_of(from); mount != NULL; mount = mount->next) {
        if (mount == location.mount)
            return (struct path){copy, location.inode};
        copy = copy->next;
    }
    return location;
}

/* --- Mounting --------------------------------------------------------------------------------- */

static bool change_each(struct mount *tree, bool (*change)(struct mount *))
{
    while (tree != NULL && change(tree))
        tree = tree->next;
    return tree == NULL;
}

/* Adds a loose tree for `point` to *pending. Until it is attached, the top of such a tree notes its
 * point without covering it, and leads to the next by `next_here`. */
static int64_t receive(struct path point, struct mount **pending)
{
    struct peer_group *group = point.mount->peers, *sender = group;
    while (sender->received == NULL)
        sender = sender->master;
    struct mount *tree;
    int64_t error =
        copy_tree((struct path){sender->received, sender->received->root}, WHOLE, &tree);
    if (error != 0)
        return error;
    tree->point = point;
    tree->next_here = *pending;
    *pending = group->received = tree;
    if (sender == group)
        return 0;
    bool is_done = change_each(tree, peers_make_slave) &&
                   (group->number == 0 || change_each(tree, peers_make_shared));
    return is_done ? 0 : -ENOMEM;
}

/* Whether the namespace has room for `tree` beside those that are pending for it. */
static bool has_room(const struct mount_namespace *namespace, const struct mount *tree,
                     const struct mount *pending, unsigned trees)
{
    for (; pending != NULL; pending = pending->next_here)
        trees += pending->point.mount->namespace == namespace;
    return count_from(mount_root_of(namespace)) + trees * count_from(tree) <= MOUNTS_MAX;
}

static int64_t copy_for_receivers(struct mount *tree, struct path point, struct mount **pending)
{
    struct peer_group *top = point.mount->peers;
    if (!change_each(tree, peers_make_shared))
        return -ENOMEM;
    for (struct peer_group *group = top; group != NULL; group = peers_next_group(group, top)) {
        group->received = group == top ? tree : NULL;
        for (struct mount *peer = group->first; peer != NULL; peer = peer->next_peer) {
            if (peer == point.mount || peer->is_loose || !inode_is_within(point.inode, peer->root))
                continue;
            unsigned trees = peer->namespace == point.mount->namespace ? 2 : 1;
            if (!has_room(peer->namespace, tree, *pending, trees))
                return -ENOSPC;
            int64_t error = receive((struct path){peer, point.inode}, pending);
            if (error != 0)
                return error;
        }
    }
    return 0;
}

/* A mount that is at the point already stays on top. */
static void attach_beneath(struct mount *tree, struct path point)
{
    struct mount *upper = child_at(point.mount, point.inode);
    attach(tree, point);
    if (upper != NULL)
        relocate(upper, path_follow_mounts((struct path){tree, tree->root}));
}

/* Attaches a loose tree, and copies of it wherever `point` propagates. */
static int64_t graft(struct mount *tree, struct path point)
{
    struct mount *pending = NULL;
    int64_t error = has_room(point.mount->namespace, tree, NULL, 1) ? 0 : -ENOSPC;
    if (error == 0 && mount_is_shared(point.mount))
        error = copy_for_receivers(tree, point, &pending);
    if (error == 0) {
        uncover(tree);
        attach(tree, point);
    }
    while (pending != NULL) {
        struct mount *copy = pending;
        struct path its_point = copy->point;
        pending = copy->next_here;
        copy->point = (struct path){0};
        if (error == 0)
            attach_beneath(copy, its_point);
        else
            dissolve(copy);
    }
    return error;
}

static int64_t graft_new(struct mount *tree, struct path point)
{
    int64_t error = graft(tree, point);
    if (error != 0)
        dissolve(tree);
    return error;
}

int64_t mounts_add(struct inode *root, const char *source, uint32_t flags, struct path point)
{
    struct mount *mount;
    int64_t error = mount_new(root, source, flags, &mount);
    if (error != 0 && volume_of(root)->mounts == 0)
        volume_clear(volume_of(root));
    return error != 0 ? error : graft_new(mount, point);
}

int64_t mounts_bind(struct path from, struct path point, bool all)
{
    struct mount *tree;
    int64_t error = copy_tree(from, all ? BINDABLE : TOP_ONLY, &tree);
    return error != 0 ? error : graft_new(tree, point);
}

int64_t mounts_move(struct mount *top, struct path point)
{
    loosen(top);
    int64_t error = graft(top, point);
    if (error != 0)
        append(top->namespace, top);
    return error;
}

void mounts_pivot(struct mount *old_root, struct mount *new_root, struct path point)
{
    loosen(new_root);
    loosen(old_root);
    uncover(new_root);
    if (old_root->point.mount != NULL)
        cover(new_root, old_root->point);
    append(old_root->namespace, new_root);
    uncover(old_root);
    attach(old_root, point);
}

/* --- Unmounting ------------------------------------------------------------------------------- */

static bool has_child_beside(const struct mount *parent, const struct mount *ignored)
{
    const struct mount *mount = parent->next;
    while (mount != NULL && (mount->point.mount != parent || mount == ignored))
        mount = mount->next;
    return mount != NULL;
}

/* The mounts at the same point under the receivers of its parent, linked by `copy`. */
static struct mount *counterparts_of(const struct mount *mount)
{
    struct mount *found = NULL;
    const struct peer_group *top = mount->point.mount->peers;
    for (const struct peer_group *group = top; group != NULL;
         group = peers_next_group(group, top)) {
        for (const struct mount *peer = group->first; peer != NULL; peer = peer->next_peer) {
            struct mount *child = child_at(peer, mount->point.inode);
            if (child != NULL && !child->is_loose && !mount_is_below(mount, child)) {
                child->copy = found;
                found = child;
            }
        }
    }
    return found;
}

static struct mount *take_counterpart(struct mount **list)
{
    struct mount *mount = *list;
    *list = mount->copy;
    mount->copy = NULL;
    return mount;
}

bool mounts_are_busy(const struct mount *mount)
{
    bool is_busy = mount->users > 0 || has_child_beside(mount, NULL);
    for (struct mount *list = counterparts_of(mount); list != NULL;) {
        const struct mount *other = take_counterpart(&list);
        is_busy = is_busy || (other->users > 0 && !has_child_beside(other, NULL));
    }
    return is_busy;
}

/* One with children stays. If `lowers`, an only child that covers it whole takes its place instead.
 * Returns whether any has gone. */
static bool unmount_counterparts(const struct mount *mount, bool lowers)
{
    bool has_changed = false;
    for (struct mount *list = counterparts_of(mount); list != NULL;) {
        struct mount *other = take_counterpart(&list);
        struct mount *upper = lowers ? child_at(other, other->root) : NULL;
        if (has_child_beside(other, upper))
            continue;
        if (upper != NULL)
            relocate(upper, other->point);
        mounts_take_off(other);
        has_changed = true;
    }
    return has_changed;
}

void mounts_unmount(struct mount *top)
{
    struct mount *children_first = NULL;
    loosen(top);
    for (struct mount *mount = top, *next; mount != NULL; mount = next) {
        next = mount->next;
        mount->next = children_first;
        children_first = mount;
    }
    for (bool has_changed = true; has_changed;) { /* one that stayed may have lost its children */
        has_changed = false;
        for (const struct mount *mount = children_first; mount != NULL; mount = mount->next)
            has_changed |= unmount_counterparts(mount, false);
    }
    for (const struct mount *mount = children_first; mount != NULL; mount = mount->next)
        (void)unmount_counterparts(mount, true);
    dissolve(children_first);
}

void mounts_take_off(struct mount *top)
{
    loosen(top);
    dissolve(top);
}

void mounts_forget_point(struct inode *inode)
{
    while (inode->nlink == 1 && inode->mounts != NULL)
        mounts_take_off(inode->mounts);
}
