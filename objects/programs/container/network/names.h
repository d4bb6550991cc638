/* The names of all services, in one file for the containers' DNS servers. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_NETWORK_NAMES_H
#define OBJECTS_PROGRAMS_CONTAINER_NETWORK_NAMES_H

#include "objects/programs/common/pool.h"
#include "objects/programs/container/network/dns.h"

#define NAMES_DIRECTORY "dns"

/* Writes it from the specs of the services that have a container. The caller holds the store's
 * lock. Returns 0, or -1 with errno; the old names then stay. */
int names_publish(void);

/* The current names on these networks, which are the same in each call. The working directory is
 * NAMES_DIRECTORY. Valid until the next call. If the file cannot be read, the old names stay. */
const struct dns_zone *names_visible(const struct list *networks);

#endif
