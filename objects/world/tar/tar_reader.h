/* Streaming extraction of GNU, POSIX and V7 tar archives.
 *
 * Members replace files of the same name and cannot escape the root. Unsupported attributes and
 * types are logged, counted and skipped. A corrupt or truncated archive fails with a message that
 * gives the position; only complete members remain.
 *
 * Nothing blocks and all state is in the reader, so any thread may feed the next chunk. */
#ifndef OBJECTS_WORLD_TAR_TAR_READER_H
#define OBJECTS_WORLD_TAR_TAR_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tar_reader;

/* NULL: out of memory. */
struct tar_reader *tar_reader_new(void);
/* Accepts NULL. */
void tar_reader_free(struct tar_reader *reader);

/* Feed a chunk of any size. False: stop, and see tar_reader_report. */
bool tar_reader_take(struct tar_reader *reader, const void *data, size_t bytes);
/* Signal end of input. False: the archive is truncated or invalid. */
bool tar_reader_end(struct tar_reader *reader);

/* How many members have been made. */
uint64_t tar_reader_made(const struct tar_reader *reader);
/* One sentence, without a newline: what has been made, or what is wrong and what to do. */
void tar_reader_report(const struct tar_reader *reader, char *text, size_t bytes_max);

#endif
