/* A viewer: somebody at a session. Keys in, bytes out, and a size.
 *
 * This is what a way into the world implements (struct viewer_way) and calls. Plain TCP does:
 * port_viewer.c, 150 lines. Nothing here knows what carries the bytes.
 *
 * Back-pressure. Keys stay with the way in until the session takes them; how many it lets a client
 * send ahead is its own bound. Output stays with the session until the way in takes it. A viewer
 * that falls behind by more than the session keeps holds up whoever prints, for VIEWER_LAG_MS in
 * all until it has caught up; then it is ended. Time in which nothing left the world, as its gate
 * was shut, is not counted, and a resume begins the count anew. A language may instead leave it
 * behind (viewers.h): it is shown the screen anew when it takes output again. */
#ifndef OBJECTS_VIEWER_H
#define OBJECTS_VIEWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct session;
struct viewer;

#define KEY_INTERRUPT 0x03 /* Ctrl-C: interrupts what runs in the session */

struct viewer_way {
    /* Copy keys that were typed and not taken yet, from the `from`th on; returns how many of
     * `bytes` there are. */
    size_t (*typed)(const struct viewer *viewer, size_t from, char *keys, size_t bytes);
    /* The session has taken the first `bytes` of them: the client may type so much more. */
    void (*take)(struct viewer *viewer, size_t bytes);
    /* Take output; returns how much. Less than `bytes`: no more for now, and viewer_ready
     * follows. */
    size_t (*show)(struct viewer *viewer, const char *text, size_t bytes);
    /* No more output comes at the moment: send what was taken. */
    void (*send)(struct viewer *viewer);
    /* It is over: the session has ended, the viewer fell behind, or all that it typed has been
     * answered after viewer_typed_last. The viewer is detached already. Send what was taken, then
     * close. May be called from within any call below. */
    void (*end)(struct viewer *viewer);
};

/* Embedded in what the way in keeps for a client. */
struct viewer {
    const struct viewer_way *way;
    bool terminal;          /* takes keys, escape sequences and a size; else lines of text */
    unsigned columns, rows; /* of a terminal; 0: not known */

    /* The rest belongs to viewer.c and its neighbours. */
    struct session *session; /* NULL: detached */
    struct viewer *next;
    uint64_t shown;    /* up to this position of the session's output */
    bool paints;       /* the picture of what was said before is not shown whole yet */
    bool left_behind;  /* nobody waits for it, and it is shown nothing, until it is ready again */
    uint32_t revision; /* of that picture */
    size_t painted;    /* so much of it is shown */
    uint64_t lag_left_ns;
    bool typed_last;
    bool discards;  /* up to the next newline: the line is too long */
    bool returned;  /* the last key was a carriage return: a newline behind it is a part of it */
    bool line_runs; /* a line that it typed is being run */
    uint8_t escape; /* of the filter for lines of text */
    unsigned skip_count;
    struct {
        uint64_t from, to;
    } skips[VIEWER_SKIPS_MAX];
};

/* Begin: `way`, `terminal` and the size are set. The viewer is shown the last of what the session
 * said, then what it says. */
void viewer_attach(struct viewer *viewer, struct session *session);

/* Keys have come. */
void viewer_typed(struct viewer *viewer);
/* None will come any more; the client still listens. */
void viewer_typed_last(struct viewer *viewer);
/* Output is taken again. */
void viewer_ready(struct viewer *viewer);
/* The client's window has another size. */
void viewer_resize(struct viewer *viewer, unsigned columns, unsigned rows);

/* The client has gone. No effect when it is detached already. */
void viewer_detach(struct viewer *viewer);

#endif
