/* Creates the files of a hostile stream (stream.h), by the rules of `docker cp`:
 *
 *   the destination   the stream's top is a directory   it is anything else
 *   is a directory    it becomes DESTINATION/NAME       the same
 *   is another file   an error                          it replaces the file
 *   is missing        it becomes DESTINATION            the same; an error after a final slash
 *
 * 1. Nothing outside that top is created or changed: no symbolic link below it is followed.
 * 2. A file replaces another only when it is complete. An old file is written to only if it is a
 *    mount point, which cannot be replaced.
 * 3. A directory never replaces another type of file, or the reverse. */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_UNPACK_H
#define OBJECTS_PROGRAMS_FILE_STREAM_UNPACK_H

#include "objects/programs/file_stream/stream.h"

struct unpack_target {
    const char *path;      /* absolute; symbolic links in it are followed */
    const char *name;      /* NAME above; `.` copies a directory's contents */
    bool needs_directory;  /* the path must be one already, and the stream may lack its top */
    bool keeps_owners;     /* also gives existing directories the stream's attributes */
    bool keeps_privileges; /* devices, extended attributes, and set-ID bits of files */
    bool refuses_link;     /* as DESTINATION itself: the next copy would follow it */
    /* Optional. False: a file of this name must not be written. */
    bool (*may_write)(int directory, const char *name);
};

/* Reads up to the end of the stream. After an error, the files before it remain. */
bool stream_unpack(struct stream *stream, const struct unpack_target *target);

#endif
