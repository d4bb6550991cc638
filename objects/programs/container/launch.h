/* Sets up and executes a process that has entered a container's namespaces. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_LAUNCH_H
#define OBJECTS_PROGRAMS_CONTAINER_LAUNCH_H

#include "objects/programs/container/spec.h"

/* Takes the service's limits, user, capabilities, variables and working directory. `user` is
 * USER[:GROUP] in place of the service's, or NULL. The caller dies with its parent afterwards. */
void launch_prepare(const struct spec *spec, const char *user);
/* Searches the container's PATH. No shell is involved. */
_Noreturn void launch_execute(char *const *words);
/* Makes launch_prepare spare a close-on-exec socket, whose peer then sees the execution. */
void launch_keep(int socket);

#endif
