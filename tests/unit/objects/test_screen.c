/* objects/session/screen.h: a terminal that comes late shows what one shows that saw everything. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <vterm.h>

#include "objects/session/screen.h"
#include "tests/unit/support/test.h"

enum { MEMORY_BYTES = 1200 * 1024, COLUMNS = 40, ROWS = 8 };

static _Alignas(16) char memory[MEMORY_BYTES];

struct pair {
    struct screen screen;
    VTerm *early; /* saw everything */
};

static VTerm *new_terminal(unsigned columns, unsigned rows)
{
    VTerm *terminal = vterm_new((int)rows, (int)columns);
    vterm_set_utf8(terminal, 1);
    vterm_screen_reset(vterm_obtain_screen(terminal), 1);
    vterm_screen_enable_altscreen(vterm_obtain_screen(terminal), 1);
    vterm_input_write(terminal,
                      "\x1b"
                      "7",
                      2);
    return terminal;
}

static void begin(struct pair *pair, unsigned columns, unsigned rows)
{
    memset(&pair->screen, 0, sizeof pair->screen);
    screen_begin(&pair->screen, columns, rows);
    pair->early = new_terminal(columns, rows);
}

static void end(struct pair *pair)
{
    screen_forget(&pair->screen);
    vterm_free(pair->early);
}

static void say(struct pair *pair, const char *text)
{
    vterm_input_write(pair->early, text, strlen(text));
    for (size_t left = strlen(text); left > 0;) {
        size_t part = left < 1000 ? left : 1000;
        screen_write(&pair->screen, text, part);
        text += part;
        left -= part;
    }
}

/* A terminal that comes now. */
static VTerm *late_terminal(struct pair *pair, const char *when)
{
    const char *piece;
    size_t bytes;
    VTerm *late = new_terminal(pair->screen.columns, pair->screen.rows);
    if (!screen_draw(&pair->screen))
        fail_msg("%s: no picture", when);
    for (size_t at = 0; (bytes = screen_picture(&pair->screen, at, &piece)) > 0; at += bytes)
        vterm_input_write(late, piece, bytes);
    for (uint64_t at = pair->screen.drawn; at < pair->screen.end; at += bytes) {
        bytes = screen_piece(&pair->screen, at, &piece);
        vterm_input_write(late, piece, bytes);
    }
    return late;
}

static bool same_colour(VTerm *terminal, VTermColor a, VTermColor b)
{
    vterm_state_convert_color_to_rgb(vterm_obtain_state(terminal), &a);
    vterm_state_convert_color_to_rgb(vterm_obtain_state(terminal), &b);
    return a.rgb.red == b.rgb.red && a.rgb.green == b.rgb.green && a.rgb.blue == b.rgb.blue;
}

/* The second half of a wide character that was overwritten is blank too. */
static bool is_blank(const VTermScreenCell *cell)
{
    return cell->chars[0] == 0 || cell->chars[0] == ' ' || cell->chars[0] == UINT32_MAX;
}

static bool same_cell(VTerm *terminal, const VTermScreenCell *a, const VTermScreenCell *b)
{
    bool blank_a = is_blank(a), blank_b = is_blank(b);
    if (a->chars[0] == UINT32_MAX && b->chars[0] == UINT32_MAX)
        return true;
    if (blank_a != blank_b || a->attrs.reverse != b->attrs.reverse ||
        !same_colour(terminal, a->bg, b->bg))
        return false;
    if (blank_a)
        return true;
    for (int i = 0; i < VTERM_MAX_CHARS_PER_CELL; i++) {
        if (a->chars[i] != b->chars[i])
            return false;
        if (a->chars[i] == 0)
            break;
    }
    return a->attrs.bold == b->attrs.bold && a->attrs.underline == b->attrs.underline &&
           same_colour(terminal, a->fg, b->fg);
}

