/* The paths that `rewind --keep` takes from the present, while all others go back.
 *
 * A path must mean the same place at both times, and hold only what a cold reboot carries.
 * Otherwise it is refused, as its data would go back unnoticed. Failures are reported. */
#ifndef EIDOLON_COMMAND_ROOTFS_KEPT_PATHS_H
#define EIDOLON_COMMAND_ROOTFS_KEPT_PATHS_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/disks/stored_tree.h"

#define KEPT_WHAT "rewind --keep"

/* To begin, zero it. The paths are absolute and distinct, and last until the process ends. */
struct kept_paths {
    unsigned count;
    char *paths[ARGUMENT_VARIABLES_MAX];
    uint64_t hash; /* of the paths, in any order */
};

/* USAGE: it is not absolute, has `..`, or cannot be kept. */
MUST_CHECK enum outcome kept_paths_add(struct kept_paths *kept, const char *text);

/* Is `path`, as a stored_visitor gets it, one of them, or below one? */
bool kept_paths_cover(const struct kept_paths *kept, const char *path);
/* Is it a directory above one? */
bool kept_paths_lie_below(const struct kept_paths *kept, const char *path);

/* `is_present`: the paths come from `tree`; otherwise they go into it. If the tree cannot be read,
 * this fails and reports nothing. */
MUST_CHECK enum outcome kept_paths_check(const struct kept_paths *kept, struct stored_tree *tree,
                                         bool is_present);

#endif
