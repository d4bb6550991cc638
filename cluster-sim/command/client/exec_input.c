#include "cluster-sim/command/client/exec_input.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/state/cluster.h"

void exec_input_ask(struct exec_input *input, uint64_t most)
{
    input->requests++;
    input->wanted = most < EXEC_INPUT_BYTES_MAX ? (size_t)most : EXEC_INPUT_BYTES_MAX;
}

bool exec_input_is_wanted(const struct exec_input *input)
{
    return input->requests > 0;
}

void exec_input_read(struct exec_input *input)
{
    char head[EXEC_INPUT_HEAD_BYTES + 1];
    ssize_t got = read(STDIN_FILENO, input->bytes + EXEC_INPUT_HEAD_BYTES, input->wanted);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (got < 0 && errno != EIO) { /* EIO: a terminal that is another's now */
        progress("standard input cannot be read, so it ends here: %s", strerror(errno));
    }
    size_t bytes = got > 0 ? (size_t)got : 0;
    size_t head_bytes = (size_t)snprintf(head, sizeof head, "i %zu\n", bytes);
    input->from = EXEC_INPUT_HEAD_BYTES - head_bytes;
    memcpy(input->bytes + input->from, head, head_bytes);
    input->filled = EXEC_INPUT_HEAD_BYTES + bytes;
    input->requests = bytes > 0 ? input->requests - 1 : 0;
}

bool exec_input_waits(const struct exec_input *input)
{
    return input->from < input->filled;
}

bool exec_input_send(struct exec_input *input, int descriptor)
{
    ssize_t put = write(descriptor, input->bytes + input->from, input->filled - input->from);
    if (put > 0) {
        input->from += (size_t)put;
    }
    return put >= 0 || errno == EAGAIN || errno == EINTR;
}
