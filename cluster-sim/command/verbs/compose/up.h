/* `eidolon up`: makes a cluster run what a Compose file describes.
 *
 * 1. Read the file, fetch its images, find its project, and plan. A failure here changes nothing.
 * 2. Create or grow the cluster, and copy images and files into the world, beside the running ones.
 * 3. Keep a restore point, if a service or a writable file changes.
 * 4. The runtime in the world replaces those containers, and waits for all services. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_UP_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_UP_H

#include "cluster-sim/command/base/arguments.h"

/* `create_form`: that of the command `create`. */
MUST_CHECK enum outcome up_command(const struct arguments *arguments, const char *create_form);

#endif
