/* A viewer: a client attached to a session, with input, output and a window size.
 *
 * A transport (TCP, SSH, WebSocket) implements struct viewer_handler and calls the functions below.
 * port_viewer.c is the example.
 *
 * Back-pressure: the transport buffers input, up to its own limit, until the session consumes it.
 * The session buffers output until the transport accepts it. A viewer that lags by more than that
 * buffer blocks writers; after a total of VIEWER_LAG_MS without catching up, it is disconnected.
 * Time with the gate shut does not count, and a resume of the world resets the total. A language
 * may instead skip a slow viewer (viewers.h), whose screen is redrawn when it is ready again. */
#ifndef OBJECTS_VIEWER_H
#define OBJECTS_VIEWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct session;
struct viewer;

#define KEY_INTERRUPT 0x03 /* Ctrl-C: interrupts what runs in the session */

struct viewer_handler {
    /* Copy up to `bytes` of unread input from offset `from`, and return the count. */
    size_t (*typed)(const struct viewer *viewer, size_t from, char *keys, size_t bytes);
    /* Consume `bytes` of input, so that the client can send more. */
    void (*take)(struct viewer *viewer, size_t bytes);
    /* Queue output and return the count. After a short write, call viewer_ready to get more. */
    size_t (*show)(struct viewer *viewer, const char *text, size_t bytes);
    /* Flush the queued output. */
    void (*send)(struct viewer *viewer);
    /* Flush and close: the session has ended, the viewer lagged, or all its input was answered
     * after viewer_typed_last. It is already detached. May be called from any function below. */
    void (*end)(struct viewer *viewer);
};

/* Embedded in the transport's per-client state. */
struct viewer {
    const struct viewer_handler *handler;
    bool terminal;          /* uses keys, escape sequences and a size; false: line mode */
    unsigned columns, rows; /* of a terminal; 0: not known */

    /* The rest is private to this directory. */
    struct session *session; /* NULL: detached */
    struct viewer *next;
    uint64_t shown;    /* position in the session's output sent so far */
    bool paints;       /* the picture (screen.h) is still being sent */
    bool left_behind;  /* too slow: skipped until viewer_ready */
    uint32_t revision; /* of that picture */
    size_t painted;    /* bytes of it sent */
    uint64_t lag_left_ns;
    bool typed_last;
    bool discards;  /* dropping an overlong line, up to the next newline */
    bool returned;  /* the last key was CR: drop a following LF */
    bool line_runs; /* a line that it typed is being run */
    uint8_t escape; /* state of the escape sequence filter in line mode */
    unsigned skip_count;
    struct {
        uint64_t from, to;
    } skips[VIEWER_SKIPS_MAX];
};

/* Attach a viewer whose `way`, `terminal` and size are set. It gets recent, then live output. */
void viewer_attach(struct viewer *viewer, struct session *session);

/* Report new input. */
void viewer_typed(struct viewer *viewer);
/* Report EOF on input; the client still reads. */
void viewer_typed_last(struct viewer *viewer);
/* Report that the transport accepts output again. */
void viewer_ready(struct viewer *viewer);
/* Report a new window size. */
void viewer_resize(struct viewer *viewer, unsigned columns, unsigned rows);

/* Detach a client that has gone. Idempotent. */
void viewer_detach(struct viewer *viewer);

#endif
