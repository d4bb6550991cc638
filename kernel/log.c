#include "kernel/log.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "drivers/display.h"
#include "drivers/serial.h"
#include "drivers/timer.h"
#include "kernel/limits.h"

static const char *const level_names[] = {
    [LOG_DEBUG] = "debug",
    [LOG_INFO] = "info",
    [LOG_WARNING] = "warning",
    [LOG_ERROR] = "error",
};

/* Positions count for ever. */
static char ring[LOG_RING_BYTES];
static size_t ring_put, ring_taken;
static unsigned long dropped_lines;
static uint64_t progress_ns; /* when the port last took bytes, or the ring was empty */

static struct screen_line {
    char text[LOG_RECORD_BYTES_MAX];
    size_t length;
} screen_lines[LOG_SCREEN_LINES];
static size_t screen_put, screen_taken;

static bool deferred;
static void (*copy)(const char *lines, size_t bytes);

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void queue_for_port(enum log_level level, const char *record, size_t length)
{
    const size_t limit = LOG_RING_BYTES - (level >= LOG_WARNING ? 0 : LOG_RESERVE_BYTES);
    if (ring_put - ring_taken + length > limit) {
        dropped_lines++;
        return;
    }
    if (ring_put == ring_taken) {
        ring_put = ring_taken = deferred ? 0 : ring_put; /* the boot's lines stay for log_copy_to */
        progress_ns = timer_now_ns();
    }
    for (size_t i = 0; i < length; i++) {
        ring[ring_put++ % LOG_RING_BYTES] = record[i];
    }
}

static void queue_for_screen(const char *record, size_t length)
{
    screen_taken += screen_put - screen_taken == LOG_SCREEN_LINES;
    struct screen_line *line = &screen_lines[screen_put++ % LOG_SCREEN_LINES];
    memcpy(line->text, record, length);
    line->length = length;
}

static void show_next_line(void)
{
    const struct screen_line *line = &screen_lines[screen_taken++ % LOG_SCREEN_LINES];
    display_line(line->text, line->length);
}

static size_t contiguous_bytes(void)
{
    return smaller(ring_put - ring_taken, LOG_RING_BYTES - ring_taken % LOG_RING_BYTES);
}

void log_copy_to(void (*receiver)(const char *lines, size_t bytes))
{
    copy = receiver;
    if (ring_put <= LOG_RING_BYTES) {
        copy(ring, ring_put);
    }
}

void log_defer(void)
{
    deferred = true;
}

uint64_t log_poll(void)
{
    if (screen_taken != screen_put) {
        show_next_line();
    } else if (ring_taken == ring_put) {
        return UINT64_MAX;
    }
    const size_t taken = serial_try_write(SERIAL_LOG, ring + ring_taken % LOG_RING_BYTES,
                                          smaller(contiguous_bytes(), LOG_ROUND_BYTES_MAX));
    const uint64_t now_ns = timer_now_ns();
    ring_taken += taken;
    progress_ns = taken > 0 ? now_ns : progress_ns;
    if (dropped_lines > 0 && ring_put - ring_taken < LOG_RING_BYTES / 2) {
        log_format(LOG_WARNING, "log: the serial port is too slow; %lu lines were dropped",
                   dropped_lines);
        dropped_lines = 0;
    }
    const bool port_is_due = ring_taken != ring_put && now_ns < progress_ns + LOG_STUCK_NS;
    return port_is_due || screen_taken != screen_put ? now_ns + LOG_POLL_NS : UINT64_MAX;
}

void log_flush(void)
{
    deferred = false;
    while (screen_taken != screen_put) {
        show_next_line();
    }
    while (ring_taken != ring_put) {
        const size_t bytes = contiguous_bytes();
        serial_write(SERIAL_LOG, ring + ring_taken % LOG_RING_BYTES, bytes);
        ring_taken += bytes;
    }
}

void log_line(enum log_level level, const char *line)
{
    char record[LOG_RECORD_BYTES_MAX];
    uint64_t milliseconds = timer_now_ns() / 1000000;
    int prefix = snprintf(record, sizeof record, "%lu.%03lu %s ", (unsigned long)(milliseconds / 1000),
                          (unsigned long)(milliseconds % 1000), level_names[level]);
    size_t length = prefix > 0 ? (size_t)prefix : 0;
    for (size_t i = 0; line[i] != '\0' && i < LOG_LINE_BYTES_MAX && length < sizeof record - 1; i++) {
        char byte = line[i];
        record[length++] = byte >= ' ' && byte <= '~' ? byte : '.';
    }
    /* After the boot the screen has what somebody has to know; it is slow. */
    if (!deferred || level >= LOG_WARNING) {
        queue_for_screen(record, length);
    }
    record[length++] = '\n';
    queue_for_port(level, record, length);
    if (copy != NULL) {
        copy(record, length);
    }
    if (!deferred) {
        log_flush();
    }
}

void log_arguments(enum log_level level, const char *format, va_list arguments)
{
    char line[LOG_LINE_BYTES_MAX + 1];
    vsnprintf(line, sizeof line, format, arguments);
    log_line(level, line);
}

void log_format(enum log_level level, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    log_arguments(level, format, arguments);
    va_end(arguments);
}
