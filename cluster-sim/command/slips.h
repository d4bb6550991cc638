/* Says what the user may have meant by a command line that is wrong. It never runs a guess. */
#ifndef EIDOLON_COMMAND_SLIPS_H
#define EIDOLON_COMMAND_SLIPS_H

#include "cluster-sim/command/base/command.h"

/* No command begins with the `count` `words`, at least one. Reports that, and returns USAGE. */
enum outcome slips_refuse_command(int count, char **words);

/* Adds a line to the report of a usage error, if `arguments` fit another command better. */
void slips_hint(const struct arguments *arguments);

/* NOT_FOUND, reported: DIR does not exist, and resembles a subcommand, or a later word names a
 * cluster. */
MUST_CHECK enum outcome slips_check_directory(const struct arguments *arguments);

#endif
