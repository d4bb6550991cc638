/* A file or directory of this machine that a service mounts. `path` has no symbolic links; those
 * below it stay links. Left out are special files, and clusters' directories, which hold keys and
 * disks. Errors: rootfs/scratch.h. */
#ifndef EIDOLON_COMMAND_COMPOSE_HOST_TREE_H
#define EIDOLON_COMMAND_COMPOSE_HOST_TREE_H

#include <jansson.h>
#include <limits.h>

#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/upload.h"

/* Whether `path` is `top` or below it, by their names. */
bool host_path_is_within(const char *path, const char *top);
/* Relative to the project's `directory` if it is within that, so that the directory can move. */
const char *host_path_portable(const char *directory, const char *path);
/* `real` gets the path without symbolic links, or is empty if it is missing and `may_miss`. */
const char *host_path_resolve(const char *path, bool may_miss, char real[PATH_MAX]);

/* The hashes of a tree's single files, which cover their paths in it. */
struct host_files {
    uint8_t (*hashes)[COMPOSE_KEY_BYTES]; /* with room for ROOTFS_FILES_MAX */
    size_t count;
    const char *source; /* where the world's store has that tree */
};

/* Checks the limits of a mount, and sums up its files' sizes. It reads no file. */
const char *host_tree_measure(const char *path, uint64_t *bytes);
/* Hashes names, modes, owners and contents, but not times. */
const char *host_tree_hash(const char *path, uint8_t hash[COMPOSE_KEY_BYTES]);
/* Also appends to `files`. */
const char *host_tree_hash_each(const char *path, uint8_t hash[COMPOSE_KEY_BYTES],
                                struct host_files *files);
/* Hashes an open regular file from its current offset, with the metadata of `facts`. */
const char *host_file_hash(int file, const struct stat *facts, uint8_t hash[COMPOSE_KEY_BYTES]);
/* Adds it as `name`, and says what is left out. */
const char *host_tree_pack(const char *path, const char *name, struct upload *upload);
/* The same, but `known` files become hard links. Sorts their hashes. */
const char *host_tree_pack_changes(const char *path, const char *name, struct host_files *known,
                                   struct upload *upload);
/* Adds only the file, link or empty directory. */
const char *host_tree_pack_one(const char *path, const char *name, struct upload *upload);
/* Adds PATH: STATE to the object `states` for each file, parents first
 * (include/world/container_edits.h). It continues behind files that it cannot read, and then says
 * what is wrong with the first. */
const char *host_tree_survey(const char *path, json_t *states);

#endif
