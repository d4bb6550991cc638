/* Sets up a container's name resolution: its resolv.conf(5), and the process of its DNS server. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_NETWORK_RESOLUTION_H
#define OBJECTS_PROGRAMS_CONTAINER_NETWORK_RESOLUTION_H

#include "objects/programs/container/spec.h"

/* Starts the server in the caller's network namespace, as a child that ends with the caller. */
void resolution_start(const struct spec *spec);
/* After SIGCHLD: restarts a server that was killed, and logs any end of it. */
void resolution_supervise(void);
const char *resolution_config(const struct spec *spec);

#endif
