/* Checks and joins uncompressed tars of a root file system, such as DIR/system.tar. */
#ifndef EIDOLON_COMMAND_SYSTEM_FILE_H
#define EIDOLON_COMMAND_SYSTEM_FILE_H

#include <stdint.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "include/status.h"

/* Every root file system has at least one of these. NULL-terminated. */
extern const char *const system_root_directories[];
/* Is a member's name one of these, or in one? */
bool system_is_of_root(const char *name);

/* Decompress `packed` into the empty `tar`. Stops at the first header that is invalid or makes it
 * too large. Returns an error text (scratch.h). */
const char *system_file_unpack(struct archive *packed, struct stretch *tar);

/* Validate the whole tar. `*bytes`: the memory that its files need in a world. Returns an error
 * text. */
const char *system_file_check(struct stretch tar, uint64_t *bytes);

/* Append the members of `more` to the validated `tar`, whose file may be closed and replaced by a
 * copy. Returns an error text. */
const char *system_file_join(struct stretch *tar, struct stretch more);

#endif
