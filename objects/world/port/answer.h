/* Replies shared by the line-based services of port 7000. */
#ifndef OBJECTS_WORLD_PORT_ANSWER_H
#define OBJECTS_WORLD_PORT_ANSWER_H

struct connection;

/* Send `r BYTES` and the reason, of at most PORT_SENTENCE_BYTES_MAX. */
void service_refuse(struct connection *connection, const char *sentence);

#endif
