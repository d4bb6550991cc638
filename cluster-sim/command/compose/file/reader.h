/* The state of one project_read: its memory, its variables and its messages.
 *
 * All memory that these modules allocate belongs to the reader until reader_close, except JSON
 * values, which follow Jansson's rules. Reading continues after an error, to report more. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_READER_H
#define EIDOLON_COMMAND_COMPOSE_FILE_READER_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

struct reader {
    json_t *notices, *errors;
    json_t *variables;  /* for interpolation; not all values are UTF-8 */
    json_t *volumes;    /* those of project.h */
    json_t *host_ports; /* {"PORT/PROTOCOL": the port of project.h that publishes it} */
    const char *input;  /* the text of the file "-", or NULL */
    size_t port_count;
    size_t error_count; /* with repeated ones */
    size_t spent_bytes;
    bool stopped; /* a bound was reached and reported; loops end, and messages are dropped */
    struct reader_block *blocks;
};

void reader_open(struct reader *reader, char *const *environment);
/* Append the messages to the two arrays, ordered by file and line, and free everything. */
void reader_close(struct reader *reader, json_t *notices, json_t *errors);

/* These add to `spent_bytes` and never return NULL. reader_keep takes memory from malloc(3);
 * reader_allocate returns zeros. */
void *reader_keep(struct reader *reader, void *memory, size_t bytes);
void *reader_allocate(struct reader *reader, size_t bytes);
char *reader_copy(struct reader *reader, const char *text, size_t bytes);
__attribute__((format(printf, 2, 3))) char *reader_format(struct reader *reader, const char *format,
                                                          ...);

bool reader_failed(const struct reader *reader);

#endif
