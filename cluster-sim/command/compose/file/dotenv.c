#include "cluster-sim/command/compose/file/dotenv.h"

#include <ctype.h>
#include <glib.h>
#include <string.h>

#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"

#define BLANKS " \t\v\f"

struct scan {
    const struct dotenv_file *file;
    struct item place; /* of the current assignment */
    const char *at;
    json_t *values;
};

static char *take_until(struct scan *scan, const char *ends)
{
    const size_t bytes = strcspn(scan->at, ends);
    scan->at += bytes;
    return reader_copy(scan->place.reader, scan->at - bytes, bytes);
}

/* Decode an escape between double quotes; `at` follows the backslash. Returns the rest. */
static const char *unescape(struct scan *scan, const char *at, char **to)
{
    static const char letters[] = "abfnrtv\\", meanings[] = "\a\b\f\n\r\t\v\\";
    const char *letter = strchr(letters, *at);
    if (letter != NULL) {
        *(*to)++ = meanings[letter - letters];
        return at + 1;
    }
    if (at[0] == '0' && strspn(at, "01234567") >= 4 && at[1] <= '3') {
        const int code = (at[1] - '0') << 6 | (at[2] - '0') << 3 | (at[3] - '0');
        if (code == 0) {
            item_error(&scan->place,
                       "a value contains NUL, which no program can receive; remove it");
        } else if (code < 0x80) {
            *(*to)++ = (char)code;
        } else {
            *(*to)++ = (char)(0xc0 | code >> 6);
            *(*to)++ = (char)(0x80 | (code & 0x3f));
        }
        return at + 4;
    }
    *(*to)++ = *at == '$' ? '$' : '\\';
    *(*to)++ = *at;
    return at + 1;
}

static const char *take_quoted(struct scan *scan)
{
    const char quote = *scan->at;
    const char *at = scan->at + 1, *end = at;
    while (*end != 0 && *end != quote) {
        end += end[0] == '\\' && end[1] != 0 ? 2 : 1;
    }
    scan->at = end + (*end != 0);
    if (*end == 0) {
        item_error(&scan->place, "the quoted value does not end; add the closing %c", quote);
        return NULL;
    }
    char *value = reader_allocate(scan->place.reader, (size_t)(end - at) + 1);
    for (char *to = value; at < end;) {
        if (at[0] != '\\') {
            *to++ = *at++;
        } else if (at[1] == quote) {
            *to++ = quote;
            at += 2;
        } else if (quote == '"') {
            at = unescape(scan, at + 1, &to);
        } else {
            to = mempcpy(to, at, 2);
            at += 2;
        }
    }
    return quote == '"' ? interpolate_text(&scan->place, scan->values, value) : value;
}

static const char *take_value(struct scan *scan)
{
    if (scan->file->raw) {
        return take_until(scan, "\n");
    }
    scan->at += strspn(scan->at, BLANKS);
    if (*scan->at == '"' || *scan->at == '\'') {
        return take_quoted(scan);
    }
    char *value = take_until(scan, "\n");
    char *comment = strstr(value, " #");
    if (comment != NULL) {
        *comment = 0;
    }
    return interpolate_text(&scan->place, scan->values, g_strchomp(value));
}

/* NULL: it is invalid. */
static const char *take_name(struct scan *scan)
{
    if (scan->file->raw) {
        const char *name = take_until(scan, "=\n");
        return strpbrk(name, BLANKS) == NULL ? name : NULL;
    }
    const char *exported = text_after(scan->at, "export");
    if (exported != NULL && isblank((unsigned char)*exported)) {
        scan->at = exported + strspn(exported, BLANKS);
    }
    const char *name = g_strchomp(take_until(scan, "=:\n"));
    for (const char *at = name; *at != 0; at++) {
        if ((unsigned char)*at < 0x80 && strchr(TEXT_ALPHANUMERIC "_.-[]", *at) == NULL) {
            return NULL;
        }
    }
    return name;
}

static void take_assignment(struct scan *scan)
{
    const char *name = take_name(scan), *value;
    if (name == NULL) {
        item_error(&scan->place, "invalid variable name; write NAME=VALUE, or # before a comment");
        take_until(scan, "\n");
        return;
    }
    if (*scan->at == '\n' || *scan->at == 0) {
        value = interpolate_lookup(&scan->place, NULL, name);
    } else {
        scan->at++;
        value = take_value(scan);
    }
    if (value == NULL || json_is_string(json_object_get(scan->file->fixed, name))) {
        return;
    }
    if (*name == 0) {
        item_notice(&scan->place, "ignored: the line has no variable name");
    } else if (json_object_set_new(scan->values, name, json_string(value)) != 0) {
        item_error(&scan->place, "the line is not UTF-8; save the file as UTF-8 text");
    }
}

void dotenv_load(const struct item *from, const struct dotenv_file *file, json_t *values)
{
    struct scan scan = {
        .file = file,
        .place = {.reader = from->reader, .file = file->path, .line = 1},
        .at = input_load(from, file->path, file->required),
        .values = values,
    };
    while (scan.at != NULL && *scan.at != 0 && item_spend(&scan.place, 0)) {
        const char *start = scan.at;
        if (isspace((unsigned char)*start)) {
            scan.at++;
        } else if (*start == '#') {
            scan.at += strcspn(start, "\n");
        } else {
            take_assignment(&scan);
        }
        scan.place.line += text_line_at(start, (size_t)(scan.at - start)) - 1;
    }
}
