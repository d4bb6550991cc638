/* The list of all commands. table.c also defines `--version`, and those that need legacy/. */
#ifndef EIDOLON_COMMAND_TABLE_H
#define EIDOLON_COMMAND_TABLE_H

#include "cluster-sim/command/base/command.h"

/* In the order of the help, then NULL. A subcommand precedes the command of its first word. */
extern const struct command *const commands[];

#endif
