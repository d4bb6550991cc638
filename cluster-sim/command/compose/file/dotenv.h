/* The syntax of `.env` and of the files of `env_file`. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_DOTENV_H
#define EIDOLON_COMMAND_COMPOSE_FILE_DOTENV_H

#include "cluster-sim/command/compose/file/item.h"

struct dotenv_file {
    const char *path;
    bool required;
    bool raw;            /* values are taken as they are: no quotes, comments or variables */
    const json_t *fixed; /* an object whose strings the file may use but not change; or NULL */
};

/* Add the file's variables to the object `values`. They may refer to the reader's variables and to
 * `values`, in this order. `from` is the place that names the file. */
void dotenv_load(const struct item *from, const struct dotenv_file *file, json_t *values);

#endif
