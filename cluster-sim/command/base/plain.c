#include "cluster-sim/command/base/plain.h"

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { CHARACTERS_MAX = 16384, UNKNOWN = 0xfffd };

/* A line as a terminal of any width has it. */
struct line {
    size_t length, cursor;
    uint32_t characters[CHARACTERS_MAX];
};

/* --- Characters --- */

/* Take one character off the text. What is none counts as one byte. */
static uint32_t take_character(const char **at, const char *end)
{
    const char *first = (*at)++;
    if ((unsigned char)*first < 0x80) {
        return (uint32_t)*first;
    }
    const gunichar character = g_utf8_get_char_validated(first, end - first);
    if (!g_unichar_validate(character)) {
        return UNKNOWN;
    }
    *at = g_utf8_next_char(first);
    return character;
}

/* Controls of terminals, and those that turn the direction of what follows. */
static bool is_control(uint32_t character)
{
    return character < ' ' || (character >= 0x7f && character < 0xa0) ||
           (character >= 0x202a && character <= 0x202e) ||
           (character >= 0x2066 && character <= 0x2069);
}

/* The next byte; 0 at the end. */
static char take_byte(const char **at, const char *end)
{
    char byte = 0;
    if (*at < end) {
        byte = *(*at)++;
    }
    return byte;
}

/* --- Lines --- */

static void move_cursor(struct line *line, size_t to)
{
    while (line->length < to && line->length < CHARACTERS_MAX) {
        line->characters[line->length++] = ' ';
    }
    line->cursor = to < line->length ? to : line->length;
}

/* Behind ESC [: parameters, then the command. */
static void take_command(struct line *line, const char **at, const char *end)
{
    size_t count = 0;
    while (*at < end && **at >= ' ' && **at < '@') {
        bool digit = **at >= '0' && **at <= '9' && count < CHARACTERS_MAX;
        count = digit ? count * 10 + (size_t)(**at - '0') : count;
        (*at)++;
    }
    char command = take_byte(at, end);
    size_t steps = count == 0 ? 1 : count;
    if ((command == 'K' || command == 'J') && count == 0) {
        line->length = line->cursor;
    } else if (command == 'C') {
        move_cursor(line, line->cursor + steps);
    } else if (command == 'D') {
        move_cursor(line, line->cursor > steps ? line->cursor - steps : 0);
    }
}

/* Behind ESC. Strings, such as a window's title, go up to BEL or ESC \. */
static void take_escape(struct line *line, const char **at, const char *end)
{
    char kind = take_byte(at, end);
    if (kind == '[') {
        take_command(line, at, end);
    } else if (kind != 0 && strchr("]P_^X", kind) != NULL) {
        while (*at < end && **at != '\a' && **at != '\x1b' && **at != '\n') {
            (*at)++;
        }
        if (*at < end && **at != '\n') {
            *at += **at == '\x1b' && *at + 1 < end && (*at)[1] == '\\' ? 2 : 1;
        }
    } else {
        while (kind >= ' ' && kind < '0' && *at < end) {
            kind = *(*at)++;
        }
    }
}

/* Take the next line off the text. */
static void take_line(struct line *line, const char **at, const char *end)
{
    line->length = line->cursor = 0;
    while (*at < end && line->cursor < CHARACTERS_MAX) {
        uint32_t character = take_character(at, end);
        if (character == '\n') {
            return;
        }
        if (character == '\x1b') {
            take_escape(line, at, end);
        } else if (character == '\b') {
            move_cursor(line, line->cursor > 0 ? line->cursor - 1 : 0);
        } else if (character == '\r') {
            move_cursor(line, 0);
        } else if (character == '\t' || !is_control(character)) {
            line->characters[line->cursor++] = character;
            line->length = line->length > line->cursor ? line->length : line->cursor;
        }
    }
}

void plain_print(FILE *output, const char *margin, const char *text, size_t bytes)
{
    static struct line line;
    const char *at = text, *end = text + bytes;
    while (at < end) {
        take_line(&line, &at, end);
        fputs(margin, output);
        for (size_t number = 0; number < line.length; number++) {
            char character[4];
            fwrite(character, 1, (size_t)g_unichar_to_utf8(line.characters[number], character),
                   output);
        }
        fputc('\n', output);
    }
}

size_t plain_line(char *line, size_t characters_max, const char *text, size_t bytes)
{
    static struct line whole;
    size_t used = 0, count = 0;
    const char *at = text;
    take_line(&whole, &at, text + bytes);
    for (; count < whole.length && count < characters_max; count++) {
        uint32_t character = whole.characters[count];
        used += (size_t)g_unichar_to_utf8(character == '\t' ? ' ' : character, line + used);
    }
    line[used] = 0;
    return count;
}
