#include "drivers/display.h"

#include <stdbool.h>

#include "drivers/limits.h"
#include "drivers/platform.h"

enum {
    TEXT_COLOURS = 0x0700, /* light grey on black */
    GLYPH_FIRST = ' ',
    GLYPH_LAST = '~',
    CELL_WIDTH = 8, /* a byte for each row in the font, its highest bit at the left */
    CELL_HEIGHT = 16,
};

static const uint8_t font[] = {
#include <font_8x16.h>
};
_Static_assert(sizeof font == (size_t)(GLYPH_LAST - GLYPH_FIRST + 1) * CELL_HEIGHT, "each letter");

static struct display_mode shown;
static volatile uint8_t *screen;
static unsigned columns, rows, next_row;
static uint16_t used[DISPLAY_ROWS_MAX]; /* columns that are not empty */

static void draw_pixels(unsigned row, unsigned column, char character)
{
    const uint8_t *glyph = &font[(size_t)(character - GLYPH_FIRST) * CELL_HEIGHT];
    for (unsigned y = 0; y < CELL_HEIGHT; y++) {
        size_t line = (size_t)(row * CELL_HEIGHT + y) * shown.row_bytes;
        volatile uint32_t *pixels = (volatile uint32_t *)(screen + line) + column * CELL_WIDTH;
        for (unsigned x = 0; x < CELL_WIDTH; x++) {
            pixels[x] = (glyph[y] << x & 0x80) != 0 ? UINT32_MAX : 0;
        }
    }
}

static void draw(unsigned row, unsigned column, char character)
{
    if (shown.kind == DISPLAY_PIXELS) {
        draw_pixels(row, column, character);
    } else {
        volatile uint16_t *cells = (volatile uint16_t *)(screen + (size_t)row * shown.row_bytes);
        cells[column] = (uint16_t)(TEXT_COLOURS | (uint8_t)character);
    }
}

/* Only cells that were or become used are touched: a screen's memory is slow. */
static void show_row(unsigned row, const char *text, size_t bytes)
{
    for (unsigned column = 0; column < bytes; column++) {
        bool known = text[column] >= GLYPH_FIRST && text[column] <= GLYPH_LAST;
        draw(row, column, (char)(known ? text[column] : '.'));
    }
    for (unsigned column = (unsigned)bytes; column < used[row]; column++) {
        draw(row, column, ' ');
    }
    used[row] = (uint16_t)bytes;
}

void display_start(const struct display_mode *mode)
{
    bool pixels = mode->kind == DISPLAY_PIXELS;
    unsigned unit = pixels ? sizeof(uint32_t) : sizeof(uint16_t);
    if (mode->kind == DISPLAY_NONE || mode->width > DISPLAY_SIDE_MAX ||
        mode->height > DISPLAY_SIDE_MAX || mode->row_bytes > DISPLAY_SIDE_MAX * unit ||
        mode->row_bytes < mode->width * unit || mode->row_bytes % unit != 0 ||
        mode->address % unit != 0) {
        return;
    }
    columns = mode->width / (pixels ? CELL_WIDTH : 1);
    rows = mode->height / (pixels ? CELL_HEIGHT : 1);
    rows = rows < DISPLAY_ROWS_MAX ? rows : DISPLAY_ROWS_MAX;
    if (columns < 2 || rows < 2) {
        return;
    }
    shown = *mode;
    screen = platform_map_device(mode->address, (size_t)mode->row_bytes * mode->height);
    for (unsigned row = 0; screen != NULL && row < rows; row++) {
        used[row] = (uint16_t)columns;
        show_row(row, "", 0);
    }
}

void display_line(const char *text, size_t bytes)
{
    if (screen == NULL) {
        return;
    }
    do {
        size_t part = bytes < columns ? bytes : columns;
        show_row(next_row, text, part);
        next_row = (next_row + 1) % rows;
        text += part;
        bytes -= part;
    } while (bytes > 0);
    show_row(next_row, "", 0);
}
