/* Port WEB_PORT of the world: the desktop in a browser.
 *
 *   /?link=KEY     exchanges a link for a cookie (access.h) and leads to /
 *   /ws            the desktop's WebSocket (browsers.h)
 *   /terminal?...  a terminal's (way_terminal.c)
 *   /screen?user=NAME   a screen's page and its WebSocket; it takes `link`, too
 *   anything else  a file of the page (provided.h)
 *
 * Connections are the world's port's (objects/session/port.h) and bounded with them; one without a
 * request gives way after WEB_IDLE_MS. */
#ifndef OBJECTS_WEB_PORT_WEB_H
#define OBJECTS_WEB_PORT_WEB_H

#include <stdbool.h>

/* For port_services. */
extern const struct port_service port_web;

/* Open the port, unless it is open. False: a program has it, or there is no room for one more. */
bool port_web_open(void);

#endif
