/* Reads the files of variables: SERVICES_ENVIRONMENT (places.h) for all programs, and
 * ENVIRONMENT_OF_LOGINS, in the syntax of pam_env(8), for ssh logins. Both have the same bounds. */
#ifndef OBJECTS_WORLD_SERVICES_ENVIRONMENT_H
#define OBJECTS_WORLD_SERVICES_ENVIRONMENT_H

#define ENVIRONMENT_OF_LOGINS "/etc/environment"

/* Returns `*count` consecutive NAME=VALUE strings of one of them, from malloc; NULL: none.
 * `*fault` is NULL, or says why the file is unusable (a constant: do not keep it). */
char *environment_read(const char *path, unsigned *count, const char **fault);

#endif
