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
struct entry;
struct file_kind;
struct lock;
struct pipe_packets;
struct volume;
struct watch;

struct node {
    uint32_t mode; /* as stat has it: type and rights */
    uint32_t user, group;
    uint32_t device_number;
    uint64_t number;                            /* as stat has it; 0: it is the personality's own */
    uint32_t links, opened;                     /* freed when both are 0 */
    uint64_t bytes;                             /* of a file's content, or a link's text */
    uint64_t changed_ns, accessed_ns, state_ns; /* the last: of what is known of the file */
    struct pages pages;                         /* of a file */
    char *text;                                 /* of a link, or what a memfd is called */
    struct entry *names;     /* all that lead to it; first the one that was made or opened last */
    struct node *parent;     /* of a folder; of others, where they were named last */
    struct entry *lost_name; /* the last one, if it has none any more and is still open */
    struct attribute *attributes; /* xattr.c */
    struct lock *locks;           /* locks.c */
    struct watch *watches;        /* inotify.c */
    struct entry *first;          /* of a folder, in the order of their birth; */
    struct entry *last;           /* ... */
    struct entry *index;          /* ... by their names */
    struct entry *listed;         /* ... where a listing stopped, as the next one goes on there */
    bool can_be_named;            /* a file that never had a name */
    uint64_t births;              /* ... how many there ever were */
    uint32_t entries, folders;    /* ... how many there are, and folders among them */
    const struct file_kind *device;
    void *bound;     /* the socket that listens at this name; the pipe behind it; a terminal */
    uint16_t made;   /* selects its operations (node_operations.h); 0: a stored node */
    int owner, item; /* if generated: a process, and one of its tasks or open files */
    struct volume *volume; /* NULL: the first one */
    struct mount *mounts;  /* that stand on it */
    uint64_t born_ns;
    uint32_t writers, runners; /* files open for that, processes whose program it is: never both */
    uint16_t seals;            /* F_SEAL_...; only a memfd gets any */
    bool takes_seals;
    struct pipe_packets *packets; /* of the pipe in `bound`; NULL: it never had any */
    uint64_t reserved[2];
};

struct entry {
    struct entry *next, *previous; /* in its folder */
    struct entry *below[2];        /* in the folder's index */
    struct entry *next_name;       /* of the same node */
    struct node *folder, *node;
    uint64_t number; /* the later, the higher: a folder can be read while it changes */
    uint32_t hash;
    bool hidden; /* it is found, but not listed */
    char name[];
};

/* Where a path leads. */
struct place {
    struct node *folder;                /* NULL: the root itself, or what no path leads to */
    struct node *node;                  /* NULL: nothing has this name there yet */
    struct mount *folder_mount, *mount; /* by which they were reached */
    bool is_dot;                        /* the last name is `.` or `..` */
    bool slash;                         /* behind the last name: only a folder can be meant */
    char name[NAME_BYTES_MAX + 1];
};

static inline struct spot place_spot(const struct place *place)
{
    return (struct spot){place->mount, place->node};
}

/* Where a path begins, and what it may lead through. */
struct search {
    struct spot root, from;
    bool follow; /* a last link */
    uint32_t
        bounds; /* RESOLVE_..., as openat2 has them; with BENEATH or IN_ROOT `root` is `from` */
    /* If set, the search changes nothing, and fails at what is generated or not resident. */
    struct probe *probe;
};

/* -- tree.c: paths -- */

void tree_init(void);
struct node *tree_root(void);

/* 0, or a negative error number. */
int64_t tree_search(const struct search *search, const char *path, struct place *place);
/* For the personality itself, whose root is the world's. */
int64_t tree_find(struct node *from, const char *path, bool follow, struct place *place);

/* A new node at a place where there is none yet. NULL: there is no memory, or its volume is full. */
struct node *tree_add(const struct place *place, uint32_t mode);
/* Likewise without a name, as if it were made in that folder. */
struct node *tree_add_unnamed(const struct node *folder, uint32_t mode);
/* A mount of the same namespace stands on the name, which has to stay. */
bool place_is_covered(const struct place *place);
/* One more name. 0, -EMLINK or -ENOSPC. */
int64_t tree_link(const struct place *place, struct node *node);
void tree_unlink(const struct place *place);
/* The name `old` becomes `new`, whose own node, if any, loses that name. 0 or -ENOSPC. */
int64_t tree_move(const struct place *old, const struct place *new);
/* Each gets the other's name. */
void tree_exchange(const struct place *one, const struct place *other);

