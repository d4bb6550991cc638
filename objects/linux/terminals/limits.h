/* Bounds of terminals, each with its reason. */
#ifndef OBJECTS_LINUX_TERMINALS_LIMITS_H
#define OBJECTS_LINUX_TERMINALS_LIMITS_H

#define TERMINALS_MAX 2048 /* a user gets more than PROCESSES_STATIC; 10 KiB each */
/* Bytes written at a time: each is processed singly, and may wake a reader. It exceeds
 * PIPE_WHOLE_BYTES, so that a partial write is possible. */
#define TERMINAL_CHUNK_BYTES 8192u
#define LETTER_BYTES_MAX 16 /* erased by one key: more than any UTF-8 character */

#endif
