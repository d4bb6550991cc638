/* What clients of a Linux world's port may ask for. */
#ifndef OBJECTS_WORLD_PORT_LIMITS_H
#define OBJECTS_WORLD_PORT_LIMITS_H

#define PORT_REQUEST_BYTES_MAX \
    131072u                     /* of a program's arguments and environment: as long as Linux
                                        * lets one of them be */
#define PORT_HEAD_BYTES_MAX 32u /* of a frame's first line */
#define PORT_TIMEOUT_MS 60000u  /* without a word of an answer that is expected */
#define PORT_GREETING_MS 10000u /* for which one may stay that has said nothing yet */
#define PORT_ARCHIVE_PIECE_BYTES 16384u /* of an archive, handed on at once */

#endif
