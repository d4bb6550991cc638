/* Reads SERVICES_ENVIRONMENT (places.h). */
#ifndef OBJECTS_WORLD_SERVICES_ENVIRONMENT_H
#define OBJECTS_WORLD_SERVICES_ENVIRONMENT_H

/* Returns `*count` consecutive NAME=VALUE strings for all programs, from malloc; NULL: none.
 * `*fault` is NULL, or says why the file is unusable (a constant: do not keep it). */
char *environment_read(unsigned *count, const char **fault);

#endif