static void expect_same(VTerm *early, VTerm *late, const char *when)
{
    int rows, columns;
    VTermPos a, b;
    vterm_get_size(early, &rows, &columns);
    for (int row = 0; row < rows; row++) {
        for (int column = 0; column < columns; column++) {
            VTermScreenCell left, right;
            VTermPos at = {.row = row, .col = column};
            vterm_screen_get_cell(vterm_obtain_screen(early), at, &left);
            vterm_screen_get_cell(vterm_obtain_screen(late), at, &right);
            bool cut = column + 1 == columns && left.chars[0] > 0x1100; /* half of it is outside */
            if (!cut && !same_cell(early, &left, &right))
                fail_msg("%s: row %d column %d: U+%04x, late U+%04x", when, row, column,
                         left.chars[0], right.chars[0]);
        }
    }
    vterm_state_get_cursorpos(vterm_obtain_state(early), &a);
    vterm_state_get_cursorpos(vterm_obtain_state(late), &b);
    if (a.row != b.row || a.col != b.col)
        fail_msg("%s: cursor at %d,%d, late at %d,%d", when, a.row, a.col, b.row, b.col);
}

/* Now, and after both have seen `more`. */
static void expect_late_is_same(struct pair *pair, const char *more, const char *when)
{
    VTerm *late = late_terminal(pair, when);
    expect_same(pair->early, late, when);
    if (more != NULL) {
        say(pair, more);
        vterm_input_write(late, more, strlen(more));
        expect_same(pair->early, late, when);
    }
    vterm_free(late);
}

TEST(test_screen_of_lines_is_shown_as_they_were_said)
{
    static struct pair pair;
    const char *piece;
    begin(&pair, COLUMNS, ROWS);
    say(&pair, ">>> 6*7\r\n42\r\n>>> ");
    assert_true(screen_draw(&pair.screen));
    assert_int_equal(screen_picture(&pair.screen, 0, &piece), 17);
    assert_memory_equal(piece, ">>> 6*7\r\n42\r\n>>> ", 17);
    end(&pair);
}

TEST(test_screen_keeps_lines_above_it)
{
    static struct pair pair;
    const char *piece;
    char line[32];
    begin(&pair, COLUMNS, ROWS);
    for (int i = 0; i < 3000; i++) {
        (void)snprintf(line, sizeof line, "line %d\r\n", i);
        say(&pair, line);
    }
    expect_late_is_same(&pair, "more\r\n", "lines");
    size_t bytes = screen_picture(&pair.screen, 0, &piece);
    assert_true(bytes > 20 &&
                memcmp(piece, "line 2933\r\n", 11) == 0); /* 60, and 7 on the screen */
    end(&pair);
}

TEST(test_screen_full_of_colours_outlives_its_output)
{
    static struct pair pair;
    begin(&pair, COLUMNS, ROWS);
    say(&pair, ">>> edit()\r\n\x1b[?1049h\x1b[2J\x1b[H\x1b[1;44mtitle\x1b[K\x1b[0m"
               "\x1b[3;10H\x1b[38;2;1;2;3mm\xc3\xa4\xe6\xbc\xa2\xe5\xad\x97 e\xcc\x81\x1b[0m");
    for (int i = 0; i < 5000; i++) {
        char clock[32];
        (void)snprintf(clock, sizeof clock, "\x1b[5;5H%d", i);
        say(&pair, clock);
    }
    expect_late_is_same(&pair, "x", "alternate");
    expect_late_is_same(&pair, "\x1b[?1049l", "back");
    end(&pair);
}

TEST(test_screen_cursor_behind_the_last_column_stays_there)
{
    static struct pair pair;
    begin(&pair, 10, 4);
    say(&pair, "0123456789");
    expect_late_is_same(&pair, "x", "behind");
    say(&pair, "\x1b[2J\x1b[4;10Hy");
    expect_late_is_same(&pair, "z", "behind the last row");
    say(&pair, "\x1b[H01234567\xf0\x9f\x98\x80");
    expect_late_is_same(&pair, "x", "behind a wide character");
    say(&pair, "\x1b[2J\x1b[H\x1b[44m0123456789\x1b[m\x1b[31m");
    expect_late_is_same(&pair, "x", "behind, in another colour");
    say(&pair, "\x1b[m\x1b[2J\x1b[H0123456789\x1b[K");
    expect_late_is_same(&pair, "x", "behind what is gone");
    say(&pair, "\x1b[2J\x1b[H01234567\xf0\x9f\x98\x80\x1b[K");
    expect_late_is_same(&pair, "x", "behind a wide character that is gone");
    say(&pair, "\x1b[2J\x1b[H\xf0\x9f\x98\x80\b\x1b[K");
    expect_late_is_same(&pair, "x", "amid a wide character");
    end(&pair);
}

