/* `eidolon compose`: its global options and its subcommands. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_TABLE_H
#define EIDOLON_COMMAND_COMPOSE_CLI_TABLE_H

#include "cluster-sim/command/base/command.h"

/* NULL: there is no such subcommand. */
const struct command *compose_find(const char *name);

/* `name`, which follows `directory`, is no subcommand. Reports that, and returns USAGE. */
enum outcome compose_refuse(const char *directory, const char *name);

/* After a usage error: names the subcommand of the same name, if DIR has had an application. */
void compose_hint(const struct arguments *arguments);

/* Runs the subcommand that the arguments of `compose` name, or passes it to `print_help`. */
enum outcome compose_dispatch(const struct arguments *arguments,
                              void (*print_help)(const struct command *command));

#endif
