/* What clients of a Linux world's port may ask for. */
#ifndef OBJECTS_WORLD_PORT_LIMITS_H
#define OBJECTS_WORLD_PORT_LIMITS_H

#include <assert.h>

#include "objects/core/limits.h"

#define WAY_RUNS_MAX \
    (VIEWERS_MAX + SESSIONS_MAX + 80) /* programs: of connections, sessions, and that stay */
#define WAY_WISH_BYTES_MAX \
    131072u                    /* of a program's arguments and environment: as long as Linux
                                        * lets one of them be */
#define WAY_WORDS_MAX 4096u    /* of them */
#define WAY_PIECE_BYTES 4096u  /* of output in one frame */
#define WAY_HEAD_BYTES_MAX 32u /* of a frame's first line */
#define WAY_INPUT_BYTES \
    16384u                     /* that a client is asked for at once: less than an empty pipe
                                        * takes, so that a signal never waits behind input */
#define WAY_PATIENCE_MS 60000u /* without a word of an answer that is expected */
#define WAY_GREETING_MS 10000u /* for which one may stay that has said nothing yet */
#define WAY_ARCHIVE_PIECE_BYTES 16384u /* of an archive, handed on at once */

/* Users and their keys are read in one step, in which nothing else runs: 2,500 keys of RSA. */
#define WAY_TEXT_FILE_BYTES_MAX (2u << 20)
#define WAY_USER_LINE_BYTES_MAX 4096u /* of /etc/passwd and /etc/group: a group of 400 members */
#define WAY_USER_NAME_BYTES_MAX SSH_LOGIN_BYTES_MAX /* useradd allows 32 */
#define WAY_USER_PATH_BYTES_MAX 255u                /* of a home, and of a shell */

static_assert(WAY_INPUT_BYTES <= 65536, "an empty pipe takes it whole");

#endif