/* Kept output and pictures lie in pieces, which may end amid a character. */
TEST(test_screen_character_that_lies_in_two_pieces_is_whole)
{
    static struct pair pair;
    for (int shift = 0; shift < 4; shift++) {
        begin(&pair, COLUMNS, ROWS);
        for (int i = 0; i < 500; i++) {
            say(&pair, &"xxxx"[shift]);
            say(&pair, "\xf0\x9f\x98\x80\xf0\x9f\x98\x80\xf0\x9f\x98\x80\r\n");
        }
        expect_late_is_same(&pair, "more", "first picture");
        expect_late_is_same(&pair, "more", "picture of a picture");
        end(&pair);
    }
}

TEST(test_screen_without_room_for_a_picture_says_so)
{
    static struct pair pair;
    begin(&pair, 900, 900);
    say(&pair, "text");
    assert_false(screen_draw(&pair.screen));
    screen_resize(&pair.screen, COLUMNS, ROWS);
    assert_true(screen_draw(&pair.screen));
    end(&pair);
}

static const char *const fragments[] = {
    "text",
    "words and words ",
    "\r\n",
    "\r\n",
    "\n",
    "\r",
    "\b",
    "\t",
    "\xc3\xa4",
    "\xe6\xbc\xa2",
    "\xf0\x9f\x98\x80",
    "\x1b[H",
    "\x1b[3;5H",
    "\x1b[20;70H",
    "\x1b[A",
    "\x1b[2B",
    "\x1b[3C",
    "\x1b[2D",
    "\x1b[K",
    "\x1b[1K",
    "\x1b[J",
    "\x1b[2J",
    "\x1b[31m",
    "\x1b[1m",
    "\x1b[0m",
    "\x1b[44m",
    "\x1b[7m",
    "\x1b[38;5;200m",
    "\x1b[4m",
    "\x1b[m",
    "\x1b[L",
    "\x1b[2M",
    "\x1b[P",
    "\x1b[2@",
    "\x1b[2;5r",
    "\x1b[r",
    "\x1b[S",
    "\x1b[T",
    "\x1bM",
    "\x1b[?1049h",
    "\x1b[?1049l",
    "\x1b[?25l",
    "\x1b[?25h",
    "\x1b[?7l",
    "\x1b[?7h",
    "\x1b[?6h",
    "\x1b[?6l",
    "\x1b[?1h",
    "\x1b[?2004h",
    "\x1b]0;title\a",
    "0123456789012345678901234567890123456789",
};

/* EIDOLON_TEST_SEED and EIDOLON_TEST_ROUNDS. */
static unsigned long number_of(const char *name, unsigned long otherwise)
{
    const char *text = getenv(name);
    return text == NULL ? otherwise : strtoul(text, NULL, 10);
}

/* A program leaves the alternate screen only when it is there: what cursor was saved by nobody who
 * came back to it is not kept. */
static const char *any_fragment(bool *alternate)
{
    const char *fragment;
    do {
        fragment = fragments[(size_t)random() % (sizeof fragments / sizeof fragments[0])];
    } while (!*alternate && strcmp(fragment, "\x1b[?1049l") == 0);
    if (strncmp(fragment, "\x1b[?1049", 7) == 0)
        *alternate = fragment[7] == 'h';
    return fragment;
}

TEST(test_screen_of_any_output_is_the_same_late)
{
    static struct pair pair;
    unsigned long first = number_of("EIDOLON_TEST_SEED", 1);
    unsigned long rounds = number_of("EIDOLON_TEST_ROUNDS", 300);
    for (unsigned long seed = first; seed < first + rounds; seed++) {
        char when[32];
        bool alternate = false;
        (void)snprintf(when, sizeof when, "seed %lu", seed);
        srandom((unsigned)seed);
        begin(&pair, 4 + (unsigned)random() % 60, 2 + (unsigned)random() % 20);
        for (long left = random() % (random() % 3 == 0 ? 4000 : 60); left >= 0; left--)
            say(&pair, any_fragment(&alternate));
        expect_late_is_same(&pair, any_fragment(&alternate), when);
        end(&pair);
    }
}

static int set_up(void **state)
{
    (void)state;
    screens_init(memory, sizeof memory);
    return 0;
}

int main(void)
{
    return tests_run(set_up, NULL);
}
