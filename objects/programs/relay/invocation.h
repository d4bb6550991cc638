/* One call to a local object. Each has its own connection, so none waits for another one here. A
 * request is repeated only if the server certainly has not run it. */
#ifndef OBJECTS_PROGRAMS_RELAY_INVOCATION_H
#define OBJECTS_PROGRAMS_RELAY_INVOCATION_H

#include <sys/types.h>

#include "objects/programs/relay/loop.h"
#include "objects/programs/relay/message.h"

struct invocation {
    /* Set by the owner; all else is zero. */
    const char *path; /* borrowed */
    uid_t owner;      /* of the socket at `path` */
    uid_t user;       /* whom the server sees */
    json_t *token;    /* taken; if not NULL, it is the target instead of `path` */
    struct buffer request;
    void (*done)(struct invocation *invocation, json_t *reply); /* takes the reply */

    struct watch watch;
    struct buffer input, output;
    ino_t inode; /* of the socket at `path`; 0: unknown */
    bool is_opening;
    unsigned replacements;
};

/* `done` is called once, possibly at once, and must call invocation_end. */
void invocation_start(struct invocation *invocation);
/* Frees its members. Before `done`, that abandons the call. */
void invocation_end(struct invocation *invocation);

#endif
