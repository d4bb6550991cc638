/* Files and folders of this host as objects of the world, and back.
 *
 * A file becomes a text if it is one (UTF-8 without zero bytes), else bytes; a folder becomes a
 * Directory. Links are followed. Each file is there wholly or not at all. One that fails is told
 * and the others go on; the outcome is FAILED then. */
#ifndef EIDOLON_COMMAND_TRANSFER_H
#define EIDOLON_COMMAND_TRANSFER_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/state/cluster.h"

/* `moment`: a restore point of a Linux world; 0: the present. */
MUST_CHECK enum outcome transfer_get(struct cluster *cluster, const struct arguments *arguments,
                                     uint64_t point);

/* Copy a Linux world's `object` to the absolute `path`, or `-`, from the nodes' disks. DEGRADED:
 * some files are damaged, and named. */
MUST_CHECK enum outcome transfer_get_stored(struct cluster *cluster, uint64_t point,
                                            const char *object, const char *path);

/* `named`, as a user typed it, as a path in the world: without '/' at its ends. USAGE: said. */
MUST_CHECK enum outcome transfer_name(const char *named, char object[REMOTE_NAME_BYTES_MAX]);

/* Does a thing in a folder come along? `path` is where it is, with its name. */
typedef bool transfer_filter(const char *path, const char *name, bool directory);

/* Bring `source` (absolute) to `target`, a path in the world without '/' at its end. `shown`: the
 * source as the user knows it. `filter` NULL: all comes along. */
MUST_CHECK enum outcome transfer_send(struct remote *remote, const char *source, const char *shown,
                                      const char *target, transfer_filter *filter);

extern const struct command_option get_at_option, get_to_option;

#endif
