/* The verb `logs`: merges the logs of containers by time, and follows them without polling. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_LOGS_H
#define OBJECTS_PROGRAMS_CONTAINER_LOGS_H

#include "objects/programs/container/spec.h"

/* include/world/container_store.h has the keys of `options`. Returns the exit code. */
int logs_print(const struct spec *options);

#endif
