/* Bounds of the programs that the world starts, and of their users. */
#ifndef OBJECTS_WORLD_RUN_LIMITS_H
#define OBJECTS_WORLD_RUN_LIMITS_H

#include <assert.h>

#include "objects/core/limits.h"

#define PORT_RUNS_MAX THREADS_PROGRAM_MAX /* clients', sessions' and detached */
#define PORT_RUNS_STATIC 160u             /* further ones are on the heap */
#define PORT_WORDS_MAX 4096u              /* arguments and variables of a program */
#define PORT_PIECE_BYTES 4096u            /* output per frame */
/* Input for one request, to a pipe and to a terminal. A request waits for a commit. Only what
 * fits is requested, so a signal never queues behind input. */
#define PORT_INPUT_BYTES 65536u
#define PORT_TYPED_BYTES 16384u
/* Each frame of at least this size doubles the program's input pipe, up to more than a TCP window.
 * A client that reads a full pipe can get less than 64 KiB. */
#define PORT_BULK_BYTES (PORT_INPUT_BYTES / 2)
#define PORT_INPUT_PIPE_BYTES_MAX (16 * PORT_INPUT_BYTES)

/* From SIGHUP to SIGKILL when a session is ended: an editor saves what it has. */
#define LOGIN_HANG_UP_MS 2000

/* User and key files are read without yielding. This fits 2,500 RSA keys. */
#define PORT_TEXT_FILE_BYTES_MAX (2u << 20)
#define PORT_USER_LINE_BYTES_MAX 4096u /* in /etc/passwd and /etc/group: fits 400 members */
#define PORT_USER_NAME_BYTES_MAX SSH_LOGIN_BYTES_MAX /* useradd allows 32 */
#define PORT_USER_PATH_BYTES_MAX 255u                /* a home directory or a shell */

static_assert(LOGIN_HANG_UP_MS + VIEWER_STALL_MS < SESSION_END_MS, "a session ends in time");

#endif
