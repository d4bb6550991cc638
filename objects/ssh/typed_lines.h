/* A minimal line discipline for `ssh -t`, like a tty with ICANON and ECHO. Backspace and Ctrl-U
 * erase. Enter or Ctrl-D completes the line; Ctrl-D on an empty line is EOF.
 *
 * Input stays in the channel until its line is complete. */
#ifndef OBJECTS_SSH_TYPED_LINES_H
#define OBJECTS_SSH_TYPED_LINES_H

#include <stdbool.h>
#include <stddef.h>

struct ssh_channel;

/* Zero when a line begins. */
struct typed_line {
    size_t shown;   /* bytes in the channel that were echoed */
    size_t columns; /* width of the current line */
};

/* Echo new input. True: it contained Ctrl-C, and everything before that was discarded. */
bool typed_lines_arrived(struct ssh_channel *channel, struct typed_line *line);

/* Read a complete line, or its first `bytes`. 0: there is none yet, or EOF if *ended. */
size_t typed_lines_take(struct ssh_channel *channel, struct typed_line *line, char *text,
                        size_t bytes, bool *ended);

#endif
