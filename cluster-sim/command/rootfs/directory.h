/* Archives a local directory as a tar, without following links or crossing mounts. Files of the
 * calling user become root's. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_DIRECTORY_H
#define EIDOLON_COMMAND_ROOTFS_DIRECTORY_H

#include "cluster-sim/command/rootfs/scratch.h"

/* Does it look like a root file system or a container image? */
bool directory_may_be_system(const char *path);

/* Refuses a root file system that is too large, without reading its files. `*bytes`: the least that
 * they need; 0 if `path` is no such directory, or an image, whose layers may hide each other. */
const char *directory_measure(const char *path, uint64_t *bytes);

/* Append the directory to `tar`. */
const char *directory_write(const char *path, struct stretch *tar);

#endif
