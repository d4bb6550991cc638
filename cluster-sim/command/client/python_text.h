/* Writes what the user has typed as Python source for the world, and shows its notes. */
#ifndef EIDOLON_COMMAND_CLIENT_PYTHON_TEXT_H
#define EIDOLON_COMMAND_CLIENT_PYTHON_TEXT_H

#include <stdio.h>

#include "cluster-sim/command/base/arguments.h"

/* Names a loss that a plan may accept (objects/python/applications/plan.py). */
extern const struct command_option discard_option;

/* `text` as a literal. Bytes that are not UTF-8 become surrogates, as in sys.argv. */
void python_write_literal(FILE *source, const char *text);

/* The values of `discard_option`, as a list. */
void python_write_discards(FILE *source, const struct arguments *arguments);

/* The same as a string, to be freed. NULL: no memory. */
char *python_discards(const struct arguments *arguments);

/* Show those lines of the world's answer that begin with "- ", without that. It may be NULL. */
void python_show_notes(const char *answer);

#endif
