/* What the command and the world agree on about screens, the graphical sessions of users. */
#ifndef EIDOLON_SCREEN_H
#define EIDOLON_SCREEN_H

#include <stdbool.h>
#include <stddef.h>

#define SCREEN_USER_BYTES_MAX 32u /* as useradd(8) has it */
#define SCREEN_USER_RULE \
    "a screen's user has up to 32 letters, digits, `_`, `-` and `.`, and a letter or `_` first"

/* The target of `ssh -L` for the login's own screen. USER.screen is that of another user. */
#define SCREEN_HOST "screen"
#define SCREEN_PORT 5900

/* Such a name needs no quoting in a path, a unit's name, a URL or JSON. */
static inline bool screen_user_is_valid(const char *name, size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        const char c = name[at];
        const bool may_begin = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
        if (!may_begin && (at == 0 || !((c >= '0' && c <= '9') || c == '-' || c == '.')))
            return false;
    }
    return bytes > 0 && bytes <= SCREEN_USER_BYTES_MAX;
}

#endif
