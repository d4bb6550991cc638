/* A container's DNS server: answers for the services on its networks, and forwards other queries.
 * It never blocks on one client or server, and has no timer while it is idle. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_NETWORK_RESOLVER_H
#define OBJECTS_PROGRAMS_CONTAINER_NETWORK_RESOLVER_H

#include <netinet/in.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/container/limits.h"

struct resolver {
    int udp, tcp; /* bound and listening; non-blocking */
    struct list networks;
    struct sockaddr_in servers[DNS_SERVERS_MAX];
    size_t server_count; /* 0: other names do not exist */
};

/* The working directory is that of names.h. */
_Noreturn void resolver_run(const struct resolver *resolver);

#endif
