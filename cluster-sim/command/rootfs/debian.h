/* The system of `create --system debian`, made by this machine's package tool (debian.sh). Texts:
 * scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_DEBIAN_H
#define EIDOLON_COMMAND_BRING_DEBIAN_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/rootfs/scratch.h"

/* Are the values of --package names of packages, and is the system one that takes them? USAGE: said. */
MUST_CHECK enum outcome debian_check_packages(const struct arguments *arguments, bool is_debian);

/* Into `tar`, which is empty, with those packages. It takes a minute; what goes wrong the tool says
 * itself. `desktop`: the path of the desktop package, or "" for none. */
const char *debian_write(const struct arguments *arguments, const char *desktop,
                         struct stretch *tar);

#endif
