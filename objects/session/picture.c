#include "objects/session/picture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <vterm.h>

#include "objects/core/limits.h"

#define TEXT_SHARE 6    /* of the memory, for the text */
#define COLUMNS_LEAST 4 /* libvterm puts wide characters into any line */
#define ROWS_LEAST 2
#define ANSWER_BYTES 64

struct text {
    char *at;
    size_t bytes, room;
    bool full; /* something did not fit, and nothing more is taken */
};

static struct {
    uint8_t *memory;
    size_t bytes, used;
    jmp_buf left; /* libvterm takes no refusal: it is left, with all that it has */
    bool failed;
    VTerm *terminal;
    VTermScreen *screen;
    int columns, rows;
    char answer[ANSWER_BYTES];
    size_t answer_bytes;
    struct text lines; /* that left the terminal at the top */
    unsigned line_count;
    struct text out;
    char modes[128];
} own;

/* --- Memory ----------------------------------------------------------------------------------- */

_Noreturn void picture_fail(void); /* libvterm.h */

_Noreturn void picture_fail(void)
{
    longjmp(own.left, 1);
}

static void *allocate(size_t bytes, void *unused)
{
    (void)unused;
    /* libvterm may write one character behind a full buffer of text. */
    size_t whole = (bytes + sizeof(uint32_t) + 15) & ~(size_t)15;
    if (whole > own.bytes - own.used)
        picture_fail();
    own.used += whole;
    return own.memory + own.used - whole;
}

static void release(void *memory, void *unused)
{
    (void)memory;
    (void)unused;
}

static const VTermAllocatorFunctions allocator = {.malloc = allocate, .free = release};

void picture_init(void *memory, size_t bytes)
{
    own.memory = memory;
    own.bytes = bytes;
}

/* --- Text ------------------------------------------------------------------------------------- */

static void put(struct text *text, const char *bytes, size_t count)
{
    text->full = text->full || count > text->room - text->bytes;
    if (text->full)
        return;
    memcpy(text->at + text->bytes, bytes, count);
    text->bytes += count;
}

static __attribute__((format(printf, 2, 3))) void say(struct text *text, const char *format, ...)
{
    char bytes[48];
    va_list arguments;
    va_start(arguments, format);
    int count = vsnprintf(bytes, sizeof bytes, format, arguments);
    va_end(arguments);
    put(text, bytes, (size_t)count);
}

static void put_character(struct text *text, uint32_t c)
{
    char bytes[4] = {(char)c};
    size_t count = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    for (size_t i = count - 1; i > 0; i--, c >>= 6)
        bytes[i] = (char)(0x80 | (c & 0x3f));
    if (count > 1)
        bytes[0] = (char)((0xf00 >> count & 0xf0) | c);
    put(text, bytes, count);
}

/* --- Colours and attributes ------------------------------------------------------------------- */

static void put_colour(struct text *text, const VTermColor *colour, int base)
{
    if (VTERM_COLOR_IS_RGB(colour))
        say(text, ";%d;2;%d;%d;%d", base + 8, colour->rgb.red, colour->rgb.green, colour->rgb.blue);
    else if (colour->indexed.idx < 8)
        say(text, ";%d", base + colour->indexed.idx);
    else
        say(text, ";%d;5;%d", base + 8, colour->indexed.idx);
}

static void put_pen(struct text *text, const VTermScreenCell *pen)
{
    static const char *const underlines[] = {"", ";4", ";21", ";4:3"};
    say(text, "\x1b[0%s%s%s", pen->attrs.bold ? ";1" : "", pen->attrs.italic ? ";3" : "",
        underlines[pen->attrs.underline]);
    say(text, "%s%s%s%s", pen->attrs.blink ? ";5" : "", pen->attrs.reverse ? ";7" : "",
        pen->attrs.conceal ? ";8" : "", pen->attrs.strike ? ";9" : "");
    if (!VTERM_COLOR_IS_DEFAULT_FG(&pen->fg))
        put_colour(text, &pen->fg, 30);
    if (!VTERM_COLOR_IS_DEFAULT_BG(&pen->bg))
        put_colour(text, &pen->bg, 40);
    put(text, "m", 1);
}

