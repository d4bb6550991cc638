/* The user's own `ssh` into the world: `eidolon ssh`. */
#ifndef EIDOLON_COMMAND_SSH_H
#define EIDOLON_COMMAND_SSH_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* Becomes `ssh`, whose exit status is then the command's; returns when that does not come to be,
 * which is said, or after `--config`. *entered stays as long as the command runs. */
MUST_CHECK enum outcome ssh_command(struct cluster *entered, const struct arguments *arguments);

#endif
