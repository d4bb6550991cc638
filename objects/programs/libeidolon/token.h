/* The syntax of tokens, UID-SERVER.SECRET, and where their servers listen. */
#ifndef OBJECTS_LIBEIDOLON_TOKEN_H
#define OBJECTS_LIBEIDOLON_TOKEN_H

#include <stdbool.h>
#include <sys/types.h>

#define SERVER_DIGITS 16
#define SECRET_DIGITS 32
/* With the terminator. */
#define SERVER_NAME_BYTES (10 + 1 + SERVER_DIGITS + 1)
#define TOKEN_BYTES (SERVER_NAME_BYTES + SECRET_DIGITS + 1)

/* The length of the UID-SERVER that `text` begins with, or 0. */
size_t token_server_bytes(const char *text, uid_t *uid);

/* `text` may be NULL. */
bool token_is_valid(const char *text);

/* Writes up to SECRET_DIGITS random hexadecimal digits and a terminator. Sets errno on failure. */
bool token_random(char *text, size_t digits);

const char *token_directory(void);

#endif
