/* Mounts: each attaches a subtree of a volume at a mount point, with flags.
 *
 * A mount namespace is a tree of mounts (attach.h). An inode lists the mounts on it, of any
 * namespace, so lookups pay only at mount points. A detached mount is freed with its last user. */
#ifndef OBJECTS_LINUX_MOUNTS_MOUNT_H
#define OBJECTS_LINUX_MOUNTS_MOUNT_H

#include <stdbool.h>
#include <stdint.h>

struct inode;

/* An inode and the mount it was reached through, which is NULL for a pipe, for example. */
struct path {
    struct mount *mount;
    struct inode *inode;
};

/* The flags of statfs(2). */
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
    struct mount *next;      /* in its namespace; parents come first */
    struct mount *next_here; /* on the same inode */
    struct mount *copy;      /* scratch of attach.c; otherwise NULL */
    struct path point;       /* the mount point; zeroed if detached or a namespace's root */
    struct inode *root;
    struct volume *volume;
    uint32_t number, flags;
    uint32_t users; /* open files, processes' directories; not counted for the first mount */
    bool unbindable;
    char *source;
    struct mount_namespace *namespace; /* NULL: the initial one, or detached */
    struct peer_group *peers;          /* NULL: it is private */
    struct mount *next_peer;
    bool is_loose; /* it is in no namespace's list */
    uint8_t reserved[7];
};

/* A NULL pointer means the initial namespace. */
struct mount_namespace {
    struct mount *root;
    uint64_t reserved[3];
};

/* Creates the permanent volumes, and the root mount with this root directory. */
void mounts_init(struct inode *root);
/* The root of the first namespace, or of any. Its other mounts follow by `next`. */
struct mount *mount_first(void);
struct mount *mount_root_of(const struct mount_namespace *namespace);
bool mount_is_attached(const struct mount *mount);
/* True for `top` itself too. */
bool mount_is_below(const struct mount *mount, const struct mount *top);
/* The oldest mount of the initial namespace that reaches the inode, or NULL. */
struct mount *mount_of(const struct inode *inode);
/* Whether any of `flags` is set; false for NULL. A read-only volume implies ST_RDONLY. */
bool mount_has(const struct mount *mount, uint32_t flags);
/* 0 or -EROFS. */
int64_t mount_may_write(const struct mount *mount);
/* Both accept NULL. */
void mount_hold(struct mount *mount);
void mount_release(struct mount *mount);

static inline bool path_equal(struct path one, struct path other)
{
    return one.inode == other.inode && one.mount == other.mount;
}

/* Returns the root of the topmost mount on `location`, or `location` if there is none. */
struct path path_follow_mounts(struct path location);
/* Reference the inode and the mount; path_set releases the old *kept. Zeroed paths are allowed. */
void path_hold(struct path location);
void path_set(struct path *kept, struct path location);

/* For attach.c: a private mount that is not attached. 0, -ENOSPC or -ENOMEM. */
int64_t mount_new(struct inode *root, const char *source, uint32_t flags, struct mount **made);
void mount_free_if_unused(struct mount *mount);

struct table_use table_use_mounts(void);

#endif
