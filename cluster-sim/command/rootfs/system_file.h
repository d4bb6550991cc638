/* The files of a system for a world of Linux programs: a tar of its root that is not packed, as the
 * cluster's folder keeps it (DIR/system.tar). */
#ifndef EIDOLON_COMMAND_SYSTEM_FILE_H
#define EIDOLON_COMMAND_SYSTEM_FILE_H

#include <stdint.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "include/status.h"

/* Each system's root has one of them at least; NULL stands behind them. */
extern const char *const system_root_directories[];
/* Is a member's name one of these, or in one? */
bool system_is_of_root(const char *name);

/* Write what `packed` unpacks to behind the end of the empty `tar`. Stops at the first header that
 * is none, or that makes it too large. Returns a text of scratch.h. */
const char *system_file_unpack(struct archive *packed, struct stretch *tar);

/* Is it such a tar, from its first entry to its last? `*bytes`: what its files take of a world's
 * memory. Returns a text of scratch.h. */
const char *system_file_check(struct stretch tar, uint64_t *bytes);

/* `tar`, which was checked, is closed, and is one with the members of `more` behind its own from now
 * on. Returns a text of scratch.h. */
const char *system_file_join(struct stretch *tar, struct stretch more);

#endif
