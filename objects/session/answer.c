#include "objects/session/answer.h"

#include <stdio.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/session/port.h"

/* Output leaves room for it: a client that takes nothing learns why it was sent away. */
#define REFUSAL_BYTES_MAX (PORT_SENTENCE_BYTES_MAX + 32)

static bool write_piece(struct connection *connection, char kind, const char *text, size_t bytes)
{
    /* In one piece: behind a head alone the connection may have room for nothing more. */
    static char piece[24 + ANSWER_OUTPUT_BYTES_MAX];
    int head_bytes = snprintf(piece, sizeof piece, "%c %u\n", kind, (unsigned)bytes);
    if (!connection_can_write(connection, (size_t)head_bytes + bytes, REFUSAL_BYTES_MAX))
        return false;
    memcpy(piece + head_bytes, text, bytes);
    return connection_write_whole(connection, piece, (size_t)head_bytes + bytes);
}

bool answer_output(struct connection *connection, const char *text, size_t bytes)
{
    return write_piece(connection, 'o', text, bytes);
}

bool answer_errors(struct connection *connection, const char *text, size_t bytes)
{
    return write_piece(connection, 'e', text, bytes);
}

bool answer_status(struct connection *connection, int status)
{
    char line[16];
    if (!connection_write_whole(connection, line,
                                (size_t)snprintf(line, sizeof line, "x %d\n", status)))
        return false;
    connection_close(connection);
    return true;
}

bool answer_end(struct connection *connection, int status)
{
    return answer_status(connection, status != 0);
}

void answer_refusal(struct connection *connection, const char *reason)
{
    char text[REFUSAL_BYTES_MAX];
    int bytes =
        snprintf(text, sizeof text, "o %u\n%s\nx 1\n", (unsigned)strlen(reason) + 1, reason);
    (void)connection_write_whole(connection, text, (size_t)bytes);
}
