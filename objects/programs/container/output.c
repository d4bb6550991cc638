#include "objects/programs/container/output.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/common/files.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/systemctl/log_reader.h"

static struct {
    const char *path, *older_path;
    size_t complete, filled; /* of `text`: whole lines, and with the unfinished one */
    char text[2 * LOG_LINE_BYTES_MAX];
} output;

const char *output_stamp(struct timespec time)
{
    char seconds[OUTPUT_STAMP_BYTES] = "";
    struct tm parts = {0};
    (void)gmtime_r(&time.tv_sec, &parts);
    (void)strftime(seconds, sizeof seconds, "%FT%T", &parts);
    return text_of("%s.%09ldZ ", seconds, time.tv_nsec);
}

static const char *stamp_now(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return output_stamp(now);
}

/* All or nothing. Returns the earlier size, or -1. */
static off_t append(const char *path, int flags, const char *text, size_t bytes)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600);
    if (file < 0)
        return -1;
    const off_t size = lseek(file, 0, SEEK_END);
    if (write(file, text, bytes) != (ssize_t)bytes)
        (void)!ftruncate(file, size);
    close(file);
    return size;
}

void output_begin(const struct spec *spec)
{
    output.path = spec_path(spec, "log");
    output.older_path = spec_path(spec, "log.1");
    (void)append(output.path, 0, "", 0);
    (void)append(spec_path(spec, "started"), O_TRUNC, stamp_now(), OUTPUT_STAMP_BYTES);
}

static void write_lines(void)
{
    if (output.complete == 0)
        return;
    if (append(output.path, 0, output.text, output.complete) >= OUTPUT_LOG_BYTES &&
        rename(output.path, output.older_path) == 0)
        (void)append(output.path, 0, "", 0);
    output.filled -= output.complete;
    memmove(output.text, output.text + output.complete, output.filled);
    output.complete = 0;
}

static void put(const char *text, size_t bytes)
{
    memcpy(output.text + output.filled, text, bytes);
    output.filled += bytes;
}

void output_add(const char *text, size_t bytes)
{
    const size_t mark = pool_mark();
    const char *stamp = stamp_now();
    for (const char *end = text + bytes; text < end;) {
        if (output.filled == output.complete)
            put(stamp, OUTPUT_STAMP_BYTES);
        const char *newline = memchr(text, '\n', (size_t)(end - text));
        const size_t room = LOG_LINE_BYTES_MAX - 1 - (output.filled - output.complete);
        const size_t wanted = (size_t)((newline != NULL ? newline : end) - text);
        put(text, wanted < room ? wanted : room);
        text += wanted > room ? room : wanted + (newline != NULL);
        if (wanted > room || newline != NULL) {
            put("\n", 1);
            output.complete = output.filled;
        }
        if (output.complete > LOG_LINE_BYTES_MAX)
            write_lines();
    }
    write_lines();
    pool_back_to(mark);
}

void output_end_line(void)
{
    if (output.filled > 0)
        output_add("\n", 1);
}

void output_remove(const struct spec *spec)
{
    tree_remove(spec_path(spec, "log.1"));
    tree_remove(spec_path(spec, "log"));
    tree_remove(spec_path(spec, "started"));
}
