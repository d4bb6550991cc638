/* Mounts: where a part of a volume is seen, and what may be done with it there.
 *
 * All processes have the same ones, and each is private: what is mounted below it is seen nowhere
 * else. A node knows the mounts that stand on it, so a path pays for them only where it meets one.
 * A mount that is taken off lives on until its last user has gone. */
#ifndef OBJECTS_LINUX_MOUNTS_MOUNT_H
#define OBJECTS_LINUX_MOUNTS_MOUNT_H

#include <stdbool.h>
#include <stdint.h>

struct node;

/* A node, and the mount by which it was reached. NULL: by none, as a pipe. */
struct spot {
    struct mount *mount;
    struct node *node;
};

/* As statfs tells them. */
enum {
    ST_RDONLY = 1,
    ST_NOSUID = 2,
    ST_NODEV = 4,
    ST_NOEXEC = 8,
    ST_NOATIME = 0x400,
    ST_NODIRATIME = 0x800,
    ST_RELATIME = 0x1000,
    ST_NOSYMFOLLOW = 0x2000
};

struct mount {
    struct mount *next;      /* of all that are attached: each stands behind its parent */
    struct mount *next_here; /* of those on the same node */
    struct mount *copy;      /* while mounts_bind works */
    struct spot point;       /* what it covers; zeros: it is the first one, or was taken off */
    struct node *root;
    struct volume *volume;
    uint32_t number, flags;
    uint32_t
        users; /* open files, and folders of processes; of the first one they are not counted */
    bool unbindable;
    char *source;
    uint64_t reserved[4];
};

/* The first volume is mounted, with this root. */
void mounts_init(struct node *root);
/* The others follow by `next`. */
struct mount *mount_first(void);
bool mount_is_attached(const struct mount *mount);
/* Also of `top` itself. */
bool mount_is_below(const struct mount *mount, const struct mount *top);
/* The oldest one by which the node can be reached. NULL: there is none. */
struct mount *mount_of(const struct node *node);
/* NULL has no flags. A volume that is read-only makes its mounts so. */
bool mount_has(const struct mount *mount, uint32_t flags);
/* 0 or -EROFS. */
int64_t mount_may_write(const struct mount *mount);
/* NULL is none. */
void mount_hold(struct mount *mount);
void mount_release(struct mount *mount);

static inline bool spot_is(struct spot one, struct spot other)
{
    return one.node == other.node && one.mount == other.mount;
}

/* What is seen there: the root of the last mount on it, or itself. */
struct spot spot_top(struct spot spot);
/* Who keeps a spot uses its node and its mount; zeros are none. */
void spot_hold(struct spot spot);
void spot_set(struct spot *kept, struct spot spot);

/* In all of these `point` is one that nothing covers. 0; -ENOSPC: there are MOUNTS_MAX; -ENOMEM;
 * nothing has changed then. */
int64_t mounts_add(struct volume *volume, const char *source, uint32_t flags, struct spot point);
/* `from` is seen at `point`, too; if `all`, with what is mounted below it. */
int64_t mounts_bind(struct spot from, struct spot point, bool all);
/* With all below it, among which `point` is not. */
void mounts_move(struct mount *top, struct spot point);
/* With all below it. Not the first one. */
void mounts_take_off(struct mount *top);

#endif
