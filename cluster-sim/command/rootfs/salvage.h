/* Carries files from a restore point of a Linux world into the running one, without running the
 * restore point. They pass through an unnamed archive in the cluster's directory, in which this
 * works. Failures and damaged files are reported. */
#ifndef EIDOLON_COMMAND_ROOTFS_SALVAGE_H
#define EIDOLON_COMMAND_ROOTFS_SALVAGE_H

#include "cluster-sim/command/rootfs/kept_paths.h"
#include "cluster-sim/command/state/cluster.h"

struct salvage {
    struct cluster *cluster;
    const char *what; /* the command, for messages */
    uint64_t point;
    /* Paths without the first slash. Both NULL: the root file system, for a world that has none,
     * which then reports `cold_point` (include/world/system_settings.h). */
    const char *from, *to;
    unsigned cold_point;
    /* Optional, for the root file system: these paths come from `kept_point` instead. */
    const struct kept_paths *kept;
    uint64_t kept_point;
    /* Results: */
    int archive; /* a descriptor */
    uint64_t archive_bytes, member_count, file_count, damage_count;
    uint64_t world_bytes; /* about what the files take in a world */
    bool was_sent;        /* at least in part, by salvage_copy */
};

/* Call salvage_close in any case. */
MUST_CHECK enum outcome salvage_read(struct salvage *salvage);
/* What the world leaves out counts as damage. A root file system arrives whole or not at all. */
MUST_CHECK enum outcome salvage_send(struct salvage *salvage);
void salvage_close(struct salvage *salvage);
/* All three, for the path `from`. */
MUST_CHECK enum outcome salvage_copy(struct salvage *salvage, const char *from, const char *to);

/* Does a cold reboot discard what is at this absolute path? */
bool salvage_is_transient(const char *path);
/* Is `top` the mark of a Python object, or a directory with one below it? */
bool salvage_has_objects(struct stored_tree *tree, const struct stored_inode *top);

struct salvage_survey {
    const char *path;      /* optional, set by the caller; without the first slash */
    bool has_system;       /* all of its root file system had arrived */
    bool can_run;          /* it has not crashed, and does not hang */
    uint32_t mode;         /* of `path`; 0: it is not found */
    bool has_marks;        /* of Python objects: on the way to `path`, at it, or below it */
    bool may_hide_objects; /* its Python may have some that the file tree does not show */
};

/* `point` 0: the present. */
MUST_CHECK enum outcome salvage_survey(struct cluster *cluster, const char *what, uint64_t point,
                                       struct salvage_survey *survey);

#endif
