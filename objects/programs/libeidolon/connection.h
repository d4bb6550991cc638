/* The connections of the server. None ever blocks it: a connection is not read while its reply is
 * unsent, and its buffers count against its user. */
#ifndef OBJECTS_LIBEIDOLON_CONNECTION_H
#define OBJECTS_LIBEIDOLON_CONNECTION_H

#include <stdint.h>

#include "objects/programs/libeidolon/dispatch.h"

struct connection {
    int fd, epoll_fd;
    uint32_t events; /* that epoll reports, with this struct as their data */
    struct caller caller;
    struct buffer in, out;
    size_t charged_bytes;
    bool is_busy;      /* its method runs */
    bool is_deferred;  /* its rpc.handover waits for the methods that run */
    bool is_successor; /* it has been given the state */
    bool is_shut_down; /* by the server, for reading */
    struct connection *next, **link;
};

/* Adds `fd` to `list`, or refuses it. `fd` is taken. */
void connection_open(struct connection **list, int fd, int epoll_fd, bool by_path);

/* Sends the reason, and closes `fd`. */
void connection_refuse(int fd, const char *reason);

/* Sends, reads at most once, and runs the complete requests. False if it has been freed. */
bool connection_serve(struct connection *connection);

void connection_close(struct connection *connection);

#endif
