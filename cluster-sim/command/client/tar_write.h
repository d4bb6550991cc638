/* Files and folders of this machine as a tar archive for a world of Linux programs. */
#ifndef EIDOLON_COMMAND_TAR_WRITE_H
#define EIDOLON_COMMAND_TAR_WRITE_H

#include <stdio.h>

#include "cluster-sim/command/client/transfer.h"

/* Add what stands at `path` as `name`, a folder with all in it that `filter` lets through. Links are
 * followed. Returns 0 or an errno value; what cannot be read is told and left out, and the rest goes on. */
MUST_CHECK int tar_write(FILE *tar, const char *path, const char *name, transfer_filter *filter,
                         unsigned depth);

/* Only one file, which may be executed. */
MUST_CHECK int tar_write_program(FILE *tar, const char *path, const char *name);

/* Nothing more comes. */
MUST_CHECK int tar_write_end(FILE *tar);

#endif
