/* The part of `upgrade` that concerns the desktop's web page. Its files come with the world's
 * Python, but must match the Linux layer, which serves them. */
#ifndef EIDOLON_COMMAND_UPGRADE_PAGE_H
#define EIDOLON_COMMAND_UPGRADE_PAGE_H

#include "cluster-sim/command/state/cluster.h"

/* Replace its files with this release's. FAILED: reported. */
MUST_CHECK enum outcome upgrade_page(const struct cluster *cluster);

#endif
