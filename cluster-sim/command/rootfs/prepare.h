/* `create --system X`: from what a user names to one tar of a root file system, its settings, and the
 * sizes that a cluster needs for it. */
#ifndef EIDOLON_COMMAND_ROOTFS_PREPARE_H
#define EIDOLON_COMMAND_ROOTFS_PREPARE_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/nodes/create.h"

/* Fill in what `options` has of a system, and the sizes that `arguments` leave open; says them. Once:
 * what it makes lives as long as the command, and has no name until `create` keeps it.
 * FAILED: it is no system. USAGE: the sizes or a variable are wrong. Said, with what to do. */
MUST_CHECK enum outcome rootfs_prepare(const struct arguments *arguments,
                                       struct create_options *options);

/* The same for the small system with Python, whatever the sizes are. `options` has its directory. */
MUST_CHECK enum outcome rootfs_prepare_small(struct create_options *options);

extern const struct command_option create_size_option, create_memory_option,
    create_world_memory_option, create_disk_option;

#endif
