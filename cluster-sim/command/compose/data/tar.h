/* Converts between tar archives and file streams (objects/programs/file_stream/stream.h). Neither
 * function seeks, or holds more than one piece in memory. False: the stream has the error. */
#ifndef EIDOLON_COMMAND_COMPOSE_DATA_TAR_H
#define EIDOLON_COMMAND_COMPOSE_DATA_TAR_H

#include "objects/programs/file_stream/stream.h"

/* Reads an archive, which may be compressed. The stream is ended only if the archive has a member,
 * its end mark and a correct checksum. Leading slashes are removed. */
bool tar_to_stream(int file, struct stream *stream);

/* Writes a pax archive in which the stream's top has the name `top`. */
bool tar_from_stream(struct stream *stream, const char *top, int file);

#endif
