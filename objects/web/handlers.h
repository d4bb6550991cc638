/* The WebSocket handlers: terminal, screen and desktop. */
#ifndef OBJECTS_WEB_HANDLERS_H
#define OBJECTS_WEB_HANDLERS_H

#include "objects/web/socket.h"

/* Close codes that the page knows, in addition to those of websocket.h. */
enum {
    WEB_CLOSED_AGAIN = 1012,
    WEB_CLOSED_REFUSED = 1013,
    WEB_CLOSED_STRANGER = 4401,
    WEB_CLOSED_NO_SCREEN = 4404
};

#define WEB_STRANGER_ADVICE "ask for a new link: eidolon desktop DIR"

extern const struct socket_handler handler_terminal, handler_browser;
extern const struct socket_handler handler_screen; /* objects/world/screen provides it */

#endif