/* The folders on the way to the last name. 0, or a negative error number: -EACCES where only the
 * personality makes files. */
int64_t tree_make_folders(const char *path);
/* For the personality's own files: folders on the way are made, what is there gives way, but for a
 * folder that is wanted. NULL: there is no memory, or it cannot be there. */
struct node *tree_make(const char *path, uint32_t mode, const void *data, size_t bytes);

/* The path from `root`, or from the topmost folder if it is not within that; of a node that has lost
 * its name but is open, with `(deleted)` behind it. Returns its bytes, without the zero. 0: there is
 * none, or it is longer. */
size_t spot_path(struct spot root, struct spot spot, char *path, size_t bytes_max);
/* From the world's root, by the oldest mount that leads there. */
size_t node_path(const struct node *node, char *path, size_t bytes_max);
/* Also of `top` itself. The second knows nothing of mounts. */
bool spot_is_within(struct spot spot, struct spot top);
bool node_is_within(const struct node *node, const struct node *top);

/* -- directory.c: names in one folder, found in a time that hardly grows with their number -- */

/* In no folder yet. Returned; NULL: there is no memory. */
struct entry *entry_new(const char *name);
/* Takes the entry, whose name is not there yet. */
void folder_put(struct node *folder, struct entry *entry, struct node *node);
struct entry *folder_entry(const struct node *folder, const char *name);
/* Probes (paging/paging.h): of an entry with its name; of the way to a name, with its node. */
bool entry_is_resident(const struct entry *entry, struct probe *probe);
bool folder_is_resident(const struct node *folder, const char *name, struct probe *probe);
/* False: too many of its names have the hash of this new one. */
bool folder_has_room(const struct node *folder, const char *name);
/* Of several names of a node it is opened by this one: its watches and its path tell that. */
void folder_note_name(const struct node *folder, const char *name, struct node *node);
/* The first one with a higher number. */
struct entry *folder_after(struct node *folder, uint64_t number);
/* The next one of its volume in preorder that is not below it. NULL: there is none. */
struct entry *entry_after_subtree(const struct entry *entry);
/* Where compaction's walk continues. It moves on when that entry is removed. */
struct entry **directory_cursor(void);
/* Ends the entry, and its node if nothing else has it. */
void entry_remove(struct entry *entry);
/* Each gets the other's node. */
void entries_exchange(struct entry *one, struct entry *other);
/* For the personality's own files, right in this folder. */
struct node *folder_add(struct node *folder, const char *name, uint32_t mode);
/* With all that is in it. */
void folder_remove(struct node *folder, const char *name);

/* -- node.c: files, whatever their names -- */

/* One that no path leads to, with one use. NULL: there is no memory. */
struct node *node_new(uint32_t mode);
/* Frees it if it has no use any more. */
void node_release(struct node *node);
void node_touch(struct node *node); /* it changes now */
/* A program reads it now. As on Linux only the first time after a change counts, and once a day. */
void node_note_access(struct node *node);
uint64_t node_now_ns(void); /* as files have it (stat.c) */

/* Copies what there is from `at` on. Returns its bytes: less than wanted at the end only. */
size_t node_read(const struct node *node, uint64_t at, void *to, size_t bytes);
/* The file grows if it has to. Returns what was written: less if memory ends. */
size_t node_write(struct node *node, uint64_t at, const void *from, size_t bytes);
/* What is new reads as zeros and costs nothing. False: no file is so long, or node_clear_tail has
 * failed. Shrinking never fails. */
bool node_resize(struct node *node, uint64_t bytes);
/* Clears stale bytes after the end of a cloned file (ficlone.h). False: there is no memory. */
bool node_clear_tail(struct node *node);
/* The frame of one of its pages, which all share who map it. Only with `make` may it be written: a
 * hole gets a frame, and a cloned page a copy. 0: there is none, or no memory. */
uint64_t node_page(struct node *node, uint64_t number, bool make);
/* That page is a hole, and its volume has no room for it. */
bool node_lacks_room(const struct node *node, uint64_t number);

/* Pages from `first` to before `end` become holes; who has mapped them sees that. */
void node_drop_pages(struct node *node, uint64_t first, uint64_t end);

/* The text of a link. False: there is no memory, and it is as it was. */
bool node_set_text(struct node *link, const char *text, size_t bytes);
/* The text as it is now. 0, or a negative error number. */
int64_t node_refresh(struct node *link);

#endif
