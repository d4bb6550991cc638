/* The user's cache directory: ~/.cache/eidolon, or eidolon below XDG_CACHE_HOME. */
#ifndef EIDOLON_COMMAND_BASE_USER_CACHE_H
#define EIDOLON_COMMAND_BASE_USER_CACHE_H

#include <stdbool.h>

/* Open its subdirectory `name`, which is created if necessary. Returns a descriptor, or -1 if there
 * is no such directory that this user owns and alone can write to. */
int user_cache_open(const char *name);

/* The same in ~/.local/state/eidolon, or below XDG_STATE_HOME. */
int user_state_open(const char *name, bool may_create);

#endif
