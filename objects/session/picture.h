/* Terminal snapshots, for screen.c. A picture is the byte sequence that redraws a screen on a fresh
 * terminal: lines, colours, attributes, cursor, alternate screen and input modes.
 *
 * libvterm emulates the terminal in a scratch arena. The arena is zeroed after each picture, so it
 * adds nothing to the epoch's delta. Only one picture is built at a time, and the caller must not
 * block meanwhile. Uses no clock and no other module but limits.h. */
#ifndef OBJECTS_PICTURE_H
#define OBJECTS_PICTURE_H

#include <stdbool.h>
#include <stddef.h>

/* Provide the zeroed arena, once. It limits the terminal size: a cell takes about 50 bytes. */
void picture_init(void *memory, size_t bytes);

/* Start with a fresh terminal. False: that size does not fit in the arena. */
bool picture_begin(unsigned columns, unsigned rows);

/* Feed output to the emulator. With `lines`, the last PICTURE_LINES_MAX lines that scroll off are
 * kept as scrollback. Drawing stops when the arena is full. */
void picture_feed(const char *output, size_t bytes, bool lines);

/* Return the picture, valid until picture_end. False: out of memory. *flows is set if it has only
 * plain lines, with the cursor after the last one. */
bool picture_text(const char **text, size_t *bytes, bool *flows);

/* Discard the picture and zero the arena. */
void picture_end(void);

#endif
