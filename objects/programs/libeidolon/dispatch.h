/* Turns a line of requests into a line of replies. It holds the access rules, and does no I/O. */
#ifndef OBJECTS_LIBEIDOLON_DISPATCH_H
#define OBJECTS_LIBEIDOLON_DISPATCH_H

#include "objects/programs/libeidolon/buffer.h"
#include "objects/programs/libeidolon/registry.h"

/* Who is on a connection, and where it leads. */
struct caller {
    struct user *user;
    bool by_path;
    char token[TOKEN_BYTES]; /* otherwise; empty until rpc.open succeeds */
};

enum dispatched {
    DISPATCHED,
    DISPATCHED_HANDOVER, /* the reply holds the state, which must not change now */
    DISPATCH_LATER,      /* rpc.handover while methods run: repeat the line when none does */
    DISPATCH_FAILED,     /* there is no memory for the reply */
};

/* `out` is empty, and stays so for notifications. */
enum dispatched dispatch_line(struct caller *caller, const char *line, size_t bytes,
                              struct buffer *out);

#endif
