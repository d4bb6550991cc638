/* `put` and `get`: copy files and directories between the workstation and the world.
 *
 * As an object, a file is text if it is UTF-8 without NULs, else bytes; a directory is a Directory.
 * Links are followed. Each file is copied atomically. A failed file is reported and the copy
 * continues; the outcome is then FAILED. */
#ifndef EIDOLON_COMMAND_TRANSFER_H
#define EIDOLON_COMMAND_TRANSFER_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/state/cluster.h"

/* `point`: a restore point of a Linux world; 0: the present. */
MUST_CHECK enum outcome transfer_get(struct cluster *cluster, const struct arguments *arguments,
                                     uint64_t point);

/* Copy a Linux world's `object` to the absolute `path`, or `-`, from the nodes' disks. DEGRADED:
 * some files are damaged, and named. */
MUST_CHECK enum outcome transfer_get_stored(struct cluster *cluster, uint64_t point,
                                            const char *object, const char *path);

/* The same from the memory of a backup. */
struct stored_memory;
MUST_CHECK enum outcome transfer_get_from_backup(const struct stored_memory *memory,
                                                 const char *object, const char *path);

/* Choose the destination, as cp does: the user's `path`; the object's name in it if that is a
 * directory or ends with '/'; or its name in the working directory if `path` is NULL. `cluster`
 * NULL: none was entered, and the world is a Linux world. USAGE: reported. */
MUST_CHECK enum outcome transfer_choose_path(const struct cluster *cluster, const char *object,
                                             const char *path, char chosen[PATH_MAX]);

#define TRANSFER_BAD_PATH \
    "a name has more than 255 bytes, the path is too long, or links form a loop"

/* Turn the user's `named` into a path in the world, without '/' at its ends. USAGE: reported. */
MUST_CHECK enum outcome transfer_name(const char *named, char object[REMOTE_NAME_BYTES_MAX]);

/* Should this directory entry be copied? `path` includes `name`. */
typedef bool transfer_filter(const char *path, const char *name, bool directory);

/* Upload the absolute `source` to `target`, which has no trailing '/'. `shown`: the source's name
 * in messages. A NULL `filter` accepts everything. */
MUST_CHECK enum outcome transfer_send(struct remote *remote, const char *source, const char *shown,
                                      const char *target, transfer_filter *filter);

extern const struct command_option get_at_option, get_to_option;

#endif
