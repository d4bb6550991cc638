/* The in-memory file system: inodes, dentries and path lookup. An inode lives while it has a link
 * or a reference. An operation that runs out of memory fails without effect. */
#ifndef OBJECTS_LINUX_FILES_TREE_H
#define OBJECTS_LINUX_FILES_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/files/limits.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/mounts/mount.h"

struct attribute;
struct dentry;
struct file_operations;
struct lock;
struct pipe_packets;
struct volume;
struct watch;

/* As the `rdev` of a socket, which is otherwise 0: it is an object (sockets/unix_objects.h). */
#define OBJECT_SOCKET_DEVICE 0xe1d0u

struct inode {
    uint32_t mode;
    uint32_t uid, gid;
    uint32_t rdev;
    uint64_t ino;               /* 0: internal to the Linux layer */
    uint32_t nlink, open_count; /* freed when both are 0 */
    uint64_t size;
    uint64_t mtime_ns, atime_ns, ctime_ns;
    struct pages pages;             /* a regular file's content */
    char *target;                   /* a symlink's target, or a memfd's name */
    struct dentry *aliases;         /* its hard links, the last created or opened first */
    struct inode *parent;           /* for a non-directory, where it was last linked */
    struct dentry *unlinked_dentry; /* its last name, while deleted but open */
    struct attribute *xattrs;
    struct lock *locks;
    struct watch *watches; /* inotify.c */
    struct dentry *first;  /* a directory's dentries, in creation order */
    struct dentry *last;
    struct dentry *index;  /* root of their search tree */
    struct dentry *listed; /* where the last getdents(2) stopped */
    bool is_linkable;      /* O_TMPFILE without O_EXCL, not yet linked */
    uint64_t dentries_created;
    uint32_t entries, directories; /* counts of dentries and of subdirectories */
    const struct file_operations *device;
    void *bound;           /* the socket, pipe or terminal attached to it */
    uint16_t generator;    /* selects its inode_operations; 0: an ordinary inode */
    int owner, item;       /* if generated: a process, and one of its tasks or open files */
    struct volume *volume; /* NULL: the first one */
    struct mount *mounts;  /* those mounted on it */
    uint64_t btime_ns;
    uint32_t writers, exec_count; /* opens for writing; processes running it: never both */
    uint16_t seals;               /* F_SEAL_...; only a memfd gets any */
    bool takes_seals;
    struct pipe_packets *packets; /* of the pipe in `bound`; NULL: it never had any */
    bool is_unmapped;             /* no region maps it; false: not known */
    bool is_locked;               /* by SHM_LOCK */
    uint8_t mapped_rights;        /* PROT_... bits that mappings may have (writable_code.c) */
    uint8_t reserved[13];
};

struct dentry {
    struct dentry *next, *previous; /* in its directory */
    struct dentry *children[2];     /* in the directory's index */
    struct dentry *next_alias;      /* of the same inode */
    struct inode *dir, *inode;
    uint64_t number; /* rises with creation: a stable offset for getdents(2) */
    uint32_t hash;
    bool hidden; /* it is found, but not listed */
    char name[];
};

/* The result of a path lookup. */
struct path_lookup {
    struct inode *dir;   /* the parent; NULL for the root, or after a magic link */
    struct inode *inode; /* NULL: the last component does not exist */
    struct mount *dir_mount, *mount;
    bool is_dot; /* the last name is `.` or `..` */
    bool slash;  /* a trailing slash requires a directory */
    char name[NAME_BYTES_MAX + 1];
};

static inline struct path lookup_location(const struct path_lookup *lookup)
{
    return (struct path){lookup->mount, lookup->inode};
}

/* The parameters of a path lookup, like Linux's nameidata. */
struct search {
    struct path root, from;
    bool follow;            /* follow a final symlink */
    uint32_t resolve_flags; /* openat2's RESOLVE_...; with BENEATH or IN_ROOT `root` is `from` */
    /* If set, the search changes nothing, and fails at what is generated or not resident. */
    struct probe *probe;
    uint64_t view; /* for the hook of that name (entry/hooks.h); 0: it is not called */
};

/* -- tree.c: paths -- */

void tree_init(void);
struct inode *tree_root(void);

/* Resolves `path`. 0, even if only the last component is missing, or -errno. */
int64_t tree_search(const struct search *search, const char *path, struct path_lookup *lookup);
/* A lookup for the Linux layer itself, under the world's root. */
int64_t tree_find(struct inode *from, const char *path, bool follow, struct path_lookup *lookup);

/* Creates an inode under an unused name. NULL: out of memory, or the volume is full. */
struct inode *tree_add(const struct path_lookup *lookup, uint32_t mode);
/* Creates an unlinked inode as if in `dir` (O_TMPFILE). */
struct inode *tree_add_unnamed(const struct inode *dir, uint32_t mode);
/* Only mounts of the same namespace count. Such a name cannot be removed. */
bool lookup_is_mount_point(const struct path_lookup *lookup);
/* Adds a hard link. 0, -EMLINK or -ENOSPC. */
int64_t tree_link(const struct path_lookup *lookup, struct inode *inode);
void tree_unlink(const struct path_lookup *lookup);
/* Renames `old` to `new`, replacing any file there. 0 or -ENOSPC. */
int64_t tree_move(const struct path_lookup *old, const struct path_lookup *new);
/* RENAME_EXCHANGE. */
void tree_exchange(const struct path_lookup *one, const struct path_lookup *other);

