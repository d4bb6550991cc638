#include "objects/linux/files/kmsg.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"

enum {
    SYSLOG_ACTION_CLOSE,
    SYSLOG_ACTION_OPEN,
    SYSLOG_ACTION_READ,
    SYSLOG_ACTION_READ_ALL,
    SYSLOG_ACTION_READ_CLEAR,
    SYSLOG_ACTION_CLEAR,
    SYSLOG_ACTION_CONSOLE_OFF,
    SYSLOG_ACTION_CONSOLE_ON,
    SYSLOG_ACTION_CONSOLE_LEVEL,
    SYSLOG_ACTION_SIZE_UNREAD,
    SYSLOG_ACTION_SIZE_BUFFER
};

enum { LOG_USER = 1 << 3, PRIORITY_MASK = 0x7ff };
enum { PREFIX_BYTES = 64, LINE_BYTES = PREFIX_BYTES + 4 * KMSG_TEXT_BYTES };

struct kmsg_record {
    uint64_t at_us; /* by CLOCK_BOOTTIME, which `dmesg -T` adds to the boot time */
    uint32_t priority;
    char text[KMSG_TEXT_BYTES];
};

/* Records have sequence numbers. An open file's position is that of its next one. */
struct kmsg {
    uint64_t next;
    uint64_t cleared;            /* the first one after SYSLOG_ACTION_CLEAR */
    uint64_t unread, read_bytes; /* how far SYSLOG_ACTION_READ has come */
    uint64_t reserved[4];
    struct kmsg_record records[KMSG_RECORDS];
};

STATE_VARIABLE(struct kmsg, kmsg);

static void add(unsigned priority, const char *text)
{
    struct kmsg_record *record = &STATE(kmsg).records[STATE(kmsg).next++ % KMSG_RECORDS];
    record->at_us = timeline_now_ns(TIMELINE_BOOT) / 1000;
    record->priority = priority;
    strncpy(record->text, text, sizeof record->text - 1);
    task_event(&STATE(kmsg));
}