static bool same_colour(const VTermColor *a, const VTermColor *b)
{
    if (a->type != b->type)
        return false;
    return VTERM_COLOR_IS_INDEXED(a) ? a->indexed.idx == b->indexed.idx
                                     : a->rgb.red == b->rgb.red && a->rgb.green == b->rgb.green &&
                                           a->rgb.blue == b->rgb.blue;
}

static bool same_pen(const VTermScreenCell *a, const VTermScreenCell *b)
{
    return a->attrs.bold == b->attrs.bold && a->attrs.underline == b->attrs.underline &&
           a->attrs.italic == b->attrs.italic && a->attrs.blink == b->attrs.blink &&
           a->attrs.reverse == b->attrs.reverse && a->attrs.conceal == b->attrs.conceal &&
           a->attrs.strike == b->attrs.strike && same_colour(&a->fg, &b->fg) &&
           same_colour(&a->bg, &b->bg);
}

/* --- Lines ------------------------------------------------------------------------------------ */

struct row {
    const VTermScreenCell *cells; /* NULL: of the screen */
    int number, columns;
};

int vterm_unicode_width(uint32_t character); /* of libvterm, for its own files */

static bool is_wide(const VTermScreenCell *cell)
{
    uint32_t c = cell->chars[0];
    return c != 0 && c != UINT32_MAX && vterm_unicode_width(c) == 2;
}

static void get_cell(const struct row *row, int column, VTermScreenCell *cell)
{
    if (row->cells != NULL)
        *cell = row->cells[column];
    else
        (void)vterm_screen_get_cell(own.screen, (VTermPos){.row = row->number, .col = column},
                                    cell);
    if (column + 1 == row->columns && is_wide(cell))
        cell->chars[0] = 0; /* its other half was moved out of the line */
}

static bool is_blank(const VTermScreenCell *cell)
{
    return cell->chars[0] == 0 && !cell->attrs.reverse && VTERM_COLOR_IS_DEFAULT_BG(&cell->bg);
}

/* Up to the last cell that is to be seen. */
static int used_columns(const struct row *row)
{
    VTermScreenCell cell;
    int columns = row->columns;
    while (columns > 0 && (get_cell(row, columns - 1, &cell), is_blank(&cell)))
        columns--;
    return columns;
}

static void put_cell(struct text *text, const VTermScreenCell *cell)
{
    if (cell->chars[0] == 0 || cell->chars[0] == UINT32_MAX)
        put(text, " ", 1);
    for (int i = 0; i < VTERM_MAX_CHARS_PER_CELL && cell->chars[i] != 0; i++) {
        if (cell->chars[i] != UINT32_MAX)
            put_character(text, cell->chars[i]);
    }
}

/* Begins and ends without colours and attributes. */
static void put_row(struct text *text, const struct row *row)
{
    VTermScreenCell cell, plain = {.width = 1}, pen;
    plain.fg.type = VTERM_COLOR_DEFAULT_FG;
    plain.bg.type = VTERM_COLOR_DEFAULT_BG;
    pen = plain;
    int used = used_columns(row);
    for (int column = 0; column < used; column++) {
        get_cell(row, column, &cell);
        /* Colours that are the terminal's own have many values. */
        cell.fg = VTERM_COLOR_IS_DEFAULT_FG(&cell.fg) ? plain.fg : cell.fg;
        cell.bg = VTERM_COLOR_IS_DEFAULT_BG(&cell.bg) ? plain.bg : cell.bg;
        if (!same_pen(&cell, &pen))
            put_pen(text, &cell);
        pen = cell;
        bool wide = is_wide(&cell);
        put_cell(text, &cell);
        if (wide && cell.width == 2)
            column++;
        else if (wide) /* something stands on its other half, or nothing */
            say(text, "\x1b[%dG%s", column + 2, column + 1 == used ? "\x1b[m\x1b[K" : "");
    }
    if (!same_pen(&pen, &plain))
        put(text, "\x1b[m", 3);
}

/* A line has left the terminal at the top. Of those kept the oldest gives way; for one that does
 * not fit beside them, all do. */
