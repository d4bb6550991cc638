/* The list of all commands. table.c also defines those that need legacy/, or have no module of
 * their own. */
#ifndef EIDOLON_COMMAND_TABLE_H
#define EIDOLON_COMMAND_TABLE_H

#include "cluster-sim/command/base/command.h"

/* In the order of the help, then NULL. A subcommand precedes the command of its first word. */
extern const struct command *const commands[];

#endif
