/* The verbs that copy files and volumes (include/world/container_store.h). Errors are fatal. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_DATA_H
#define OBJECTS_PROGRAMS_CONTAINER_DATA_H

#include <stdbool.h>

/* Runs `verb` with the `count` words that follow it. False: it is none of these verbs. */
bool data_run(const char *verb, char *const *words, int count);

#endif
