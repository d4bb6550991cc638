#include "objects/linux/terminals/line.h"

#include <asm-generic/errno.h>
#include <asm-generic/ioctls.h>
#include <asm/signal.h>
#include <string.h>

#include "objects/linux/files/pipes.h"
#include "objects/linux/terminals/limits.h"

#define TAB_COLUMNS 8
#define DELETE 127

void line_init(struct line *line, struct pipe *typed, struct pipe *screen)
{
    line->typed = typed;
    line->screen = screen;
    line->modes = (struct termios){.c_iflag = ICRNL | IXON,
                                   .c_oflag = OPOST | ONLCR,
                                   .c_cflag = B38400 | CS8 | CREAD,
                                   .c_lflag = ISIG | ICANON | ECHO | ECHOE | ECHOK | ECHOCTL |
                                              ECHOKE | IEXTEN,
                                   .c_cc = {[VINTR] = 3,
                                            [VQUIT] = 28,
                                            [VERASE] = 127,
                                            [VKILL] = 21,
                                            [VEOF] = 4,
                                            [VMIN] = 1,
                                            [VSTART] = 17,
                                            [VSTOP] = 19,
                                            [VSUSP] = 26,
                                            [VREPRINT] = 18,
                                            [VDISCARD] = 15,
                                            [VWERASE] = 23,
                                            [VLNEXT] = 22}};
}

static bool edits(const struct line *line)
{
    return (line->modes.c_lflag & ICANON) != 0;
}

bool line_is_ready(const struct line *line)
{
    const cc_t *keys = line->modes.c_cc;
    return line->count > 0 && (edits(line) || keys[VTIME] > 0 || line->ready_bytes >= keys[VMIN]);
}

/* All of these local modes are on. */
static bool has(const struct line *line, tcflag_t modes)
{
    return (line->modes.c_lflag & modes) == modes;
}

/* A control character of 0 is disabled. */
static bool is_key(const struct line *line, uint8_t key, unsigned which)
{
    return key != 0 && key == line->modes.c_cc[which];
}

/* --- Flow control ----------------------------------------------------------------------------- */

static void set_stopped(struct line *line, bool stopped)
{
    if (line->is_stopped == stopped || line->is_suspended)
        return;
    line->is_stopped = stopped;
    line_note(line, stopped ? TIOCPKT_STOP : TIOCPKT_START);
}

void line_suspend(struct line *line, bool suspends)
{
    if (line->is_suspended == suspends)
        return;
    line->is_suspended = false;
    set_stopped(line, suspends);
    line->is_suspended = suspends;
}

static bool take_flow_key(struct line *line, uint8_t key)
{
    const bool starts = is_key(line, key, VSTART), stops = !starts && is_key(line, key, VSTOP);
    if ((line->modes.c_iflag & IXON) == 0)
        return false;
    if (starts || stops || (line->modes.c_iflag & IXANY) != 0)
        set_stopped(line, stops);
    return starts || stops;
}

/* --- The screen ------------------------------------------------------------------------------- */

/* Output one character according to the termios flags. False: no room. */
static bool put(struct line *line, char letter)
{
    tcflag_t modes = line->modes.c_oflag;
    char out[TAB_COLUMNS] = {letter};
    size_t bytes = 1;
    if ((modes & OPOST) != 0 && letter == '\n' && (modes & ONLCR) != 0) {
        out[0] = '\r';
        out[1] = '\n';
        bytes = 2;
    } else if ((modes & OPOST) != 0 && letter == '\r') {
        if ((modes & ONOCR) != 0 && line->column == 0)
            return true;
        if ((modes & OCRNL) != 0)
            out[0] = '\n';
    } else if ((modes & OPOST) != 0 && letter == '\t' && (modes & TABDLY) == XTABS) {
        bytes = TAB_COLUMNS - line->column % TAB_COLUMNS;
        memset(out, ' ', bytes);
    }
    if (pipe_room(line->screen) < bytes)
        return false;
    (void)pipe_put(line->screen, out, bytes);
    if (letter == '\n' || letter == '\r')
        line->column = 0;
    else
        line->column += (unsigned)bytes;
    return true;
}

