/* All that this room keeps beside its connections. It stands behind one pointer, so that a world
 * which gets the desktop while it runs needs no room for it among its variables. */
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

struct web_cookie {
    char key[ACCESS_KEY_BYTES];
    uint64_t used_ns; /* 0: free */
};

/* What the program has to hear of a browser; free when it has heard that it has gone. */
struct web_place {
    struct browser *browser; /* NULL: gone */
    bool used, came, waits, ready;
};

struct web {
    bool listens;

    /* socket.c */
    struct socket *sockets;
    bool sockets_are_due;

    /* way_browser.c */
    struct web_place places[WEB_BROWSERS_MAX];
    unsigned last_place; /* that was looked at: each has its turn */
    bool poked, program_runs;
    struct browser *given;            /* whose message the program has in hands */
    uint64_t waits_from_ns, pause_ns; /* the program waits: since when, and how long at least */
    uint32_t news_seen;

    /* access.c; of both lists the oldest gives way */
    struct web_link links[WEB_LINKS_MAX];
    struct web_cookie cookies[WEB_COOKIES_MAX];
    char cookie_name[ACCESS_NAME_BYTES];

    uint64_t reserved[16];
};

/* Zeros at first, and there for ever; set by the world's program. NULL: the world has no desktop,
 * and nothing of this room may be called. */
extern struct web *web;

#endif
