/* The list of all commands. table.c also defines `--version`. */
#ifndef EIDOLON_COMMAND_TABLE_H
#define EIDOLON_COMMAND_TABLE_H

#include "cluster-sim/command/base/command.h"

/* In the order of the help, then NULL. A subcommand precedes the command of its first word. */
extern const struct command *const commands[];

enum { TABLE_WORD_BYTES = 32 };

/* Returns `word`. */
const char *table_first_word(const struct command *command, char word[TABLE_WORD_BYTES]);
/* NULL: the command's name is not `first` and another word. */
const char *table_second_word(const struct command *command, const char *first);

/* NULL: no command has this whole name. */
const struct command *table_find(const char *name);

/* The command that the `count` `texts`, at least one, begin with; or NULL. They may be reordered,
 * so that the first *name_words are its name. */
const struct command *table_match(int count, char **texts, int *name_words);

#endif
