/* The file tree: folders, files, links and devices in the world's memory.
 *
 * A node is a file of any kind, an entry is a name of it in a folder. Nodes live as long as they have
 * a name or are open. What can fail for want of memory says so and has changed nothing. */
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

struct inode {
    uint32_t mode; /* as stat has it: type and rights */
    uint32_t uid, gid;
    uint32_t rdev;
    uint64_t ino;                          /* as stat has it; 0: it is the personality's own */
    uint32_t nlink, open_count;            /* freed when both are 0 */
    uint64_t size;                         /* of a file's content, or a link's text */
    uint64_t mtime_ns, atime_ns, ctime_ns; /* the last: of what is known of the file */
    struct pages pages;                    /* of a file */
    char *target;                          /* of a link, or what a memfd is called */
    struct dentry *aliases; /* all that lead to it; first the one that was made or opened last */
    struct inode *parent;   /* of a folder; of others, where they were named last */
    struct dentry *unlinked_dentry; /* the last one, if it has none any more and is still open */
    struct attribute *xattrs;       /* xattr.c */
    struct lock *locks;             /* locks.c */
    struct watch *watches;          /* inotify.c */
    struct dentry *first;           /* of a folder, in the order of their birth; */
    struct dentry *last;            /* ... */
    struct dentry *index;           /* ... by their names */
    struct dentry *listed;          /* ... where a listing stopped, as the next one goes on there */
    bool is_linkable;               /* a file that never had a name */
    uint64_t dentries_created;      /* ... how many there ever were */
    uint32_t entries, directories;  /* ... how many there are, and folders among them */
    const struct file_operations *device;
    void *bound;        /* the socket that listens at this name; the pipe behind it; a terminal */
    uint16_t generator; /* selects its operations (inode_operations.h); 0: a stored node */
    int owner, item;    /* if generated: a process, and one of its tasks or open files */
    struct volume *volume; /* NULL: the first one */
    struct mount *mounts;  /* that stand on it */
    uint64_t btime_ns;
    uint32_t writers,
        exec_count; /* files open for that, processes whose program it is: never both */
    uint16_t seals; /* F_SEAL_...; only a memfd gets any */
    bool takes_seals;
    struct pipe_packets *packets; /* of the pipe in `bound`; NULL: it never had any */
    uint64_t reserved[2];
};

struct dentry {
    struct dentry *next, *previous; /* in its folder */
    struct dentry *children[2];     /* in the folder's index */
    struct dentry *next_alias;      /* of the same node */
    struct inode *dir, *inode;
    uint64_t number; /* the later, the higher: a folder can be read while it changes */
    uint32_t hash;
    bool hidden; /* it is found, but not listed */
    char name[];
};

/* Where a path leads. */
struct path_lookup {
    struct inode *dir;               /* NULL: the root itself, or what no path leads to */
    struct inode *inode;             /* NULL: nothing has this name there yet */
    struct mount *dir_mount, *mount; /* by which they were reached */
    bool is_dot;                     /* the last name is `.` or `..` */
    bool slash;                      /* behind the last name: only a folder can be meant */
    char name[NAME_BYTES_MAX + 1];
};

static inline struct path lookup_location(const struct path_lookup *lookup)
{
    return (struct path){lookup->mount, lookup->inode};
}

/* Where a path begins, and what it may lead through. */
struct search {
    struct path root, from;
    bool follow; /* a last link */
    uint32_t
        resolve_flags; /* RESOLVE_..., as openat2 has them; with BENEATH or IN_ROOT `root` is `from` */
    /* If set, the search changes nothing, and fails at what is generated or not resident. */
    struct probe *probe;
};

/* -- tree.c: paths -- */

void tree_init(void);
struct inode *tree_root(void);

/* 0, or a negative error number. */
int64_t tree_search(const struct search *search, const char *path, struct path_lookup *lookup);
/* For the personality itself, whose root is the world's. */
int64_t tree_find(struct inode *from, const char *path, bool follow, struct path_lookup *lookup);

/* A new node at a place where there is none yet. NULL: there is no memory, or its volume is full. */
struct inode *tree_add(const struct path_lookup *lookup, uint32_t mode);
/* Likewise without a name, as if it were made in that folder. */
struct inode *tree_add_unnamed(const struct inode *dir, uint32_t mode);
/* A mount of the same namespace stands on the name, which has to stay. */
bool lookup_is_mount_point(const struct path_lookup *lookup);
/* One more name. 0, -EMLINK or -ENOSPC. */
int64_t tree_link(const struct path_lookup *lookup, struct inode *inode);
void tree_unlink(const struct path_lookup *lookup);
/* The name `old` becomes `new`, whose own node, if any, loses that name. 0 or -ENOSPC. */
int64_t tree_move(const struct path_lookup *old, const struct path_lookup *new);
/* Each gets the other's name. */
void tree_exchange(const struct path_lookup *one, const struct path_lookup *other);

