/* Collects the output of a program in the world, which is not trusted to end it. */
#ifndef EIDOLON_COMMAND_CLIENT_CAPTURE_H
#define EIDOLON_COMMAND_CLIENT_CAPTURE_H

#include <sys/types.h>

struct cluster;

/* Returns a file that cannot grow. */
int open_capture(off_t bytes_max);

/* Returns its text, which the caller frees. */
char *close_capture(int file);

/* Runs a program as root, and returns its exit status. `output` is returned. */
int capture_run(const struct cluster *cluster, const char *what, const char *const *words,
                int count, char **output);

#endif
