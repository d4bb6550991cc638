/* A container's network namespace (include/world/container_network.h) and name resolution. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_NETWORK_NETWORK_H
#define OBJECTS_PROGRAMS_CONTAINER_NETWORK_NETWORK_H

#include <sys/types.h>

#include "objects/programs/container/spec.h"

/* Moves the caller into a new namespace with the service's address, networks and published ports,
 * unless its mode is `host`. Its DNS server becomes a child of the caller. */
void network_create(const struct spec *spec);
/* Applies the keys of its installed spec that may change while its container runs. */
void network_confine(const struct spec *spec);
/* Writes what becomes /etc/hosts, /etc/hostname and /etc/resolv.conf. */
void network_write_files(const struct spec *spec);

/* `process` is in the namespace. These do not connect: some servers log that as an error. */
bool network_has_listener(pid_t process);
/* Whether it publishes TCP ports, and listens on none of them. */
bool network_is_silent(const struct spec *spec, pid_t process);

#endif