/* If another core changes `text` meanwhile, a character at worst lacks its output processing. */
int64_t line_write(struct line *line, const char *text, size_t bytes)
{
    bool changes = (line->modes.c_oflag & OPOST) != 0;
    if (line->is_stopped && bytes > 0)
        return -EAGAIN;
    if (changes && bytes > TERMINAL_CHUNK_BYTES)
        bytes = TERMINAL_CHUNK_BYTES;
    const char tab = (line->modes.c_oflag & TABDLY) == XTABS ? '\t' : '\n'; /* if it is expanded */
    size_t plain = changes ? 0 : bytes, done = 0;
    while (plain < bytes && text[plain] != '\n' && text[plain] != '\r' && text[plain] != tab)
        plain++;
    if (plain > 0) {
        size_t room = pipe_room(line->screen);
        plain = plain < room ? plain : room;
        if (plain == 0)
            return -EAGAIN;
        line->column += (unsigned)plain;
        return pipe_put(line->screen, text, plain);
    }
    while (done < bytes && put(line, text[done]))
        done++;
    return done > 0 || bytes == 0 ? (int64_t)done : -EAGAIN;
}

static bool has_caret(const struct line *line, uint8_t key)
{
    return has(line, ECHOCTL) && (key < ' ' || key == DELETE) && key != '\n' && key != '\t';
}

/* What finds no room is lost: nobody reads the screen. */
static void echo(struct line *line, uint8_t key)
{
    if (!has(line, ECHO) && !(key == '\n' && has(line, ECHONL | ICANON)))
        return;
    bool shown = has_caret(line, key);
    if (shown)
        (void)put(line, '^');
    (void)put(line, (char)(uint8_t)(shown ? key ^ '@' : key));
}

/* --- Editing ---------------------------------------------------------------------------------- */

static bool is_rest(const struct line *line, char letter)
{
    return (line->modes.c_iflag & IUTF8) != 0 && ((uint8_t)letter & 0xc0) == 0x80;
}

/* Erase the last character, which may be multibyte. False: there is no complete one. */
static bool erase(struct line *line, bool on_screen)
{
    size_t left = line->edited_bytes;
    while (left > 0 && is_rest(line, line->edited[--left]) &&
           line->edited_bytes - left < LETTER_BYTES_MAX)
        ;
    if (line->edited_bytes == 0 || is_rest(line, line->edited[left]))
        return false;
    line->edited_bytes = left;
    if (on_screen && has(line, ECHO))
        (void)pipe_put(line->screen, "\b \b\b \b",
                       has_caret(line, (uint8_t)line->edited[left]) ? 6 : 3);
    return true;
}

static bool is_of_word(char letter)
{
    uint8_t small = (uint8_t)letter | 32;
    return (small >= 'a' && small <= 'z') || (letter >= '0' && letter <= '9') || letter == '_' ||
           (letter & 0x80) != 0;
}

static void erase_word(struct line *line)
{
    bool seen = false;
    while (line->edited_bytes > 0) {
        bool in_word = is_of_word(line->edited[line->edited_bytes - 1]);
        if ((seen && !in_word) || !erase(line, true))
            return;
        seen = seen || in_word;
    }
}

/* What was edited can be read. */
static void finish(struct line *line)
{
    memcpy(line->ready + line->ready_bytes, line->edited, line->edited_bytes);
    line->ready_bytes += line->edited_bytes;
    line->lengths[line->count++] = (uint16_t)line->edited_bytes;
    line->edited_bytes = 0;
}

/* *sent has a bit for each signal that was sent already: no program has run since, so another one
 * would only cost a search of all processes. */
static bool take_signal(struct line *line, uint8_t key, uint32_t *sent)
{
    const cc_t *keys = line->modes.c_cc;
    int number = key == keys[VINTR]   ? SIGINT
                 : key == keys[VQUIT] ? SIGQUIT
                 : key == keys[VSUSP] ? SIGTSTP
                                      : 0;
    if ((line->modes.c_lflag & ISIG) == 0 || number == 0 || key == 0)
        return false;
    set_stopped(line, false);
    echo(line, key);
    if (!has(line, NOFLSH))
        line->edited_bytes = line->ready_bytes = line->count = 0;
    if ((*sent >> number & 1) == 0)
        line_signal(line, number);
    *sent |= 1u << number;
    return true;
}

static void erase_line(struct line *line, uint8_t key)
{
    while (has(line, ECHOK | ECHOKE | ECHOE) && erase(line, true))
        ;
    if (line->edited_bytes == 0)
        return;
    line->edited_bytes = 0;
    echo(line, key);
    if (has(line, ECHO | ECHOK))
        echo(line, '\n');
}

/* It ends once the screen has got fewer bytes than were echoed: it is full, or ONOCR drops them.
 * So the screen's size bounds the work of many such keys. */
static void reprint(struct line *line, uint8_t key)
{
    const size_t before = pipe_bytes(line->screen);
    echo(line, key);
    echo(line, '\n');
    for (size_t i = 0; i < line->edited_bytes && before + i < pipe_bytes(line->screen); i++)
        echo(line, (uint8_t)line->edited[i]);
}

