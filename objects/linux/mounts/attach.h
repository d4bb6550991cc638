/* Changes to the trees of mounts, and their propagation to peers and slaves.
 *
 * A `point` is an uncovered path in an attached mount. Functions with a result return 0, -ENOSPC
 * (limits.h) or -ENOMEM. After an error the mounts are unchanged. */
#ifndef OBJECTS_LINUX_MOUNTS_ATTACH_H
#define OBJECTS_LINUX_MOUNTS_ATTACH_H

#include "objects/linux/mounts/mount.h"

/* Mounts `root` at `point`. After an error, a tmpfs with no other mount is freed. */
int64_t mounts_add(struct inode *root, const char *source, uint32_t flags, struct path point);
/* MS_BIND; with `all`, MS_REC. */
int64_t mounts_bind(struct path from, struct path point, bool all);
/* MS_MOVE. `point` must not be below `top`. */
int64_t mounts_move(struct mount *top, struct path point);
/* `new_root`, which is below `old_root`, takes its place, and `old_root` moves to `point`, which
 * is below `new_root`. `old_root` is not mount_first(). */
void mounts_pivot(struct mount *old_root, struct mount *new_root, struct path point);

/* Whether it has a child or a user, or the unmount would propagate to a mount in use. */
bool mounts_are_busy(const struct mount *mount);
/* Unmounts the subtree, and its copies under peers and slaves. `top` must have a parent. */
void mounts_unmount(struct mount *top);
/* Detaches the subtree without propagation. `top` must not be mount_first(). */
void mounts_take_off(struct mount *top);
/* Call before an unlink. If it is the inode's last link, the mounts on it are detached. */
void mounts_forget_point(struct inode *inode);

/* Fills the empty namespace `to` with copies of all mounts of `from`. */
int64_t mounts_copy_namespace(const struct mount_namespace *from, struct mount_namespace *to);
/* Right after that: returns the same path in the copy. A path outside `from` is unchanged. */
struct path mounts_find_copy(const struct mount_namespace *from, const struct mount_namespace *to,
                             struct path location);

/* The namespace's change counter and wait channel. All but the initial namespace share one. */
uint32_t *mounts_changes_of(const struct mount_namespace *namespace);
void mounts_note_change(const struct mount_namespace *namespace);

#endif
