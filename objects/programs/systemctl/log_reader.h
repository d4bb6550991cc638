/* Reads the lines of a log that is rotated by renaming PATH to PATH.1. Each line comes once; where
 * lines may be missing, a notice goes to standard error. The container runtime uses it too. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LOG_READER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LOG_READER_H

#include <stdbool.h>
#include <stddef.h>

#define LOG_LINE_BYTES_MAX (64u << 10) /* a longer line comes in pieces */

struct log_reader;

/* Begins before the last `lines` (SIZE_MAX: all). The log need not exist yet. `name` is for
 * notices. It copies both, and does not use the pool. Exits if there is no memory. */
struct log_reader *log_reader_open(const char *name, const char *path, size_t lines);
void log_reader_close(struct log_reader *reader);

/* The next line with its newline, valid until the next call. NULL: there is none yet.
 * `takes_rest`: a last line without a newline counts. */
const char *log_reader_next(struct log_reader *reader, bool takes_rest, size_t *bytes);

/* Makes log_await return when a file in `directory` changes. False: errno is set. */
bool log_watch(const char *directory);
/* Flushes standard output, and waits without polling; -1: no timeout. False: nobody reads it. */
bool log_await(int timeout_ms);

#endif