static void append(struct line *line, uint8_t key, bool ends)
{
    echo(line, key);
    if (ends || line->edited_bytes < LINE_BYTES_MAX - 1)
        line->edited[line->edited_bytes++] = (char)key;
    if (ends)
        finish(line);
}

static void edit(struct line *line, uint8_t key)
{
    if (is_key(line, key, VERASE)) {
        if (erase(line, has(line, ECHOE)) && !has(line, ECHOE))
            echo(line, key);
    } else if (is_key(line, key, VWERASE) && has(line, IEXTEN)) {
        erase_word(line);
    } else if (is_key(line, key, VKILL)) {
        erase_line(line, key);
    } else if (is_key(line, key, VLNEXT) && has(line, IEXTEN)) {
        line->quotes = true;
        if (has(line, ECHO | ECHOCTL))
            (void)pipe_put(line->screen, "^\b", 2);
    } else if (is_key(line, key, VREPRINT) && has(line, ECHO | IEXTEN)) {
        reprint(line, key);
    } else if (is_key(line, key, VEOF)) {
        finish(line);
    } else {
        append(line, key, key == '\n' || is_key(line, key, VEOL) || is_key(line, key, VEOL2));
    }
}

static void take_key(struct line *line, uint8_t key, uint32_t *sent)
{
    tcflag_t modes = line->modes.c_iflag;
    if ((modes & ISTRIP) != 0)
        key &= 127;
    if (line->quotes) {
        line->quotes = false;
        append(line, key, false);
        return;
    }
    if (take_flow_key(line, key))
        return;
    if (key == '\r' && (modes & IGNCR) != 0)
        return;
    if (key == '\r' && (modes & ICRNL) != 0)
        key = '\n';
    else if (key == '\n' && (modes & INLCR) != 0)
        key = '\r';
    if (take_signal(line, key, sent))
        return;
    if (edits(line)) {
        edit(line, key);
        return;
    }
    echo(line, key);
    line->ready[line->ready_bytes++] = (char)key;
    line->lengths[0] = (uint16_t)line->ready_bytes;
    line->count = 1;
}

void line_work(struct line *line)
{
    char key;
    uint32_t sent = 0;
    /* A line that is full still takes its end. */
    while (line->ready_bytes + (edits(line) && line->ready_bytes > 0 ? line->edited_bytes : 0) <
               LINE_BYTES_MAX - 1 &&
           line->count < LINES_MAX && pipe_take(line->typed, &key, 1) == 1)
        take_key(line, (uint8_t)key, &sent);
}

/* With line editing or without: what is there by then is read in one. */
void line_set_modes(struct line *line, const struct termios *modes)
{
    bool before = edits(line);
    line->modes = *modes;
    if ((modes->c_iflag & IXON) == 0)
        set_stopped(line, false);
    if (edits(line) != before) {
        line->quotes = false;
        if (before && line->edited_bytes > 0)
            finish(line);
        line->lengths[0] = (uint16_t)line->ready_bytes;
        line->count = line->ready_bytes > 0;
    }
    line_work(line);
}

int64_t line_read(struct line *line, void *buffer, size_t bytes)
{
    if (line->count == 0)
        return edits(line) || line->modes.c_cc[VMIN] > 0 ? -EAGAIN : 0;
    size_t got = line->lengths[0] < bytes ? line->lengths[0] : bytes;
    memcpy(buffer, line->ready, got);
    line->ready_bytes -= got;
    memmove(line->ready, line->ready + got, line->ready_bytes);
    line->lengths[0] = (uint16_t)(line->lengths[0] - got);
    if (line->lengths[0] == 0)
        memmove(line->lengths, line->lengths + 1, --line->count * sizeof *line->lengths);
    line_work(line);
    return (int64_t)got;
}

void line_interrupt(struct line *line, const char *keys, size_t bytes)
{
    for (size_t i = bytes; i > 0; i--) {
        const cc_t *own = line->modes.c_cc;
        uint8_t key = (uint8_t)keys[i - 1];
        if ((line->modes.c_lflag & ISIG) != 0 && key != 0 &&
            (key == own[VINTR] || key == own[VQUIT] || key == own[VSUSP])) {
            line_flush(line);
            (void)take_signal(line, key, &(uint32_t){0});
            return;
        }
    }
}

void line_flush(struct line *line)
{
    char lost[256];
    while (pipe_take(line->typed, lost, sizeof lost) > 0)
        ;
    line->edited_bytes = line->ready_bytes = line->count = 0;
}
