/* Walks a file tree that is to be copied, for the command and for the container runtime.
 *
 * A directory is visited before its entries. They are looked up through its descriptor, so a rename
 * meanwhile cannot lead a walk out of the tree. Nothing is printed: the visitor gets each error. */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_WALK_H
#define OBJECTS_PROGRAMS_FILE_STREAM_WALK_H

#include <stdbool.h>
#include <sys/stat.h>

#include "objects/programs/file_stream/limits.h"

struct walk_entry {
    const char *path;  /* begins with the top's */
    const char *below; /* relative to the top, for which it is empty */
    const char *name;  /* in the directory `parent` */
    const char *link;  /* the target of a symbolic link, or empty */
    unsigned depth;    /* 0 for the top */
    struct stat facts; /* with an error: those of a link that cannot be followed, or zeros */
    int error;         /* ENAMETOOLONG: beyond WALK_DEPTH_MAX, or `below` exceeds PATH_MAX */
    bool is_special;   /* of a type that the policy does not copy */
    bool is_loop;      /* a directory that is also above itself */
    int parent, file;  /* `file` is set by walk_open */
    const struct walk *walk;
    const struct walk_entry *above;
};

enum walk_step { WALK_CONTINUE, WALK_SKIP /* what is below this entry */, WALK_STOP };

struct walk {
    /* If a directory cannot be read after WALK_CONTINUE, it is visited again, with the error. */
    enum walk_step (*visit)(void *context, struct walk_entry *entry);
    void *context;
    bool follows_links;  /* symbolic ones, also at the top */
    bool copies_devices; /* and pipes; sockets are always special */
    bool gives_to_root;  /* the calling user and group appear as 0 */
    bool stays_on_mount; /* mount points appear empty */
    bool is_sorted;      /* by name, which holds a directory's names in memory */
};

/* Visits `path` and all below it. False: the visitor has stopped the walk. */
bool walk_tree(const struct walk *walk, const char *path);
/* The same, where `path` is the entry `name` of the directory `parent`. */
bool walk_tree_at(const struct walk *walk, const char *path, int parent, const char *name);

/* Opens a regular file or a directory until its visit ends, and refreshes `facts`: it may have been
 * replaced. False: `error` is set. */
bool walk_open(struct walk_entry *entry);

#endif
