/* Proxies, and what a server needs of them. The client does not depend on the server. */
#ifndef OBJECTS_LIBEIDOLON_CLIENT_H
#define OBJECTS_LIBEIDOLON_CLIENT_H

#include <stdint.h>

#include "objects/programs/libeidolon/buffer.h"
#include "objects/programs/libeidolon/eidolon.h"

struct eidolon_proxy {
    int fd; /* -1 if the next call must connect */
    int timeout_ms;
    size_t reply_bytes_max;
    json_int_t last_id;
    bool is_callback; /* a method has opened it, with a token of a user who is no owner */
    bool is_busy;     /* a call waits */
    bool is_closed;   /* by a method that ran meanwhile */
    struct buffer in, out;
    char object[]; /* a path or a token */
};

/* Replaces socket_wait in the thread that serves. */
extern _Thread_local bool (*client_wait)(int fd, short events, int64_t deadline);

/* Counts the requests of this thread. */
extern _Thread_local unsigned long client_calls;

/* One request on the present connection, never repeated. `params` is borrowed. */
json_t *client_exchange(struct eidolon_proxy *proxy, const char *method, json_t *params,
                        int64_t deadline, struct eidolon_error *error);

#endif
