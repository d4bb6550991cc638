/* Sanitizes a world's output for a terminal: removes control characters and escape sequences. An
 * edited or redrawn line appears in its final state; invalid UTF-8 becomes U+FFFD. */
#ifndef EIDOLON_COMMAND_PLAIN_H
#define EIDOLON_COMMAND_PLAIN_H

#include <stddef.h>
#include <stdio.h>

/* Print all lines, each with `margin` before it. The last one is ended by a newline. */
void plain_print(FILE *output, const char *margin, const char *text, size_t bytes);

/* Copy at most `characters_max` characters of the first line to `line`, which needs 4 bytes for
 * each, plus a NUL. Returns the number of characters. */
size_t plain_line(char *line, size_t characters_max, const char *text, size_t bytes);

#endif
