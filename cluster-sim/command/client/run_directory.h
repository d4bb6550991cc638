/* What comes along with a program that `eidolon run` brings into the world: the folder that it is in. */
#ifndef EIDOLON_COMMAND_CLIENT_RUN_DIRECTORY_H
#define EIDOLON_COMMAND_CLIENT_RUN_DIRECTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/client/transfer.h"

enum {
    RUN_FILES_MAX = 2000, /* of a program's folder: more is not a program */
    RUN_BYTES_MAX = 16 << 20,
    RUN_DEPTH_MAX = 32
};

/* Filters (transfer.h): all but hidden things and clusters, whose disks and keys are no part of a
 * program; of these only Python files and packages. */
bool run_comes_along(const char *path, const char *name, bool directory);
bool run_is_source(const char *path, const char *name, bool directory);

/* What a filter lets through, in numbers. */
struct run_extent {
    transfer_filter *filter;
    uint64_t files, bytes;
    uint64_t mark; /* changes when a file does */
};

/* Add the folder `path`, which is so deep. Ends soon behind RUN_FILES_MAX. */
void run_measure(struct run_extent *extent, const char *path, unsigned depth);

/* A number that tells one row of values from another: begin with any, add one after another. */
uint64_t run_mix(uint64_t mark, uint64_t value);

#endif
