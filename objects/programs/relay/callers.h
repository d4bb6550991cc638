/* The server side of docs/object-protocol.md, for requests that are answered later. Each connection
 * has one request in progress at a time. */
#ifndef OBJECTS_PROGRAMS_RELAY_CALLERS_H
#define OBJECTS_PROGRAMS_RELAY_CALLERS_H

#include "objects/programs/relay/loop.h"
#include "objects/programs/relay/message.h"

struct caller;

struct listener {
    /* Returns the reply, or NULL if caller_answer will give it. May change `params`. */
    json_t *(*request)(struct caller *caller, const char *method, json_t *params);
    /* The caller is gone, and must not be answered. */
    void (*abandon)(struct caller *caller);
    void *owner;
    bool needs_open;  /* anybody can connect, so little is read until `target` is set */
    bool is_reserved; /* it admits callers beyond CALLERS_MAX */
    bool is_open;
    struct watch watch;
};

struct caller {
    struct listener *listener; /* NULL: closed */
    uid_t user;
    json_t *target; /* set by the listener's owner, and freed with the caller */

    struct caller *next;
    struct watch watch;
    int fd;
    struct buffer input, output;
    struct buffer batch; /* its remaining requests, as lines */
    json_t *id;          /* of the request in progress; NULL: a notification */
    bool is_waiting, is_discarding, is_in_batch, has_batch_reply, has_input_ended, has_hung_up;
    size_t lost_bytes; /* of input that was sent before a rewind */
    bool is_lost;      /* the present request or batch is part of that */
};

/* Takes `fd`. False: it is -1. */
bool listener_open(struct listener *listener, int fd);
/* None of its callers may be waiting. They get their pending replies, and are disconnected. */
void listener_close(struct listener *listener);
/* After a rewind: the requests that its callers have queued will be answered as lost. */
void listener_lose_requests(struct listener *listener);

/* Takes `reply`. Calls no handler. */
void caller_answer(struct caller *caller, json_t *reply);

#endif
