/* Tests on strings that the Compose reader shares. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_TEXT_H
#define EIDOLON_COMMAND_COMPOSE_FILE_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#define TEXT_DIGITS "0123456789"
#define TEXT_ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" TEXT_DIGITS

/* Is `text` one of `choices`, which are written as "a, b, c"? */
bool text_is_among(const char *text, const char *choices);
/* Is it not empty, and made only of `characters`? */
bool text_consists_of(const char *text, const char *characters);

/* What follows `prefix`; NULL if the text does not start with it. */
const char *text_after(const char *text, const char *prefix);
/* The line of the byte at `offset`, counted from 1. */
size_t text_line_at(const char *text, size_t offset);

#endif
