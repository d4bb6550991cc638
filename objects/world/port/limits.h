/* What clients of a Linux world's port may ask for. */
#ifndef OBJECTS_WORLD_PORT_LIMITS_H
#define OBJECTS_WORLD_PORT_LIMITS_H

#define WAY_WISH_BYTES_MAX \
    131072u                            /* of a program's arguments and environment: as long as Linux
                                        * lets one of them be */
#define WAY_HEAD_BYTES_MAX 32u         /* of a frame's first line */
#define WAY_PATIENCE_MS 60000u         /* without a word of an answer that is expected */
#define WAY_GREETING_MS 10000u         /* for which one may stay that has said nothing yet */
#define WAY_ARCHIVE_PIECE_BYTES 16384u /* of an archive, handed on at once */

#endif
