#include "cluster-sim/command/compose/file/message.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/limits.h"

enum { BYTES_MAX = PROJECT_MESSAGE_BYTES_MAX };

static json_t *printable(char *text)
{
    char line[4 * BYTES_MAX + 1];
    for (char *at = text; *at != 0; at++) {
        if ((unsigned char)*at < ' ') {
            *at = '?';
        }
    }
    plain_line(line, BYTES_MAX, text, strlen(text));
    return json_string(line);
}

static void write_place(const struct item *item, char text[BYTES_MAX])
{
    if (item->line > 0) {
        (void)snprintf(text, BYTES_MAX, "%.400s:%zu", item->file, item->line);
    } else {
        (void)snprintf(text, BYTES_MAX, "%.400s", item->file);
    }
}

static void append(char text[BYTES_MAX], const char *separator, const char *word)
{
    const size_t used = strlen(text);
    (void)snprintf(text + used, BYTES_MAX - used, "%s%.64s", separator, word);
}

/* Returns whether the path has a key. */
static bool append_path(const struct item *item, char text[BYTES_MAX])
{
    const bool begun = item->parent != NULL && append_path(item->parent, text);
    if (item->key != NULL) {
        append(text, begun ? "." : ": ", item->key);
    }
    return begun || item->key != NULL;
}

static void record(json_t *messages, const struct item *item, const char *format, va_list arguments)
{
    char text[BYTES_MAX];
    if (item->reader->stopped || json_array_size(messages) > PROJECT_MESSAGES_MAX) {
        return;
    }
    write_place(item, text);
    if (json_array_size(messages) == PROJECT_MESSAGES_MAX) {
        append(text, ": ", "further messages are omitted");
    } else {
        append_path(item, text);
        append(text, ": ", "");
        const size_t used = strlen(text);
        (void)vsnprintf(text + used, sizeof text - used, format, arguments);
    }
    array_add_unique(messages, printable(text));
}

void item_notice(const struct item *item, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    record(item->reader->notices, item, format, arguments);
    va_end(arguments);
}

void item_error(const struct item *item, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    record(item->reader->errors, item, format, arguments);
    va_end(arguments);
    item->reader->error_count++;
    item->reader->stopped |= json_array_size(item->reader->errors) > PROJECT_MESSAGES_MAX;
}

void item_stop(const struct item *item, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    record(item->reader->errors, item, format, arguments);
    va_end(arguments);
    item->reader->stopped = true;
}

json_t *item_at(const struct item *item)
{
    char text[BYTES_MAX];
    write_place(item, text);
    return printable(text);
}