void kmsg_print(enum kmsg_level level, const char *format, ...)
{
    char text[KMSG_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    add(level, text);
}

/* The first record from `sequence` on that was not overwritten. */
static uint64_t first_kept(uint64_t sequence)
{
    const uint64_t next = STATE(kmsg).next;
    return next - sequence > KMSG_RECORDS ? next - KMSG_RECORDS : sequence;
}

/* Escaped, or the name of a program could forge a line. Returns its bytes. */
static size_t format_line(uint64_t sequence, bool for_device, char line[LINE_BYTES])
{
    const struct kmsg_record *record = &STATE(kmsg).records[sequence % KMSG_RECORDS];
    const uint64_t us = record->at_us;
    int bytes = for_device
                    ? snprintf(line, PREFIX_BYTES, "%u,%lu,%lu,-;", record->priority, sequence, us)
                    : snprintf(line, PREFIX_BYTES, "<%u>[%5lu.%06lu] ", record->priority,
                               us / 1000000, us % 1000000);
    for (const uint8_t *at = (const uint8_t *)record->text; *at != 0; at++) {
        if (*at < ' ' || (for_device && (*at > '~' || *at == '\\')))
            bytes += snprintf(line + bytes, sizeof "\\x00", "\\x%02x", *at);
        else
            line[bytes++] = (char)*at;
    }
    line[bytes++] = '\n';
    return (size_t)bytes;
}

static bool may_read(void)
{
    return credentials_capable(credentials_current(), CAP_SYSLOG) ||
           credentials_capable(credentials_current(), CAP_SYS_ADMIN);
}

/* --- /dev/kmsg -------------------------------------------------------------------------------- */

static int64_t kmsg_open(struct file *file)
{
    if (((file->flags & O_ACCMODE) != O_WRONLY || pid_namespace_confines_caller()) && !may_read())
        return -EPERM;
    file->position = first_kept(0);
    file_await(file, &STATE(kmsg), NULL);
    return 0;
}

static int64_t kmsg_read(struct file *file, void *buffer, size_t bytes)
{
    char line[LINE_BYTES];
    if (file->position == STATE(kmsg).next)
        return -EAGAIN;
    if (file->position != first_kept(file->position)) {
        file->position = first_kept(file->position);
        return -EPIPE;
    }
    const size_t length = format_line(file->position++, true, line);
    if (length > bytes)
        return -EINVAL;
    memcpy(buffer, line, length);
    return (int64_t)length;
}

/* `<N>` in front gives the priority. No program can claim the kernel's facility, which is 0. */
static int64_t kmsg_write(struct file *file, const void *data, size_t bytes)
{
    char line[KMSG_WRITE_BYTES_MAX + 1] = {0}, *end = line;
    (void)file;
    if (bytes == 0 || bytes > KMSG_WRITE_BYTES_MAX)
        return bytes == 0 ? 0 : -EINVAL;
    memcpy(line, data, bytes - (((const char *)data)[bytes - 1] == '\n'));
    const long wanted = line[0] == '<' ? strtol(line + 1, &end, 10) : 0;
    const bool has_prefix = end != line && *end == '>';
    const unsigned priority = has_prefix ? (unsigned)wanted & PRIORITY_MASK : KERN_WARNING;
    add(priority < LOG_USER ? priority | LOG_USER : priority, has_prefix ? end + 1 : line);
    return (int64_t)bytes;
}

static unsigned kmsg_ready(struct file *file)
{
    if (file->position != first_kept(file->position))
        return POLLIN | POLLERR | POLLPRI;
    return file->position != STATE(kmsg).next ? POLLIN : 0;
}

KEPT(080)
const struct file_operations file_kmsg = {.mode = S_IFCHR | 0644,
                                          .open = kmsg_open,
                                          .read = kmsg_read,
                                          .write = kmsg_write,
                                          .poll = kmsg_ready};

int64_t kmsg_seek(struct file *file, int64_t offset, int from)
{
    if (offset != 0)
        return -ESPIPE;
    if (from != SEEK_SET && from != SEEK_DATA && from != SEEK_END)
        return -EINVAL;
    file->position = first_kept(from == SEEK_SET    ? 0
                                : from == SEEK_DATA ? STATE(kmsg).cleared
                                                    : STATE(kmsg).next);
    return 0;
}

/* --- syslog(2) -------------------------------------------------------------------------------- */

/* The oldest record from `first` on with which all newer ones fit *room, which is reduced. */
static uint64_t fit(uint64_t first, size_t *room)
{
    char line[LINE_BYTES];
    uint64_t sequence = STATE(kmsg).next;
    for (first = first_kept(first); sequence > first; sequence--) {
        const size_t length = format_line(sequence - 1, false, line);
        if (length > *room)
            break;
        *room -= length;
    }
    return sequence;
}

/* From *skipped bytes into the record *sequence on; both advance. */
static int64_t give(uint64_t *sequence, uint64_t *skipped, uint64_t buffer, size_t bytes)
{
    char line[LINE_BYTES];
    size_t done = 0;
    while (done < bytes && *sequence < STATE(kmsg).next) {
        const size_t left = format_line(*sequence, false, line) - *skipped;
        const size_t part = left < bytes - done ? left : bytes - done;
        if (!program_give(buffer + done, line + *skipped, part))
            return -EFAULT;
        done += part;
        *sequence += part == left;
        *skipped = part == left ? 0 : *skipped + part;
    }
    return (int64_t)done;
}

static void skip_overwritten(struct kmsg *log)
{
    if (log->unread != first_kept(log->unread)) {
        log->unread = first_kept(log->unread);
        log->read_bytes = 0;
    }
}

static int64_t read_new(struct kmsg *log, uint64_t buffer, size_t bytes)
{
    while (log->unread == log->next) {
        if (task_wait(log, UINT64_MAX) != 0)
            return -ERESTARTSYS;
    }
    skip_overwritten(log);
    return give(&log->unread, &log->read_bytes, buffer, bytes);
}

static int64_t read_all(struct kmsg *log, uint64_t buffer, size_t bytes, bool clears)
{
    size_t room = bytes;
    uint64_t sequence = fit(log->cleared, &room), skipped = 0;
    const int64_t result = give(&sequence, &skipped, buffer, bytes);
    if (clears)
        log->cleared = sequence;
    return result;
}

int64_t linux_syslog(int action, uint64_t buffer, int bytes)
{
    struct kmsg *log = &STATE(kmsg);
    size_t room = INT32_MAX;
    if (!may_read())
        return -EPERM;
    switch (action) {
    case SYSLOG_ACTION_READ:
    case SYSLOG_ACTION_READ_ALL:
    case SYSLOG_ACTION_READ_CLEAR:
        if (buffer == 0 || bytes <= 0)
            return buffer == 0 || bytes < 0 ? -EINVAL : 0;
        if (action == SYSLOG_ACTION_READ)
            return read_new(log, buffer, (size_t)bytes);
        return read_all(log, buffer, (size_t)bytes, action == SYSLOG_ACTION_READ_CLEAR);
    case SYSLOG_ACTION_CLEAR:
        log->cleared = log->next;
        return 0;
    case SYSLOG_ACTION_CONSOLE_LEVEL:
        return bytes < 1 || bytes > 8 ? -EINVAL : 0;
    case SYSLOG_ACTION_SIZE_UNREAD:
        skip_overwritten(log);
        (void)fit(log->unread, &room);
        return (int64_t)(INT32_MAX - room - log->read_bytes);
    case SYSLOG_ACTION_SIZE_BUFFER:
        return (int64_t)KMSG_RECORDS * LINE_BYTES;
    default:
        return action < SYSLOG_ACTION_CLOSE || action > SYSLOG_ACTION_SIZE_BUFFER ? -EINVAL : 0;
    }
}
