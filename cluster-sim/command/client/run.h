/* Copies a local program into a world, and runs it there. Failures are reported. */
#ifndef EIDOLON_COMMAND_CLIENT_RUN_H
#define EIDOLON_COMMAND_CLIENT_RUN_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

extern const struct command_option run_watch_option, run_alone_option, run_dry_option;

/* Find the program that `arguments` name, and how to run it. Both are borrowed from then on. */
MUST_CHECK enum outcome run_prepare(const struct cluster *cluster,
                                    const struct arguments *arguments);

/* Run the prepared program. The outcome is its exit status. */
MUST_CHECK enum outcome run_start(void);

/* Instead, only deploy it, in `session` of `copy`: a temporary copy of that cluster, in whose
 * directory the command must be. Not even the files reach the cluster itself. */
MUST_CHECK enum outcome run_try(const struct cluster *copy, const char *session);

#endif
