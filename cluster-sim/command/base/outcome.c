#include "cluster-sim/command/base/outcome.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/check.h"

static const char *name_of_command = "eidolon";

enum { HELD_BYTES_MAX = 1 << 20 };

static FILE *held; /* NULL unless progress is held back */
static char *held_text;
static size_t held_bytes;

void command_name_set(const char *name)
{
    name_of_command = name;
}

const char *command_name(void)
{
    return name_of_command;
}

void progress_hold(void)
{
    held = held != NULL ? held : open_memstream(&held_text, &held_bytes);
}

void progress_release(void)
{
    if (held != NULL) {
        flockfile(held);
        if (fflush(held) == 0) {
            fwrite(held_text, 1, held_bytes, stderr);
        }
        rewind(held);
        funlockfile(held);
    }
}

enum outcome outcome_fail(enum outcome code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    progress_release();
    fputs("eidolon: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return code;
}

void progress(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    FILE *stream = held == NULL || strstr(format, "warning:") != NULL ? stderr : held;
    if (stream == held && ftell(held) > HELD_BYTES_MAX) {
        rewind(held);
    }
    vfprintf(stream, format, arguments);
    fputc('\n', stream);
    va_end(arguments);
}

void check_failed(const char *file, int line, const char *condition)
{
    fprintf(stderr, "eidolon: internal error at %s:%d: %s does not hold\n", file, line, condition);
    abort();
}
