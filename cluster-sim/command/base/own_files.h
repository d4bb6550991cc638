/* Where the files stand that belong to this command: the kernel, the small system, Python, our
 * QEMU, the desktop package, the container runtime, the demonstration.
 *
 * They are found from the command itself, as it stands in a build folder or below the prefix that it
 * was installed to. So an installed tree can be moved as a whole, and the command of a build folder
 * never takes what is installed elsewhere. packaging/install.mk puts them there. */
#ifndef EIDOLON_COMMAND_OWN_FILES_H
#define EIDOLON_COMMAND_OWN_FILES_H

#include <limits.h>
#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"

enum own_file {
    OWN_FILE_COMMAND, /* this very program */
    OWN_FILE_KERNEL,
    OWN_FILE_DEMO,
    OWN_FILE_SMALL_SYSTEM,
    OWN_FILE_PYTHON,
    OWN_FILE_QEMU,
    OWN_FILE_DESKTOP,
    OWN_FILE_CONTAINER,
};

/* FAILED: it is not where it should be; said, with what to do. */
MUST_CHECK enum outcome own_file_find(enum own_file file, char path[PATH_MAX]);

/* The same for a file that the command can do without: nothing is said. Not for the command. */
MUST_CHECK bool own_file_exists(enum own_file file, char path[PATH_MAX]);

#endif
