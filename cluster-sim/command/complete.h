/* Completes a command line from table.h, for the scripts packaging/completion.*. It starts and
 * changes nothing, and waits for a cluster only for its restore points, at most half a second. */
#ifndef EIDOLON_COMMAND_COMPLETE_H
#define EIDOLON_COMMAND_COMPLETE_H

/* Print what the last of the `count` `words` after `eidolon` may become, one on each line, with an
 * optional description after a tab. The lines `:files` and `:directories` ask the shell to add
 * those. `words` is NULL-terminated, and is changed. The parser may write to standard error. */
void complete_print(int count, char **words);

#endif
