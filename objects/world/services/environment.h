/* Reads SERVICES_ENVIRONMENT (places.h). */
#ifndef OBJECTS_WORLD_SERVICES_ENVIRONMENT_H
#define OBJECTS_WORLD_SERVICES_ENVIRONMENT_H

/* Variables that all programs of the system shall have: NAME=VALUE with a zero behind each, and
 * `*count` of them. From malloc. NULL: there are none, or their file cannot be used; then `*fault`
 * says why (a constant: do not keep it), and otherwise it is NULL. */
char *environment_read(unsigned *count, const char **fault);

#endif