/* The folders on the way to the last name. 0, or a negative error number: -EACCES where only the
 * personality makes files. */
int64_t tree_make_directories(const char *path);
/* For the personality's own files: folders on the way are made, what is there gives way, but for a
 * folder that is wanted. NULL: there is no memory, or it cannot be there. */
struct inode *tree_make(const char *path, uint32_t mode, const void *data, size_t bytes);

/* The path from `root`, or from the topmost folder if it is not within that; of a node that has lost
 * its name but is open, with `(deleted)` behind it. Returns its bytes, without the zero. 0: there is
 * none, or it is longer. */
size_t path_format(struct path root, struct path location, char *path, size_t bytes_max);
/* From the world's root, by the oldest mount that leads there. */
size_t inode_path(const struct inode *inode, char *path, size_t bytes_max);
/* Also of `top` itself. The second knows nothing of mounts. */
bool path_is_within(struct path location, struct path top);
bool inode_is_within(const struct inode *inode, const struct inode *top);

/* -- directory.c: names in one folder, found in a time that hardly grows with their number -- */

/* In no folder yet. Returned; NULL: there is no memory. */
struct dentry *dentry_new(const char *name);
/* Takes the entry, whose name is not there yet. */
void directory_insert(struct inode *dir, struct dentry *dentry, struct inode *inode);
struct dentry *directory_lookup(const struct inode *dir, const char *name);
/* Probes (paging/paging.h): of an entry with its name; of the way to a name, with its node. */
bool dentry_is_resident(const struct dentry *dentry, struct probe *probe);
bool directory_is_resident(const struct inode *dir, const char *name, struct probe *probe);
/* False: too many of its names have the hash of this new one. */
bool directory_has_room(const struct inode *dir, const char *name);
/* Of several names of a node it is opened by this one: its watches and its path tell that. */
void directory_note_name(const struct inode *dir, const char *name, struct inode *inode);
/* The first one with a higher number. */
struct dentry *directory_after(struct inode *dir, uint64_t number);
/* The next one of its volume in preorder that is not below it. NULL: there is none. */
struct dentry *dentry_after_subtree(const struct dentry *dentry);
/* Where compaction's walk continues. It moves on when that entry is removed. */
struct dentry **directory_cursor(void);
/* Ends the entry, and its node if nothing else has it. */
void dentry_remove(struct dentry *dentry);
/* Each gets the other's node. */
void dentries_exchange(struct dentry *one, struct dentry *other);
/* For the personality's own files, right in this folder. */
struct inode *directory_add(struct inode *dir, const char *name, uint32_t mode);
/* With all that is in it. */
void directory_remove(struct inode *dir, const char *name);

/* -- inode.c: files, whatever their names -- */

/* One that no path leads to, with one use. NULL: there is no memory. */
struct inode *inode_new(uint32_t mode);
/* Frees it if it has no use any more. */
void inode_release(struct inode *inode);
void inode_touch(struct inode *inode); /* it changes now */
/* A program reads it now. As on Linux only the first time after a change counts, and once a day. */
void inode_note_access(struct inode *inode);
uint64_t inode_now_ns(void); /* as files have it (stat.c) */

/* Copies what there is from `at` on. Returns its bytes: less than wanted at the end only. */
size_t inode_read(const struct inode *inode, uint64_t at, void *to, size_t bytes);
/* The file grows if it has to. Returns what was written: less if memory ends. */
size_t inode_write(struct inode *inode, uint64_t at, const void *from, size_t bytes);
/* What is new reads as zeros and costs nothing. False: no file is so long, or inode_clear_tail has
 * failed. Shrinking never fails. */
bool inode_resize(struct inode *inode, uint64_t bytes);
/* Clears stale bytes after the end of a cloned file (ficlone.h). False: there is no memory. */
bool inode_clear_tail(struct inode *inode);
/* The frame of one of its pages, which all share who map it. Only with `make` may it be written: a
 * hole gets a frame, and a cloned page a copy. 0: there is none, or no memory. */
uint64_t inode_page(struct inode *inode, uint64_t number, bool make);
/* That page is a hole, and its volume has no room for it. */
bool inode_lacks_room(const struct inode *inode, uint64_t number);

/* Pages from `first` to before `end` become holes; who has mapped them sees that. */
void inode_drop_pages(struct inode *inode, uint64_t first, uint64_t end);

/* The text of a link. False: there is no memory, and it is as it was. */
bool inode_set_target(struct inode *link, const char *text, size_t bytes);
/* The text as it is now. 0, or a negative error number. */
int64_t inode_refresh(struct inode *link);

#endif
