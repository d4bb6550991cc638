/* Collects the output of a program in the world, which is not trusted to end it. */
#ifndef EIDOLON_COMMAND_CLIENT_CAPTURE_H
#define EIDOLON_COMMAND_CLIENT_CAPTURE_H

#include <sys/types.h>

/* Returns a file that cannot grow. */
int open_capture(off_t bytes_max);

/* Returns its text, which the caller frees. */
char *close_capture(int file);

#endif
