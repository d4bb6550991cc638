/* Changes to the trees of mounts, and their propagation to peers and slaves.
 *
 * A `point` is a spot of an attached mount that nothing covers. Functions with a result return 0,
 * -ENOSPC (a bound of limits.h) or -ENOMEM. After an error no mount has come, gone or moved. */
#ifndef OBJECTS_LINUX_MOUNTS_ATTACH_H
#define OBJECTS_LINUX_MOUNTS_ATTACH_H

#include "objects/linux/mounts/mount.h"

/* `root` is seen at `point`. After an error, a tmpfs without another mount is gone. */
int64_t mounts_add(struct inode *root, const char *source, uint32_t flags, struct path point);
/* `from` is seen at `point`, too; if `all`, with what is mounted below it. */
int64_t mounts_bind(struct path from, struct path point, bool all);
/* With all below it, among which `point` is not. */
int64_t mounts_move(struct mount *top, struct path point);
/* `new_root`, which is below `old_root`, takes its place, and `old_root` moves to `point`, which
 * is below `new_root`. `old_root` is not mount_first(). */
void mounts_pivot(struct mount *old_root, struct mount *new_root, struct path point);

/* Whether it has a child or a user, or a mount that would go with it has a user. */
bool mounts_are_busy(const struct mount *mount);
/* With all below it, and their counterparts under peers and slaves. It has a parent. */
void mounts_unmount(struct mount *top);
/* With all below it; nothing propagates. Not mount_first(). */
void mounts_take_off(struct mount *top);
/* The node is about to lose a name. If that is its last, the mounts on it are taken off. */
void mounts_forget_point(struct inode *inode);

/* Fills the empty namespace `to` with copies of all mounts of `from`. */
int64_t mounts_copy_namespace(const struct mount_namespace *from, struct mount_namespace *to);
/* Right after that: the same spot in the copy. One that is not in `from` stays as it is. */
struct path mounts_find_copy(const struct mount_namespace *from, const struct mount_namespace *to,
                             struct path location);

/* Counts the changes of a namespace, and is an event. All but the first share one. */
uint32_t *mounts_changes_of(const struct mount_namespace *namespace);
void mounts_note_change(const struct mount_namespace *namespace);

#endif
