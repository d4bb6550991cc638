/* Encodes an image's flattened tree as its index (include/world/container_index.h). Errors:
 * scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_INDEX_WRITER_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_INDEX_WRITER_H

#include "cluster-sim/command/rootfs/image/image.h"
#include "cluster-sim/command/rootfs/layers.h"

/* Append it to `file`, and set the image's `index` and `file_count`. The image's layers have their
 * places in layers_content. */
const char *index_write(struct layers *layers, struct oci_image *image, struct stretch *file);

#endif
