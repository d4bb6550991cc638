/* Selects and measures the files of a program's directory that `eidolon run` copies with it. */
#ifndef EIDOLON_COMMAND_CLIENT_RUN_DIRECTORY_H
#define EIDOLON_COMMAND_CLIENT_RUN_DIRECTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/client/transfer.h"

enum {
    RUN_FILES_MAX = 2000, /* a larger directory is not taken for a program's */
    RUN_BYTES_MAX = 16 << 20,
    RUN_PROGRAM_MIB_MAX = 2048, /* the reach of x86-64 code; a larger file is a slip */
    RUN_DEPTH_MAX = 32
};

/* Filters (transfer.h). The first accepts all but hidden files and cluster directories, with their
 * disks and keys. The second narrows that to Python files and packages. */
bool run_comes_along(const char *path, const char *name, bool directory);
bool run_is_source(const char *path, const char *name, bool directory);

/* Totals of the files that a filter accepts. */
struct run_extent {
    transfer_filter *filter;
    uint64_t files, bytes;
    uint64_t mark;          /* a hash that changes when a file does */
    bool seeks_application; /* until run_may_be_application holds for a Python file */
};

/* Whether the file may use `eidolon.application` or `eidolon.update`. */
bool run_may_be_application(const char *path);

/* Add the directory `path`. Stops after RUN_FILES_MAX. */
void run_measure(struct run_extent *extent, const char *path);

/* Mix `value` into the hash `mark`, which may start with any seed. */
uint64_t run_mix(uint64_t mark, uint64_t value);

#endif
