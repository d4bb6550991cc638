/* Creates a container's root file system, or a new volume's contents, from an image's index and
 * layer files (include/world/container_index.h). Files share their pages with the layer files. */
#ifndef EIDOLON_PROGRAMS_CONTAINER_ROOTFS_H
#define EIDOLON_PROGRAMS_CONTAINER_ROOTFS_H

#include <stdbool.h>

/* Fill the empty `root_directory` with the contents of the image's directory `subtree`, and give it
 * that directory's owner, mode, time and extended attributes. `subtree` is "/" or another absolute
 * path without symbolic links, "." and ".."; if the image has no directory there, nothing is done.
 * The descriptors are borrowed, and open for reading (not O_PATH).
 * False: one line on standard error says why, and the caller removes what was created. */
bool rootfs_create(int index, int layers_directory, int root_directory, const char *subtree);

#endif
