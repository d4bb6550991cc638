/* Forwards standard input for `eidolon exec` and `run` (objects/session/port_exec.c). It is read
 * only while the program waits for input, so a calling script's input is not consumed. */
#ifndef EIDOLON_COMMAND_EXEC_INPUT_H
#define EIDOLON_COMMAND_EXEC_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { EXEC_INPUT_HEAD_BYTES = 16, EXEC_INPUT_BYTES_MAX = 65536 };

/* Initialize with zeros. */
struct exec_input {
    unsigned requests;   /* that are open; each is for one frame */
    size_t wanted;       /* bytes of the last one */
    size_t from, filled; /* the unsent range of `bytes` */
    char bytes[EXEC_INPUT_HEAD_BYTES + EXEC_INPUT_BYTES_MAX];
};

/* Record that the program requests up to `most` bytes. */
void exec_input_ask(struct exec_input *input, uint64_t most);

/* Should standard input be polled? */
bool exec_input_is_wanted(const struct exec_input *input);
/* Read standard input once. Call when it is readable or at end of file. */
void exec_input_read(struct exec_input *input);

/* Is there unsent data? It must be sent before anything else. */
bool exec_input_waits(const struct exec_input *input);
/* Send as much as the writable socket accepts. False: the connection failed; errno is set. */
bool exec_input_send(struct exec_input *input, int descriptor);

#endif
