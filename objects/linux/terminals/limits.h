/* Bounds of terminals, each with its reason. */
#ifndef OBJECTS_LINUX_TERMINALS_LIMITS_H
#define OBJECTS_LINUX_TERMINALS_LIMITS_H

#define TERMINALS_MAX 1024 /* two for each process; 10 KiB each */
/* That one write takes at a time: each byte is looked at alone, and may wake a reader. It is
 * more than PIPE_WHOLE_BYTES, so that a part of it is taken where there is no room for all. */
#define TERMINAL_CHUNK_BYTES 8192u
#define LETTER_BYTES_MAX 16 /* that one key erases: more than any character of UTF-8 has */

#endif
