/* Turns the X of `create --system X` into one tar, its settings, and the cluster's sizes. */
#ifndef EIDOLON_COMMAND_ROOTFS_PREPARE_H
#define EIDOLON_COMMAND_ROOTFS_PREPARE_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/nodes/create.h"

/* Set the root file system in `options`, and choose and print the sizes that `arguments` omit. Call
 * it once: the tar stays open until the command ends, unnamed until `create` keeps it.
 * FAILED: X is no root file system. USAGE: invalid sizes or variables. Both are reported. */
MUST_CHECK enum outcome rootfs_prepare(const struct arguments *arguments,
                                       struct create_options *options);

/* The same for the small system with Python, of any size. `options` has its directory. */
MUST_CHECK enum outcome rootfs_prepare_small(struct create_options *options);

extern const struct command_option create_size_option, create_memory_option,
    create_world_memory_option, create_disk_option;

#endif
