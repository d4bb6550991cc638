/* What a world is told with its system (include/system_settings.h): members of a tar without its end,
 * which go before those of the system. Texts: scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_SETTINGS_H
#define EIDOLON_COMMAND_BRING_SETTINGS_H

#include <stddef.h>
#include <stdio.h>

struct json_t;

/* `name`: one of include/system_settings.h. */
void settings_add(FILE *settings, const char *name, const void *content, size_t bytes);

/* The host's name, after that of the cluster's folder. */
void settings_add_name(FILE *settings, const char *directory);
/* This machine's time zone, if it has one with a name. */
void settings_add_zone(FILE *settings);

/* What an image's `config` says (NULL: there is no image), with more variables, NAME=VALUE each: the
 * environment, the unit of its program, and its ports. Says what is passed over. */
const char *settings_add_program(FILE *settings, struct json_t *config,
                                 const char *const *variables, size_t count);

/* Write SETTINGS_RENAME_FILE into the working directory. Returns 0 or an errno value. */
int settings_write_rename(const char *directory);

#endif
