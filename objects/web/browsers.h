/* Passes text messages between browsers and the desktop's server program.
 *
 * The program is the Python module `desktop`. It starts in a session of that name when the first
 * browser connects. It handles one event at a time; other messages wait in their connections.
 * Browsers are numbered from 1 to WEB_BROWSERS_MAX. */
#ifndef OBJECTS_WEB_BROWSERS_H
#define OBJECTS_WEB_BROWSERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum browser_event_kind {
    BROWSER_CAME,
    BROWSER_GONE,
    BROWSER_MESSAGE,
    BROWSER_READY, /* it accepts messages again */
    BROWSERS_POKED /* browsers_poke was called, or browsers_news changed */
};

struct browser_event {
    enum browser_event_kind kind;
    unsigned number;
    const char *text; /* the message; valid until the next browsers_next */
    size_t bytes;
};

/* Get the next event. False: there is none; the thread may park on browsers_event().
 *
 * Running programs change what pages show. If browsers_news (provided.h) has changed since the last
 * BROWSERS_POKED, the next one comes `pause_ns` after this call (ABI_NEVER: nothing is watched). An
 * idle world has no such event and no timer. */
bool browsers_next(uint64_t pause_ns, struct browser_event *event);
const void *browsers_event(void);

/* Send a whole message. False: the browser has gone, or is busy and BROWSER_READY follows. */
bool browsers_send(unsigned number, const char *text, size_t bytes);

/* Wake the program. */
void browsers_poke(void);

/* Check browsers_news, from the scheduler's poll. Returns the time of the next check. */
uint64_t browsers_poll(uint64_t now_ns);

#endif
