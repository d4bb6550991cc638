/* The options that say where a project's files are, for `up` and `compose`. */
#ifndef EIDOLON_COMMAND_COMPOSE_SOURCE_H
#define EIDOLON_COMMAND_COMPOSE_SOURCE_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/compose/file/project.h"

extern const struct command_option source_file_option, source_env_file_option,
    source_profile_option;

/* Adds these options and the environment to `source`, and reads standard input for `-f -`. Call it
 * once. USAGE, FAILED: reported. */
MUST_CHECK enum outcome source_take(struct project_source *source,
                                    const struct arguments *arguments);

#endif
