/* A file or directory of this machine that a service mounts. `path` has no symbolic links; those
 * below it stay links. Left out are special files, and clusters' directories, which hold keys and
 * disks. Texts: rootfs/scratch.h. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_HOST_TREE_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_HOST_TREE_H

#include "cluster-sim/command/verbs/compose/limits.h"
#include "cluster-sim/command/verbs/compose/upload.h"

/* Of names, modes, owners and contents, but not of times. */
const char *host_tree_hash(const char *path, uint8_t hash[COMPOSE_KEY_BYTES]);
/* Adds it as `name`, and says what is left out. */
const char *host_tree_pack(const char *path, const char *name, struct upload *upload);

#endif
