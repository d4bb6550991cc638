/* The checks that precede a command on an existing cluster. */
#ifndef EIDOLON_COMMAND_CLUSTER_ENTER_H
#define EIDOLON_COMMAND_CLUSTER_ENTER_H

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/state/cluster.h"

/* Reports that `directory` does not exist, and what the user may have meant. Returns NOT_FOUND. */
enum outcome enter_refuse_absent(const char *directory, const char *candidates);

/* As cluster_enter, but names the nearest cluster if DIR does not exist. Also fails, with a report,
 * if DIR does not allow `command`. */
MUST_CHECK enum outcome enter_for_command(struct cluster *cluster, const char *directory,
                                          const struct command *command);

#endif
