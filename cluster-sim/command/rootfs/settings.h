/* Writes a world's first-boot settings (include/world/system_settings.h): tar members without an
 * end-of-archive marker, sent before the root file system. Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_BRING_SETTINGS_H
#define EIDOLON_COMMAND_BRING_SETTINGS_H

#include <stddef.h>
#include <stdio.h>

struct json_t;

/* `name`: one of include/world/system_settings.h. */
void settings_add(FILE *settings, const char *name, const void *content, size_t bytes);

/* Add the host name, derived from the name of the cluster's directory. */
void settings_add_name(FILE *settings, const char *directory);
/* This machine's time zone, if it has one with a name. */
void settings_add_zone(FILE *settings);

/* Add the environment, service unit and ports of an image's `config` (NULL: no image), and further
 * `variables`, each NAME=VALUE. Prints what it ignores. */
const char *settings_add_program(FILE *settings, struct json_t *config,
                                 const char *const *variables, size_t count);

/* Write SETTINGS_RENAME_FILE into the working directory. Returns 0 or an errno value. */
int settings_write_rename(const char *directory);

#endif
