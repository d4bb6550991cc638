/* The granting side's state for one link: it runs each call of the stream once, and keeps the reply
 * until that is acknowledged. A session outlives its connections, but not a rewind. */
#ifndef OBJECTS_PROGRAMS_RELAY_SESSION_H
#define OBJECTS_PROGRAMS_RELAY_SESSION_H

#include "objects/programs/relay/handles.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/peer.h"

struct grant {
    json_t *record; /* store.h; NULL: this entry is free */
    struct handles handles;
    unsigned invocation_count;
    struct session *sessions[GRANT_SESSIONS_MAX];
};

/* Gives an authenticated peer its earlier session, or a new one in place of the least recently
 * used. Returns NULL, and then owns the peer; or a reason to close it. */
const char *session_attach(struct grant *grant, struct peer *peer, const struct hello *hello);

/* Closes their connections, and abandons their calls. */
void sessions_end(struct grant *grant);

#endif