static int keep_line(int columns, const VTermScreenCell *cells, void *unused)
{
    (void)unused;
    struct text *lines = &own.lines;
    put_row(lines, &(struct row){.cells = cells, .columns = columns});
    put(lines, "\r\n", 2);
    own.line_count++;
    if (lines->full) {
        lines->bytes = own.line_count = 0;
        lines->full = false;
    } else if (own.line_count > PICTURE_LINES_MAX) {
        const char *end = memchr(lines->at, '\n', lines->bytes);
        size_t gone = (size_t)(end - lines->at) + 1;
        memmove(lines->at, lines->at + gone, lines->bytes - gone);
        lines->bytes -= gone;
        own.line_count--;
    }
    return 1;
}

/* --- The terminal ----------------------------------------------------------------------------- */

/* Programs' questions are for the terminals that watch; ours are answered here. */
static void take_answer(const char *bytes, size_t count, void *unused)
{
    (void)unused;
    if (count > sizeof own.answer - 1 - own.answer_bytes)
        count = sizeof own.answer - 1 - own.answer_bytes;
    memcpy(own.answer + own.answer_bytes, bytes, count);
    own.answer_bytes += count;
}

bool picture_begin(unsigned columns, unsigned rows)
{
    own.columns = columns < COLUMNS_LEAST ? COLUMNS_LEAST : (int)columns;
    own.rows = rows < ROWS_LEAST ? ROWS_LEAST : (int)rows;
    own.failed = columns > PICTURE_SIDE_MAX || rows > PICTURE_SIDE_MAX || setjmp(own.left) != 0;
    if (own.failed) {
        picture_end();
        return false;
    }
    size_t text_bytes = own.bytes / TEXT_SHARE;
    own.lines = (struct text){.room = text_bytes / 3};
    own.lines.at = allocate(own.lines.room, NULL);
    own.out = (struct text){.room = text_bytes};
    own.out.at = allocate(own.out.room, NULL);
    own.terminal = vterm_build(&(struct VTermBuilder){
        .rows = own.rows, .cols = own.columns, .allocator = &allocator, .outbuffer_len = 256});
    vterm_set_utf8(own.terminal, 1);
    vterm_output_set_callback(own.terminal, take_answer, NULL);
    own.screen = vterm_obtain_screen(own.terminal);
    vterm_screen_reset(own.screen, 1);
    vterm_screen_enable_altscreen(own.screen, 1); /* filled with the colours that the reset set */
    vterm_screen_set_damage_merge(own.screen, VTERM_DAMAGE_SCROLL);
    (void)vterm_input_write(own.terminal,
                            "\x1b"
                            "7",
                            2); /* a cursor saved by nobody would come back hidden */
    return true;
}

void picture_feed(const char *output, size_t bytes, bool lines)
{
    static const VTermScreenCallbacks keep = {.sb_pushline = keep_line}, none = {0};
    if (own.failed || setjmp(own.left) != 0) {
        own.failed = true;
        return;
    }
    vterm_screen_set_callbacks(own.screen, lines ? &keep : &none, NULL);
    (void)vterm_input_write(own.terminal, output, bytes);
}

void picture_end(void)
{
    memset(own.memory, 0, own.used);
    struct text none = {0};
    own.used = own.answer_bytes = 0;
    own.line_count = 0;
    own.lines = own.out = none;
    own.terminal = NULL;
    own.screen = NULL;
    memset(own.left, 0, sizeof own.left); /* addresses of code must not stay in state */
}

/* --- The picture ------------------------------------------------------------------------------ */

static const char *ask(const char *question)
{
    own.answer_bytes = 0;
    (void)vterm_input_write(own.terminal, question, strlen(question));
    own.answer[own.answer_bytes] = 0;
    return own.answer;
}

static bool mode_is_set(int mode)
{
    char question[16];
    (void)snprintf(question, sizeof question, "\x1b[?%d$p", mode);
    const char *value = strchr(ask(question), ';');
    return value != NULL && value[1] == '1';
}

/* The terminal's setting in the words that set it: `ESC [` and what DECRQSS answers. */
static void put_setting(struct text *text, const char *name)
{
    char question[16];
    (void)snprintf(question, sizeof question, "\x1bP$q%s\x1b\\", name);
    const char *value = strstr(ask(question), "1$r");
    if (value != NULL)
        say(text, "\x1b[%.*s", (int)strcspn(value + 3, "\x1b"), value + 3);
}

