/* A folder of this machine as a tar: links stay links, and other file systems below it stay outside.
 * For who is not root, what is that user's own becomes root's. Texts: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_DIRECTORY_H
#define EIDOLON_COMMAND_ROOTFS_DIRECTORY_H

#include "cluster-sim/command/rootfs/scratch.h"

/* Has it something that a system's root has, or an image's folder? */
bool directory_may_be_system(const char *path);

/* Behind the end of `tar`. */
const char *directory_write(const char *path, struct stretch *tar);

#endif