/* Creates the parents of `path`. 0 or -errno: -EACCES where only the Linux layer makes files. */
int64_t tree_make_directories(const char *path);
/* Creates a file and its parents for the Linux layer. Replaces a non-directory; returns an existing
 * directory if `mode` asks for one. NULL: no space, or an impossible path. */
struct inode *tree_make(const char *path, uint32_t mode, const void *data, size_t bytes);

/* Writes the path from `root`, or from the top if outside it, like d_path; an unlinked file gets
 * `(deleted)`. Returns the length without the NUL; 0: no path, or too long. */
size_t path_format(struct path root, struct path location, char *path, size_t bytes_max);
/* As path_format, from the world's root through the oldest mount that reaches the inode. */
size_t inode_path(const struct inode *inode, char *path, size_t bytes_max);
/* True for `top` itself too. inode_is_within ignores mounts. */
bool path_is_within(struct path location, struct path top);
bool inode_is_within(const struct inode *inode, const struct inode *top);

/* -- names.c -- */

/* REMOVED_INODES_MAX numbers, in any order: the directories and objects' sockets that were deleted
 * last. So the interpreter need not search the file system for those. */
const uint64_t *tree_removed_inodes(void);

/* -- directory.c: the dentries of one directory, with lookup in logarithmic time -- */

/* The caller owns the result. NULL: out of memory. */
struct dentry *dentry_new(const char *name);
/* Takes ownership of `dentry`, whose name must be unused. */
void directory_insert(struct inode *dir, struct dentry *dentry, struct inode *inode);
struct dentry *directory_lookup(const struct inode *dir, const char *name);
/* Probe (paging/paging.h) a dentry and its name; the index path to a name, and its inode. */
bool dentry_is_resident(const struct dentry *dentry, struct probe *probe);
bool directory_is_resident(const struct inode *dir, const char *name, struct probe *probe);
/* False: too many of its names have the hash of this new one. */
bool directory_has_room(const struct inode *dir, const char *name);
/* Records which hard link was opened, for inotify and path_format. */
void directory_note_name(const struct inode *dir, const char *name, struct inode *inode);
/* Returns the first dentry with a higher number. */
struct dentry *directory_after(struct inode *dir, uint64_t number);
/* The volume's next dentry in preorder, skipping this one's subtree. NULL: none. */
struct dentry *dentry_after_subtree(const struct dentry *dentry);
/* Where compaction's walk continues. It moves on when that entry is removed. */
struct dentry **directory_cursor(void);
/* Frees the dentry, and its inode if that is now unused. */
void dentry_remove(struct dentry *dentry);
/* Swaps their inodes. */
void dentries_exchange(struct dentry *one, struct dentry *other);
/* Creates a file of the Linux layer directly in `dir`. */
struct inode *directory_add(struct inode *dir, const char *name, uint32_t mode);
/* Removes recursively. */
void directory_remove(struct inode *dir, const char *name);

/* -- inode.c: inodes and their content -- */

/* Creates an inode with no link or reference; the caller adds one. NULL: out of memory. */
struct inode *inode_new(uint32_t mode);
/* Frees the inode if `nlink` and `open_count` are 0. Decrements neither. Accepts NULL. */
void inode_release(struct inode *inode);

/* Take and drop a reference. `inode` may be NULL. */
static inline void inode_get(struct inode *inode)
{
    if (inode != NULL)
        inode->open_count++;
}

static inline void inode_put(struct inode *inode)
{
    if (inode != NULL) {
        inode->open_count--;
        inode_release(inode);
    }
}

void inode_touch(struct inode *inode); /* marks it as modified now */
/* Updates atime on the first read after a change: relatime, but without its daily update. */
void inode_note_access(struct inode *inode);
uint64_t inode_now_ns(void); /* the clock for file timestamps (stat.c) */

/* Returns the bytes read, which are short only at end of file. */
size_t inode_read(const struct inode *inode, uint64_t at, void *to, size_t bytes);
/* Extends the file as needed. Returns the bytes written, which are short if memory runs out. */
size_t inode_write(struct inode *inode, uint64_t at, const void *from, size_t bytes);
/* Growth adds a hole. False: too large, or inode_clear_tail failed. Shrinking never fails. */
bool inode_resize(struct inode *inode, uint64_t bytes);
/* Clears stale bytes after the end of a cloned file (ficlone.h). False: there is no memory. */
bool inode_clear_tail(struct inode *inode);
/* Returns a page's frame, which all mappings share. It may be written only with `make`, which fills
 * a hole and copies a cloned page. 0: a hole, or no space. */
uint64_t inode_page(struct inode *inode, uint64_t number, bool make);
/* It is anonymous shared memory, as of mmap(2), shmget(2) or memfd_create(2), and on no disk. */
bool inode_is_memory(const struct inode *inode);
/* That page is a hole, and its volume or the disk has no room for it. */
bool inode_lacks_room(const struct inode *inode, uint64_t number);

/* Punches a hole over pages [first, end), in mappings too. */
void inode_drop_pages(struct inode *inode, uint64_t first, uint64_t end);

/* Sets a symlink's target. False: out of memory, and it is unchanged. */
bool inode_set_target(struct inode *link, const char *text, size_t bytes);
/* Updates a generated symlink's target. 0 or -errno. */
int64_t inode_refresh(struct inode *link);

#endif
