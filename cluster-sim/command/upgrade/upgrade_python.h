/* Gives new processes this release's files of the world's version of Python. Running ones keep
 * theirs (objects/world/python/installation.h). */
#ifndef EIDOLON_COMMAND_UPGRADE_PYTHON_H
#define EIDOLON_COMMAND_UPGRADE_PYTHON_H

#include "cluster-sim/command/state/cluster.h"

/* The world has Python, and this release's Linux layer. A lack of room is only a warning. */
MUST_CHECK enum outcome upgrade_python(const struct cluster *cluster);

#endif
