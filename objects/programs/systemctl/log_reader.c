#include "objects/programs/systemctl/log_reader.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

struct log_reader {
    char name[NAME_MAX + 1], path[PATH_MAX], older_path[PATH_MAX];
    /* Both generations as last seen, or -1. They stay open, so their inode numbers stay theirs. */
    int older, current;
    bool in_older;
    size_t from, filled;
    char text[LOG_LINE_BYTES_MAX];
};

static int watches = -1;

static bool is_same(int one, int other)
{
    struct stat first, second;
    return fstat(one, &first) == 0 && fstat(other, &second) == 0 && first.st_ino == second.st_ino;
}

/* -1 is at a path that cannot be read. */
static bool is_at(int file, const char *path)
{
    struct stat opened, named;
    return file < 0 ? access(path, R_OK) != 0
                    : fstat(file, &opened) == 0 && stat(path, &named) == 0 &&
                          opened.st_ino == named.st_ino;
}

static void close_both(int older, int current)
{
    if (older >= 0)
        close(older);
    if (current >= 0)
        close(current);
}

/* Again if the log is rotated in between. */
static void open_both(struct log_reader *reader)
{
    for (unsigned tries = 1;; tries++) {
        reader->older = open(reader->older_path, O_RDONLY | O_CLOEXEC);
        reader->current = open(reader->path, O_RDONLY | O_CLOEXEC);
        if (is_at(reader->older, reader->older_path) || tries == 8)
            return;
        close_both(reader->older, reader->current);
    }
}

/* False: the file has fewer, which are subtracted. `*is_last`: nothing follows this file. */
static bool seek_tail(struct log_reader *reader, int file, size_t *lines, bool *is_last)
{
    for (off_t end = lseek(file, 0, SEEK_END); end > 0;) {
        const off_t start = end > LOG_LINE_BYTES_MAX ? end - LOG_LINE_BYTES_MAX : 0;
        for (ssize_t at = pread(file, reader->text, (size_t)(end - start), start); at > 0; at--) {
            if ((*is_last || reader->text[at - 1] == '\n') && (*lines)-- == 0)
                return lseek(file, start + at, SEEK_SET) >= 0;
            *is_last = false;
        }
        end = start;
    }
    (void)lseek(file, 0, SEEK_SET);
    return false;
}

struct log_reader *log_reader_open(const char *name, const char *path, size_t lines)
{
    struct log_reader *reader = calloc(1, sizeof *reader);
    bool is_last = true;
    if (reader == NULL) {
        perror(name);
        exit(1);
    }
    (void)snprintf(reader->name, sizeof reader->name, "%s", name);
    (void)snprintf(reader->path, sizeof reader->path, "%s", path);
    (void)snprintf(reader->older_path, sizeof reader->older_path, "%s.1", path);
    open_both(reader);
    reader->in_older = lines == SIZE_MAX || !seek_tail(reader, reader->current, &lines, &is_last);
    if (reader->in_older && lines != SIZE_MAX)
        (void)seek_tail(reader, reader->older, &lines, &is_last);
    return reader;
}

void log_reader_close(struct log_reader *reader)
{
    if (reader != NULL)
        close_both(reader->older, reader->current);
    free(reader);
}

static bool read_from(struct log_reader *reader, int file)
{
    const ssize_t got =
        read(file, reader->text + reader->filled, sizeof reader->text - reader->filled);
    reader->filled += got > 0 ? (size_t)got : 0;
    return got > 0;
}

static void report_gap(const struct log_reader *reader, const char *reason)
{
    (void)fflush(stdout);
    (void)fprintf(stderr, "[the log of %s %s; lines may be missing]\n", reader->name, reason);
}

/* Continues with the files that now have the names, except those that are read already. */
static void reopen(struct log_reader *reader)
{
    const int older = reader->older, current = reader->current;
    open_both(reader);
    reader->in_older =
        reader->older >= 0 && !is_same(reader->older, older) && !is_same(reader->older, current);
    if (reader->in_older)
        report_gap(reader, "was rotated faster than it was read");
    close_both(older, current);
}

/* A file is complete once it has lost its name, so that is checked before the last read. */
static bool fill(struct log_reader *reader)
{
    struct stat facts;
    for (bool is_reopened = false;; is_reopened = true) {
        reader->in_older = reader->in_older && read_from(reader, reader->older);
        const bool is_complete = reader->current < 0 || !is_at(reader->current, reader->path);
        if (reader->in_older || read_from(reader, reader->current))
            return true;
        if (!is_complete || is_reopened)
            break;
        reopen(reader);
    }
    if (fstat(reader->current, &facts) != 0 || facts.st_size >= lseek(reader->current, 0, SEEK_CUR))
        return false;
    report_gap(reader, "was truncated");
    return lseek(reader->current, 0, SEEK_SET) == 0 && read_from(reader, reader->current);
}

const char *log_reader_next(struct log_reader *reader, bool takes_rest, size_t *bytes)
{
    const char *end;
    while ((end = memchr(reader->text + reader->from, '\n', reader->filled - reader->from)) ==
           NULL) {
        reader->filled -= reader->from;
        memmove(reader->text, reader->text + reader->from, reader->filled);
        reader->from = 0;
        if (reader->filled == sizeof reader->text || !fill(reader))
            break;
    }
    const char *line = reader->text + reader->from;
    takes_rest = takes_rest || reader->filled == sizeof reader->text;
    *bytes = end != NULL ? (size_t)(end + 1 - line) : takes_rest ? reader->filled : 0;
    reader->from += *bytes;
    return *bytes > 0 ? line : NULL;
}

bool log_watch(const char *directory)
{
    const uint32_t changes = IN_MODIFY | IN_CLOSE_WRITE | IN_CREATE | IN_DELETE | IN_MOVED_TO;
    watches = watches < 0 ? inotify_init1(IN_CLOEXEC | IN_NONBLOCK) : watches;
    return watches >= 0 && inotify_add_watch(watches, directory, changes) >= 0;
}

bool log_await(int timeout_ms)
{
    char events[4096];
    struct pollfd waits[] = {{.fd = STDOUT_FILENO}, {.fd = watches, .events = POLLIN}};
    if (fflush(stdout) != 0 || ferror(stdout))
        return false;
    (void)poll(waits, 2, timeout_ms);
    while (read(watches, events, sizeof events) > 0) {
    }
    return waits[0].revents == 0;
}
