/* Files for a world, collected as tar archives on this machine and sent when all are there. Paths
 * are relative to the store, or absolute. Errors: rootfs/scratch.h. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_UPLOAD_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_UPLOAD_H

#include <sys/stat.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/container_network.h"

/* Zeros are an empty one. */
struct upload {
    struct stretch tars[BRIDGE_HOST_LAST + 1]; /* one ends behind each image */
    size_t count;
    struct archive *writer; /* of the last one; NULL: it has ended */
    uint64_t bytes;         /* that the files take in the world */
};

/* Type, mode, owner and time are those of `facts`. `link`: of a symbolic link, or NULL. */
const char *upload_add(struct upload *upload, const char *path, const struct stat *facts,
                       const char *link, struct stretch content);
const char *upload_add_text(struct upload *upload, const char *path, const struct stat *facts,
                            const char *text, size_t bytes);
/* What follows goes into another archive; each is bounded as a scratch file is. */
const char *upload_split(struct upload *upload);

/* With progress. It is empty afterwards. FAILED: reported. */
MUST_CHECK enum outcome upload_send(struct upload *upload, const struct cluster *cluster);

/* For `facts`: a regular file of root's. */
extern const struct stat upload_private;

#endif
