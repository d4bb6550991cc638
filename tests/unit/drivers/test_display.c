/* Text on the screen (drivers/display.c): in its place, and nowhere else. */
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/display.c"

#include "tests/unit/support/test.h"

enum { TEXT_COLUMNS = 20, TEXT_ROWS = 3, PICTURE_WIDTH = 40, PICTURE_HEIGHT = 50 };

static uint16_t cells[TEXT_ROWS][TEXT_COLUMNS];
static uint32_t picture[PICTURE_HEIGHT + 1][PICTURE_WIDTH]; /* and a row that is not the screen's */
static void *memory;

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    (void)physical;
    (void)bytes;
    return memory;
}

static int set_up(void **state)
{
    (void)state;
    screen = NULL;
    next_row = 0;
    memset(cells, 'x', sizeof cells);
    memset(picture, 0, sizeof picture);
    return 0;
}

static void start_text(void)
{
    memory = cells;
    display_start(&(struct display_mode){.kind = DISPLAY_CHARACTERS,
                                         .address = 0xb8000,
                                         .row_bytes = sizeof cells[0],
                                         .width = TEXT_COLUMNS,
                                         .height = TEXT_ROWS});
}

static void start_picture(void)
{
    memory = picture;
    display_start(&(struct display_mode){.kind = DISPLAY_PIXELS,
                                         .row_bytes = sizeof picture[0],
                                         .width = PICTURE_WIDTH,
                                         .height = PICTURE_HEIGHT});
}

static void assert_row(unsigned row, const char *text)
{
    char found[TEXT_COLUMNS + 1] = "";
    for (unsigned column = 0; column < TEXT_COLUMNS; column++) {
        found[column] = (char)cells[row][column];
    }
    assert_memory_equal(found, text, strlen(text));
    for (size_t column = strlen(text); column < TEXT_COLUMNS; column++) {
        assert_int_equal(found[column], ' ');
    }
}

TEST(test_display_lines_go_round_behind_an_empty_one, set_up)
{
    start_text();
    assert_row(0, "");
    display_line("one", 3);
    display_line("two\n", 4);
    assert_row(0, "one");
    assert_row(1, "two.");
    display_line("three", 5);
    assert_row(0, "");
    assert_row(2, "three");
}

TEST(test_display_long_line_is_folded, set_up)
{
    start_text();
    display_line("abcdefghijklmnopqrstuvwxyz", 26);
    assert_row(0, "abcdefghijklmnopqrst");
    assert_row(1, "uvwxyz");
}

TEST(test_display_letters_are_drawn_upright_and_in_their_cell, set_up)
{
    start_picture();
    display_line(" L", 2);
    unsigned lit = 0;
    for (unsigned y = 0; y < PICTURE_HEIGHT; y++) {
        for (unsigned x = 0; x < PICTURE_WIDTH; x++) {
            bool in_cell = x >= CELL_WIDTH && x < 2 * CELL_WIDTH && y < CELL_HEIGHT;
            assert_true(picture[y][x] == 0 || in_cell);
            lit += picture[y][x] != 0;
        }
    }
    assert_true(lit > 10);
    /* An L reaches the right half of its cell only with its foot, which is below. */
    unsigned right = 0;
    for (unsigned y = 0; y < CELL_HEIGHT; y++) {
        for (unsigned x = CELL_WIDTH + CELL_WIDTH / 2; x < 2 * CELL_WIDTH; x++) {
            assert_true(picture[y][x] == 0 || y >= CELL_HEIGHT / 2);
            right += picture[y][x] != 0;
        }
    }
    assert_true(right > 0);
}

TEST(test_display_mode_that_cannot_be_shows_nothing, set_up)
{
    memory = picture;
    display_start(&(struct display_mode){.kind = DISPLAY_PIXELS,
                                         .row_bytes = PICTURE_WIDTH, /* of a quarter of the width */
                                         .width = PICTURE_WIDTH,
                                         .height = PICTURE_HEIGHT});
    display_line("text", 4);
    assert_null(screen);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
