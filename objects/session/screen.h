/* A session's screen: a ring buffer of recent output, and a snapshot of the terminal before it.
 *
 * Viewers read from the ring, which holds the last SESSION_REPLAY_BYTES verbatim. Positions count
 * bytes since the session began; [start, end) is available. Earlier output is summarised by a
 * picture (objects/session/picture.h), so a late viewer sees all of a full-screen program.
 *
 * Printing only writes to the ring. A picture is drawn when a terminal attaches, or before the ring
 * overwrites output that no picture covers, unless that is plain lines that have scrolled away.
 * Pictures share a fixed pool. If one does not fit, new viewers get the last lines instead.
 *
 * Uses no clock, no allocation, and no other module but picture.h. */
#ifndef OBJECTS_SCREEN_H
#define OBJECTS_SCREEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct screen {
    uint64_t end;
    uint64_t drawn;   /* the picture covers output up to this position */
    uint32_t picture; /* its first block; 0: an empty terminal */
    uint32_t picture_bytes;
    uint32_t revision; /* of the picture */
    uint16_t columns, rows;
    bool flows; /* the picture has only plain lines */
    char text[SESSION_REPLAY_BYTES];
};

/* Provide zeroed memory for all pictures, once. */
void screens_init(void *memory, size_t bytes);

/* Initialise a zeroed struct as an empty screen. */
void screen_begin(struct screen *screen, unsigned columns, unsigned rows);
/* Free the screen's picture. */
void screen_forget(struct screen *screen);

/* Append at most SCREEN_WRITE_BYTES_MAX of output. */
void screen_write(struct screen *screen, const char *text, size_t bytes);

void screen_resize(struct screen *screen, unsigned columns, unsigned rows);

/* --- The output ring -------------------------------------------------------------------------- */

uint64_t screen_start(const struct screen *screen);
/* Point *piece at the output at `position`, and return its contiguous length. */
size_t screen_piece(const struct screen *screen, uint64_t position, const char **piece);
/* Return the position at which the last `lines` lines start. */
uint64_t screen_replay(const struct screen *screen, unsigned lines);

/* --- The picture ------------------------------------------------------------------------------ */

/* Bring the picture up to date. False: out of memory. */
bool screen_draw(struct screen *screen);
/* Point *piece at offset `from` of the picture, and return its contiguous length; 0 at the end. */
size_t screen_picture(const struct screen *screen, size_t from, const char **piece);

#endif
