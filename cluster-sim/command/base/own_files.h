/* Locates the files that ship with this command, relative to the executable in its build directory
 * or installation prefix. So an installed tree is relocatable, and a build uses no files of an
 * installation elsewhere. packaging/install.mk installs them. */
#ifndef EIDOLON_COMMAND_OWN_FILES_H
#define EIDOLON_COMMAND_OWN_FILES_H

#include <limits.h>
#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"

enum own_file {
    OWN_FILE_COMMAND, /* this executable */
    OWN_FILE_KERNEL,
    OWN_FILE_DEMO,
    OWN_FILE_SMALL_SYSTEM,
    OWN_FILE_PYTHON,
    OWN_FILE_PYTHON_OLD,
    OWN_FILE_QEMU,
    OWN_FILE_DESKTOP,
    OWN_FILE_CONTAINER,
    OWN_FILE_RELAY,
};

/* FAILED: the file is missing; reported, with advice. */
MUST_CHECK enum outcome own_file_find(enum own_file file, char path[PATH_MAX]);

/* The same for an optional file: prints nothing. Not for OWN_FILE_COMMAND. */
MUST_CHECK bool own_file_exists(enum own_file file, char path[PATH_MAX]);

#endif
