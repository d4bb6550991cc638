/* A file tree as a byte stream, for `compose cp` and for volumes. The command and the container
 * runtime share this code, and neither trusts the other's stream. It is never stored: the command
 * converts it to and from tar.
 *
 * An entry is a `struct stream_header`, then its path, link, extended attributes and content. A
 * header of zeros ends the stream, so a truncated one is always noticed.
 *
 * A path is relative to the top of the tree, whose own path is empty. An extended attribute is its
 * name, NUL, a 32-bit size and its value. Numbers are little-endian.
 *
 * Functions that return false have set the stream's `error`. */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_STREAM_H
#define OBJECTS_PROGRAMS_FILE_STREAM_STREAM_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "objects/programs/file_stream/limits.h"

struct stream_header {
    uint32_t mode, uid, gid; /* the mode includes the type */
    uint32_t mtime_ns;
    int64_t mtime_s;
    uint64_t device;
    uint64_t bytes; /* of a regular file's content */
    uint16_t path_bytes, link_bytes;
    uint32_t xattr_bytes;
};

_Static_assert(sizeof(struct stream_header) == 48, "it has no padding");

struct stream_entry {
    struct stream_header header;
    char path[PATH_MAX];
    char link
        [PATH_MAX]; /* of a symbolic link; a regular file with one is a hard link to that path */
    char xattrs[STREAM_XATTR_BYTES_MAX];
};

struct stream_xattr {
    const char *name;
    const void *value;
    uint32_t bytes;
};

/* To begin, set `file` and zero the rest. */
struct stream {
    FILE *file;
    bool is_broken; /* the error is that the other end has gone */
    unsigned notice_count;
    char error[STREAM_MESSAGE_BYTES]; /* the first one, without control characters */
    struct stream_entry entry;        /* the current one */
    char piece[STREAM_PIECE_BYTES];   /* of its content */
};

/* Writes `entry`, and sets the sizes of its path and link. Its content must follow. */
bool stream_write_entry(struct stream *stream);
bool stream_write(struct stream *stream, const void *data, size_t bytes);
bool stream_write_end(struct stream *stream);
bool stream_add_xattr(struct stream *stream, struct stream_xattr xattr);

/* Reads `entry`. Its path and hard link have no component that is empty, `.` or `..`. At the end of
 * the stream it returns false, and `error` stays empty. */
bool stream_read_entry(struct stream *stream);
/* Reads `piece`, of content that has `left` bytes more. Returns its size; 0 is an error. */
size_t stream_read_piece(struct stream *stream, uint64_t left);
/* Gets the attribute at `*offset`, which starts at 0. False: there is no more. */
bool stream_next_xattr(const struct stream_entry *entry, size_t *offset,
                       struct stream_xattr *xattr);

/* Sets `error` unless it is set. Returns false. */
__attribute__((format(printf, 2, 3))) bool stream_fail(struct stream *stream, const char *format,
                                                       ...);
/* Prints a line about the current entry to standard error, at most STREAM_NOTICES_MAX times. */
void stream_notice(struct stream *stream, const char *text);

#endif
