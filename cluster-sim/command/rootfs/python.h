/* Which of the built-in Pythons a world gets. A version is its minor number. */
#ifndef EIDOLON_COMMAND_ROOTFS_PYTHON_H
#define EIDOLON_COMMAND_ROOTFS_PYTHON_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/rootfs/scratch.h"

enum { PYTHON_MINOR_OLD = 11, PYTHON_MINOR = 13 };

/* The files of a system that decide it. */
#define PYTHON_DEBIAN_VERSION "etc/debian_version"
#define PYTHON_OF_IMAGE "usr/local/bin/python3.13"

extern const struct command_option python_option;

/* *minor is 0 without that option. USAGE: reported. */
MUST_CHECK enum outcome python_parse(const struct arguments *arguments, unsigned *minor);

/* The version that a system's packages are for, by the text of PYTHON_DEBIAN_VERSION and by whether
 * PYTHON_OF_IMAGE exists. */
unsigned python_for_system(const char *debian_version, bool has_own);
unsigned python_for_tar(struct stretch tar);

enum own_file python_archive(unsigned minor);

#endif
