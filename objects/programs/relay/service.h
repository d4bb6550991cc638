/* The relay as a service of systemd or the built-in manager. */
#ifndef OBJECTS_PROGRAMS_RELAY_SERVICE_H
#define OBJECTS_PROGRAMS_RELAY_SERVICE_H

#include "objects/programs/relay/store.h"

#define SERVICE "eidolon-links.service"
#define SERVICE_SOCKET STORE "/control"

/* Installs and starts the relay if necessary. Returns a blocking connection to it, or -1. */
int service_connect(void);

/* Reports to the manager that the links' sockets exist. */
void service_notify(void);

#endif
