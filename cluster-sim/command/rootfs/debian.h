/* Builds the root file system of `create --system debian` with debian.sh. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_DEBIAN_H
#define EIDOLON_COMMAND_BRING_DEBIAN_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/rootfs/scratch.h"

struct debian_release {
    unsigned number;
    const char *codename;
};

/* The release that this value of --system stands for; NULL if it is no keyword for a Debian. */
const struct debian_release *debian_release_of(const char *system);

/* Check that --package has valid names and that the system is Debian. USAGE: reported. */
MUST_CHECK enum outcome debian_check_packages(const struct arguments *arguments, bool is_debian);

/* Build it with those packages into the empty `tar`. This takes a minute; the package tool prints
 * its own errors. `desktop`: the path of the desktop package, or "" for none. */
const char *debian_write(const struct arguments *arguments, const struct debian_release *release,
                         const char *desktop, struct stretch *tar);

#endif
