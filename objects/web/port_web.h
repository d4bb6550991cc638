/* The desktop's HTTP server, on WEB_PORT.
 *
 *   /key?link=LINK      exchanges a link for a key (access.h)
 *   /ws                 the desktop's WebSocket (browsers.h)
 *   /terminal?...       a terminal's WebSocket (handler_terminal.c)
 *   /screen?user=NAME   a screen's page and its WebSocket
 *   anything else       a static file (provided.h)
 *
 * Connections count towards the limit of objects/session/port.h. One without a request is closed
 * after WEB_IDLE_MS. */
#ifndef OBJECTS_WEB_PORT_WEB_H
#define OBJECTS_WEB_PORT_WEB_H

#include <stdbool.h>

/* For port_services. */
extern const struct port_service port_web;

/* Start listening; idempotent. False: a program has bound the port, or no listener is free. */
bool port_web_open(void);

#endif
