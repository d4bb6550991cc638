/* A Unix stream socket that serves one client at a time, as QEMU's sockets do. It never blocks. */
#ifndef EIDOLON_TESTS_NATIVE_PORT_H
#define EIDOLON_TESTS_NATIVE_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/un.h>

enum { PORT_INPUT_BYTES = 256 << 10 };

/* Its user takes input from `taken` up to `received`, and appends output at `queued`. */
struct port {
    long listener, client; /* -1: none */
    size_t taken, received, queued;
    size_t offered; /* what port_send has left of the output */
    uint8_t input[PORT_INPUT_BYTES], output[];
};

/* Fails if `path` is too long. */
struct sockaddr_un port_address(const char *path);

/* Listen at `path`, with room for `output_bytes`. Nobody can connect if `path` is empty. */
struct port *port_open(const char *path, size_t output_bytes);

/* Read more input; false if there is none. Call it when what is left cannot be used: that is
 * dropped if the client has gone, and the next client is accepted. */
bool port_receive(struct port *port);

/* Send as much of the output as the client takes. Without a client it is dropped. */
void port_send(struct port *port);

/* At a boot: drop the output that the last one did not try to send. */
void port_restart(struct port *port);

#endif
