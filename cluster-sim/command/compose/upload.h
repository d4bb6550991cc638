/* Files for a world, collected as tar archives on this machine and sent when all are there. Paths
 * are absolute, or relative to the world's directory CONTAINER_STORE
 * (include/world/container_store.h). A returned string is an error text; NULL: success. */
#ifndef EIDOLON_COMMAND_COMPOSE_UPLOAD_H
#define EIDOLON_COMMAND_COMPOSE_UPLOAD_H

#include <sys/stat.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/world/container_network.h"

/* Initialize it to zeros. */
struct upload {
    struct stretch tars[BRIDGE_HOST_LAST + 1]; /* one per container image, one for the rest */
    size_t count;
    struct archive *writer; /* of the last one; NULL: it has ended */
    uint64_t bytes;         /* that the files take in the world */
};

/* Type, mode, owner and time are those of `facts`. `link`: the text of a symbolic link, the
 * absolute path in the world to which a regular file is a hard link, or NULL. */
const char *upload_add(struct upload *upload, const char *path, const struct stat *facts,
                       const char *link, struct stretch content);
const char *upload_add_text(struct upload *upload, const char *path, const struct stat *facts,
                            const char *text, size_t bytes);
/* Finish the current archive, as each is limited to ROOTFS_UNPACKED_MIB_MAX. The next file starts a
 * new one. */
const char *upload_split(struct upload *upload);

/* Unpack the archives in the world, printing progress, and empty `upload`. FAILED: reported. */
MUST_CHECK enum outcome upload_send(struct upload *upload, const struct cluster *cluster);

/* For `facts`: a regular file of root's. */
extern const struct stat upload_private;

#endif
