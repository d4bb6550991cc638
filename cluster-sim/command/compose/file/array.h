/* JSON arrays as sets and as sorted lists. Both functions are for short arrays. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_ARRAY_H
#define EIDOLON_COMMAND_COMPOSE_FILE_ARRAY_H

#include <jansson.h>

/* Takes `value`, and appends it unless it is NULL or the array has an equal one. */
void array_add_unique(json_t *array, json_t *value);

/* A stable sort. */
void array_sort(json_t *array, int (*compare)(const json_t *, const json_t *));

#endif
