/* Writes a file or a directory tree to a stream (stream.h). */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_PACK_H
#define OBJECTS_PROGRAMS_FILE_STREAM_PACK_H

#include "objects/programs/file_stream/stream.h"

struct pack_source {
    const char *path; /* absolute */
    bool follows;     /* if the path itself is a symbolic link; those below it never are */
    /* Optional. Gets a directory's descriptor, and returns a notice if it is to be left out. */
    const char *(*filter)(int directory);
};

/* The caller ends the stream. Sockets, and the contents of /proc and /sys, are left out. Files may
 * change meanwhile: one that shrinks is padded with zeros, with a notice. */
bool stream_pack(struct stream *stream, const struct pack_source *source);

#endif
