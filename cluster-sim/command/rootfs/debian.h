/* The system of `create --system debian`, made by this machine's package tool (debian.sh). Texts:
 * scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_DEBIAN_H
#define EIDOLON_COMMAND_BRING_DEBIAN_H

#include "cluster-sim/command/rootfs/scratch.h"

/* Into `tar`, which is empty. It takes a minute; what goes wrong the tool says itself. */
const char *debian_write(struct stretch *tar);

#endif
