/* The web server's global state. It is reached through one pointer, so that a live update can add
 * the desktop to a world without space among its static variables. */
#ifndef OBJECTS_WEB_STATE_H
#define OBJECTS_WEB_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/core/limits.h"
#include "objects/web/access.h"

struct browser;
struct socket;

struct web_link {
    char key[ACCESS_KEY_BYTES];
    uint64_t until_ns; /* 0: free */
};

struct web_key {
    char key[ACCESS_KEY_BYTES];
    uint64_t used_ns; /* 0: free */
};

/* A browser's slot, with its pending events. Freed when the program gets BROWSER_GONE. */
struct web_place {
    struct browser *browser; /* NULL: disconnected */
    bool used, came, waits, ready;
};

struct web {
    bool listens;

    /* socket.c */
    struct socket *sockets;
    bool sockets_are_due;

    /* handler_browser.c */
    struct web_place places[WEB_BROWSERS_MAX];
    unsigned last_place; /* round-robin cursor */
    bool poked, program_runs;
    struct browser *given;            /* whose message the program is handling */
    uint64_t waits_from_ns, pause_ns; /* start and minimum length of the program's wait */
    uint32_t news_seen;

    /* access.c; a full table evicts its oldest entry */
    struct web_link links[WEB_LINKS_MAX];
    struct web_key keys[WEB_KNOWN_MAX];
    char unused[16]; /* not zero in every world */

    uint64_t reserved[16];
};

/* Set by the world's program; initially zeroed, never freed. NULL: the world has no desktop, and
 * nothing in objects/web may be called. */
extern struct web *web;

#endif
