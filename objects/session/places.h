/* Admission control for client requests that need a thread; exec.c is its only caller. A place is
 * one client's claim to a thread.
 *
 * If no thread is free, the client that has blocked its thread longest, on input or output, is
 * evicted, and the new one waits for that thread to exit. So idle or dead clients cannot lock
 * others out. A thread that is not waiting for its client is never evicted; if there are only such
 * threads for PLACE_WAIT_MS, the request is refused.
 *
 * Limits: threads.h sets the number of threads; callers may allow fewer. */
#ifndef OBJECTS_PLACES_H
#define OBJECTS_PLACES_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/core/threads.h"

struct place;

struct place_user {
    enum thread_kind kind; /* of its threads */
    /* Create the thread. Set `thread`, and `event`, on which it parks to wait for its client.
     * False: none is free; set `alike` if only evicting a place with the same `user` helps. */
    bool (*begin)(struct place *place);
    /* Report that no thread became free. No callback follows. */
    void (*refused)(struct place *place);
    /* Evict the client: notify it and call place_leave. Its thread is then interrupted. */
    void (*give_way)(struct place *place);
};

/* Embedded in the caller's per-client state. */
struct place {
    const struct place_user *user; /* NULL: unused */
    struct place *next;
    struct thread *thread; /* NULL: waiting for one */
    const void *event;
    uint64_t heard_ns; /* the client's last activity */
    uint64_t until_ns; /* deadline for getting a thread */
    uint32_t round;    /* last round of places_poll that tried it */
    bool alike;
};

/* Request a thread. Either `begin` succeeds, now or later, or `refused` is called. */
void place_seek(struct place *place, const struct place_user *user);
/* Record client activity. */
void place_heard(struct place *place);
/* Release the place when the client has gone or is done. Idempotent. */
void place_leave(struct place *place);

/* Give free threads to waiting clients. Returns the time of the next poll. */
uint64_t places_poll(uint64_t now_ns);

#endif
