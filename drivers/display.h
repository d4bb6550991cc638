/* A text console on the machine's screen. It wraps to the top instead of scrolling, and a blank
 * line follows the newest one.
 *
 * It needs the boot loader's display mode, and does nothing without one. */
#ifndef EIDOLON_DRIVERS_DISPLAY_H
#define EIDOLON_DRIVERS_DISPLAY_H

#include <stddef.h>
#include <stdint.h>

enum display_kind {
    DISPLAY_NONE,
    DISPLAY_CHARACTERS, /* VGA text: a byte, then its colours */
    DISPLAY_PIXELS,     /* 32 bits each, in whatever order of colours */
};

struct display_mode {
    enum display_kind kind;
    uint64_t address; /* physical */
    uint32_t row_bytes;
    uint32_t width, height; /* in characters or in pixels */
};

/* Clear the screen. An invalid mode counts as DISPLAY_NONE. After memory_init. */
void display_start(const struct display_mode *mode);

/* Show `bytes` bytes of printable ASCII as a line of its own, folded where it is too long.
 * Callable from a trap. */
void display_line(const char *text, size_t bytes);

#endif