static int used_rows(void)
{
    int rows = own.rows;
    while (rows > 0 && used_columns(&(struct row){.number = rows - 1, .columns = own.columns}) == 0)
        rows--;
    return rows;
}

/* Not where the next row begins with a coloured ground: the terminal would fill a new line with
 * it. */
static bool goes_on_in_next_row(int number)
{
    const VTermLineInfo *next =
        vterm_state_get_lineinfo(vterm_obtain_state(own.terminal), number + 1);
    struct row row = {.number = number, .columns = own.columns};
    struct row below = {.number = number + 1, .columns = own.columns};
    VTermScreenCell first;
    get_cell(&below, 0, &first);
    return next->continuation && used_columns(&row) == own.columns && used_columns(&below) > 0 &&
           VTERM_COLOR_IS_DEFAULT_BG(&first.bg);
}

/* The rows as lines that flow into a terminal of any size; the cursor is left in the last one. */
static void put_flow(struct text *text, int rows)
{
    for (int number = 0; number < rows; number++) {
        put_row(text, &(struct row){.number = number, .columns = own.columns});
        if (number + 1 < rows && !goes_on_in_next_row(number))
            put(text, "\r\n", 2);
    }
}

/* Each row in its place, on a screen that is clear. */
static void put_page(struct text *text)
{
    put(text, "\x1b[?7l", 5); /* a terminal that is narrower cuts them */
    int rows = used_rows();
    for (int number = 0; number < rows; number++) {
        say(text, "\x1b[%dH", number + 1);
        put_row(text, &(struct row){.number = number, .columns = own.columns});
    }
    put(text, "\x1b[?7h", 5);
}

/* Is a wrap pending, with the cursor past the last column? Only a write reveals that, so this
 * modifies the screen. */
static bool cursor_is_behind(VTermPos cursor)
{
    VTermPos after;
    if (cursor.col < own.columns - 1)
        return false;
    (void)vterm_input_write(own.terminal, "x", 1);
    vterm_state_get_cursorpos(vterm_obtain_state(own.terminal), &after);
    return after.row != cursor.row || after.col != cursor.col;
}

/* The cursor in its line, and the pen. The screen has been put: it changes here. */
static void put_cursor(struct text *text, VTermPos cursor)
{
    VTermScreenCell cell;
    struct row row = {.number = cursor.row, .columns = own.columns};
    int column = cursor.col;
    get_cell(&row, column, &cell);
    if (cell.chars[0] == UINT32_MAX && column > 0)
        get_cell(&row, --column, &cell);
    bool behind = cursor_is_behind(cursor);
    if (!behind)
        column = cursor.col;
    put(text, "\r", 1);
    if (column > 0)
        say(text, "\x1b[%dC", column);
    if (behind) {
        put_pen(text, &cell);
        put_cell(text, &cell);
        put(text, "\x1b[m", 3);
    }
    put_setting(text, "m");
}

/* The scrolling region of a shown screen; true: it has one, or positions count from one. */
static bool has_region(int *top, int *bottom)
{
    const char *answer = strstr(ask("\x1bP$qr\x1b\\"), "1$r");
    *top = 1;
    *bottom = own.rows;
    if (answer != NULL) {
        char *end;
        *top = (int)strtol(answer + 3, &end, 10);
        *bottom = (int)strtol(end + 1, NULL, 10);
    }
    return *top != 1 || *bottom != own.rows || mode_is_set(6);
}

/* A screen on which rows have their places, and its cursor's row. */
static void put_placed(struct text *text, VTermPos cursor)
{
    int top, bottom, first = 1;
    put_page(text);
    if (has_region(&top, &bottom)) {
        if (bottom == own.rows)
            say(text, "\x1b[%dr", top); /* also of one row */
        else
            say(text, "\x1b[%d;%dr", top, bottom);
        if (mode_is_set(6)) {
            put(text, "\x1b[?6h", 5);
            first = top;
        }
    }
    say(text, "\x1b[%dH", cursor.row + 2 - first);
    put_cursor(text, cursor);
}

