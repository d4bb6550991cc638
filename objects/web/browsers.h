/* Browsers at the desktop: text messages to and from the program that serves them all.
 *
 * The program is the module `desktop`, in a session of that name, which begins when the first browser
 * comes. It takes one event after the other; what browsers send meanwhile waits in their connections.
 * WEB_BROWSERS_MAX of them, numbered from 1. */
#ifndef OBJECTS_WEB_BROWSERS_H
#define OBJECTS_WEB_BROWSERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum browser_event_kind {
    BROWSER_CAME,
    BROWSER_GONE,
    BROWSER_MESSAGE,
    BROWSER_READY, /* it takes messages again */
    BROWSERS_POKED /* by browsers_poke, or there are news */
};

struct browser_event {
    enum browser_event_kind kind;
    unsigned number;
    const char *text; /* of a message, until the next call of browsers_next */
    size_t bytes;
};

/* The next event. False: there is none; the thread may park for browsers_event().
 *
 * What pages show changes when programs run. So once there are news since the last BROWSERS_POKED
 * (provided.h), the next one comes `pause_ns` after this call (ABI_NEVER: nobody looks at
 * anything). A world at rest has no such event, and no deadline. */
bool browsers_next(uint64_t pause_ns, struct browser_event *event);
const void *browsers_event(void);

/* Send a message, whole. False: it has gone, or takes nothing now; then BROWSER_READY follows. */
bool browsers_send(unsigned number, const char *text, size_t bytes);

/* Wake the program. */
void browsers_poke(void);

/* Look whether there are news. For the scheduler's poll; returns when it needs to look again. */
uint64_t browsers_poll(uint64_t now_ns);

#endif
