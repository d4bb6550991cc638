/* What clients of port 7000 are told by the ways that speak in lines of one letter and a number. */
#ifndef OBJECTS_WORLD_PORT_ANSWER_H
#define OBJECTS_WORLD_PORT_ANSWER_H

struct connection;

/* `r BYTES`, and a sentence of so many bytes why not; at most PORT_SENTENCE_BYTES_MAX. */
void service_refuse(struct connection *connection, const char *sentence);

#endif