/* Does the cursor stand where text would leave it that was written in its row, with a plain pen?
 * In the last column it may be behind that instead. */
static bool cursor_follows(VTermPos cursor)
{
    struct row row = {.number = cursor.row, .columns = own.columns};
    const char *pen = strstr(ask("\x1bP$qm\x1b\\"), "1$r");
    return cursor.col < own.columns - 1 && cursor.col == used_columns(&row) && pen != NULL &&
           strspn(pen + 3, "0") == strcspn(pen + 3, "m");
}

/* The ordinary screen, with the lines above it. A prompt behind its last line is shown as lines
 * that flow, below what the viewer's terminal has; anything else gets a clear screen. True: it is
 * nothing but lines. */
static bool put_ordinary(struct text *text)
{
    VTermPos cursor;
    int top, bottom;
    vterm_state_get_cursorpos(vterm_obtain_state(own.terminal), &cursor);
    put(text, own.lines.at, own.lines.bytes);
    bool flows = cursor.row >= used_rows() - 1 &&
                 (own.line_count == 0 || cursor.row == own.rows - 1) && !has_region(&top, &bottom);
    if (flows) {
        bool follows = cursor_follows(cursor);
        put_flow(text, cursor.row + 1);
        if (!follows)
            put_cursor(text, cursor);
        return follows;
    }
    for (int number = 1; number < own.rows; number++)
        put(text, "\n", 1);
    put(text, "\x1b[H\x1b[J", 6);
    put_placed(text, cursor);
    return false;
}

/* What keys mean, and how the cursor looks. */
static void put_modes(struct text *text)
{
    static const int modes[] = {1, 5, 1000, 1002, 1003, 1004, 1005, 1006, 1015, 2004};
    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        if (mode_is_set(modes[i]))
            say(text, "\x1b[?%dh", modes[i]);
    }
    if (!mode_is_set(7))
        put(text, "\x1b[?7l", 5);
    if (!mode_is_set(25))
        put(text, "\x1b[?25l", 6);
    if (strstr(ask("\x1bP$q q\x1b\\"), "1$r1 q") == NULL)
        put_setting(text, " q");
    own.answer_bytes = 0;
    vterm_keyboard_key(own.terminal, VTERM_KEY_KP_0, VTERM_MOD_NONE);
    if (own.answer_bytes > 1)
        put(text, "\x1b=", 2);
}

static void reverse(char *from, char *to)
{
    while (from < --to) {
        char byte = *from;
        *from++ = *to;
        *to = byte;
    }
}

static bool compose(const char **picture, size_t *bytes, bool *flows)
{
    static const VTermScreenCallbacks none = {0};
    struct text *text = &own.out;
    size_t shown = 0;
    vterm_screen_set_callbacks(own.screen, &none, NULL);
    struct text modes = {.at = own.modes, .room = sizeof own.modes};
    put_modes(&modes);
    (void)vterm_input_write(own.terminal, "\x1b[?5l", 5); /* read the cells without reverse video */
    /* The alternate screen is lost when the ordinary one behind it comes back: it is put first, and
     * then moved behind it. */
    if (mode_is_set(1047)) {
        VTermPos cursor;
        vterm_state_get_cursorpos(vterm_obtain_state(own.terminal), &cursor);
        put(text, "\x1b[?1049h\x1b[m\x1b[H\x1b[J", 17);
        put_placed(text, cursor);
        shown = text->bytes;
        (void)vterm_input_write(own.terminal, "\x1b[r\x1b[?6l\x1b[?7h\x1b[?1049l", 21);
    }
    *flows = put_ordinary(text) && shown == 0 && modes.bytes == 0;
    reverse(text->at, text->at + shown);
    reverse(text->at + shown, text->at + text->bytes);
    reverse(text->at, text->at + text->bytes);
    put(text, modes.at, modes.bytes);
    *picture = text->at;
    *bytes = text->bytes;
    return !text->full && !modes.full;
}

bool picture_text(const char **picture, size_t *bytes, bool *flows)
{
    return !own.failed && setjmp(own.left) == 0 && compose(picture, bytes, flows);
}
