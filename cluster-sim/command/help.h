/* Prints the command's help, at most 80 columns wide, from table.h.
 *
 * packaging/from_help makes the manual page of `eidolon help --all`, so it depends on the layout:
 * blocks between blank lines, and two spaces after the name in a list. */
#ifndef EIDOLON_COMMAND_HELP_H
#define EIDOLON_COMMAND_HELP_H

#include "cluster-sim/command/base/command.h"

/* All commands in groups: at most 23 lines, so that a prompt fits below it. */
extern const char help_overview[];

/* `eidolon help`, followed by the `count` borrowed `words`. None: the overview. `--all`: every
 * command, the exit codes and the environment. `--complete WORD...`: complete.h. Otherwise as
 * help_print_command, for the first two. USAGE: there is no such command; reported. */
MUST_CHECK enum outcome help_command(int count, char **words);

/* Print the help of the command `name` to standard output, and list its subcommands.
 * False: there is neither. */
bool help_print_command(const char *name);

/* Print the usage, options and example of one command. */
void help_print_topic(const struct command *command);

#endif
