/* The event loop. Without a timer it sleeps until a descriptor is ready, so it causes no epoch. */
#ifndef OBJECTS_PROGRAMS_RELAY_LOOP_H
#define OBJECTS_PROGRAMS_RELAY_LOOP_H

#include <poll.h>
#include <stddef.h>
#include <stdint.h>

/* Its owner may change `fd`, `events` and `due_ms` at any time. */
struct watch {
    int fd; /* -1: none */
    short events;
    uint64_t due_ms;                         /* 0: no timer; cleared when it expires */
    void (*ready)(void *owner, int revents); /* `revents` is 0 for the timer */
    void *owner;
    size_t index;
};

/* Handlers may add and remove any watch. Removal closes the descriptor. */
void loop_add(struct watch *watch);
void loop_remove(struct watch *watch);

/* Waits for events; then loop_dispatch calls their handlers. */
void loop_wait(void);
void loop_dispatch(void);

/* The monotonic time after the last wait; never 0. */
uint64_t loop_now_ms(void);

/* For a listener's handler: a nonblocking connection, or -1. It pauses during a shortage. */
int loop_accept(struct watch *listener);

#endif
