/* Connects a verb of the container runtime with files or a tar archive on the workstation. A child
 * process handles this end of the stream. Failures are reported. */
#ifndef EIDOLON_COMMAND_COMPOSE_DATA_TRANSFER_H
#define EIDOLON_COMMAND_COMPOSE_DATA_TRANSFER_H

#include "cluster-sim/command/state/cluster.h"
#include "objects/programs/file_stream/pack.h"
#include "objects/programs/file_stream/unpack.h"

struct data_transfer {
    const struct cluster *cluster;
    const char *what;         /* the command, for messages */
    const char *const *words; /* from CONTAINER_RUNTIME up to a NULL */
    bool is_upload;
    /* This end is one of these. */
    const struct pack_source *source;
    const struct unpack_target *target;
    int tar;
    const char *top; /* the name of the tree in a tar that is written */
};

MUST_CHECK enum outcome data_transfer_run(const struct data_transfer *transfer);

/* Opens an archive for reading. `-` takes standard input away from the programs that this command
 * runs in the world, so call it before them. USAGE: it is a terminal. */
MUST_CHECK enum outcome data_open_archive(const char *path, int *file);
/* USAGE: the archive `path` would be written to a terminal. */
MUST_CHECK enum outcome data_check_output(const char *path);
/* The size of an open archive, or 0 if it is a pipe. */
uint64_t data_archive_bytes(int file);

/* Makes a path of the command line absolute. USAGE: it is too long. */
MUST_CHECK enum outcome data_resolve(const struct cluster *cluster, const char *path,
                                     char absolute[PATH_MAX]);
/* The name of a copy of `path`; `.` means a directory's contents. Valid until the next call. */
const char *data_top_name(const char *path);

#endif
