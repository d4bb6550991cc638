/* The part of `upgrade` that concerns the world's Python module `control`. Up to release 0.8 it
 * trusted its inputs after an outage of any length. Its files are replaced, but a session keeps the
 * module that it has imported, and only its owner knows when the plant can stop. */
#ifndef EIDOLON_COMMAND_UPGRADE_CONTROL_H
#define EIDOLON_COMMAND_UPGRADE_CONTROL_H

#include "cluster-sim/command/nodes/status/status.h"

/* Replace the old module's files in a world that has Python, and print which sessions still run it
 * and how to restart them. `status` is recent. FAILED: reported. */
MUST_CHECK enum outcome upgrade_control(const struct cluster *cluster,
                                        const struct cluster_status *status);

/* Replace the files of the desktop's web page, which also come with Python. FAILED: reported. */
MUST_CHECK enum outcome upgrade_page(const struct cluster *cluster);

#endif
