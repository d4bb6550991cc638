/* What a world says, as text that does nothing to the terminal on which it is shown: without control
 * characters and escape sequences. A line that was edited or drawn anew is shown as it was in the
 * end; bytes that are no UTF-8 are shown as U+FFFD. */
#ifndef EIDOLON_COMMAND_PLAIN_H
#define EIDOLON_COMMAND_PLAIN_H

#include <stddef.h>
#include <stdio.h>

/* Print all lines, each with `margin` before it. The last one is ended by a newline. */
void plain_print(FILE *output, const char *margin, const char *text, size_t bytes);

/* The first line, at most `characters_max` characters of it, into `line`, which holds 4 bytes for
 * each and a zero. Returns how many there are. */
size_t plain_line(char *line, size_t characters_max, const char *text, size_t bytes);

#endif
