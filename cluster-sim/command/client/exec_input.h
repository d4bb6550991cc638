/* Standard input of `eidolon exec` and `run`, for the program in the world: it is read only while the
 * program waits for input, so a script's own input stays the script's
 * (objects/session/port_exec.c has the protocol). */
#ifndef EIDOLON_COMMAND_EXEC_INPUT_H
#define EIDOLON_COMMAND_EXEC_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { EXEC_INPUT_HEAD_BYTES = 16, EXEC_INPUT_BYTES_MAX = 16384 };

/* Zero at first. */
struct exec_input {
    size_t wanted;       /* by the program, at most; 0: nothing */
    size_t from, filled; /* what waits to be sent */
    char bytes[EXEC_INPUT_HEAD_BYTES + EXEC_INPUT_BYTES_MAX];
};

/* The world says that the program reads, and takes `most` bytes. */
void exec_input_ask(struct exec_input *input, uint64_t most);

/* Is standard input to be read when there is some? */
bool exec_input_is_wanted(const struct exec_input *input);
/* There is some, or its end: read it once. */
void exec_input_read(struct exec_input *input);

/* Does something wait to be sent? Nothing else may be sent before it has left. */
bool exec_input_waits(const struct exec_input *input);
/* The connection takes bytes: send what it takes. False: it has ended; errno says why. */
bool exec_input_send(struct exec_input *input, int descriptor);

#endif
