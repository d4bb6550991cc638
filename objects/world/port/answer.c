#include "objects/world/port/answer.h"

#include <stdio.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/session/port.h"
#include "objects/world/port/limits.h"

void service_refuse(struct connection *connection, const char *sentence)
{
    char frame[PORT_HEAD_BYTES_MAX + PORT_SENTENCE_BYTES_MAX];
    size_t bytes = strlen(sentence);
    bytes = bytes < PORT_SENTENCE_BYTES_MAX ? bytes : PORT_SENTENCE_BYTES_MAX - 1;
    int all = snprintf(frame, sizeof frame, "r %u\n%.*s", (unsigned)bytes, (int)bytes, sentence);
    (void)connection_write_whole(connection, frame, (size_t)all);
}
