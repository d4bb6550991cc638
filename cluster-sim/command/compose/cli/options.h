/* Options that several subcommands have. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_OPTIONS_H
#define EIDOLON_COMMAND_COMPOSE_CLI_OPTIONS_H

#include "cluster-sim/command/base/arguments.h"

extern const struct command_option compose_grace_option, compose_orphans_option,
    compose_wait_option, compose_wait_timeout_option;

#endif
