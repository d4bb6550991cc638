/* Joins a viewer to the VNC server of a user's graphical session, and starts the session if there
 * is none. objects/programs/screen has the session.
 *
 * The caller decides who may see which screen. The relay promises that the server is a process of
 * that user, whose account is open. It buffers nothing, so each side waits for the other, and it
 * writes no memory while both are idle. There is one relay for each connection or ssh channel, and
 * at most one start for each user. */
#ifndef OBJECTS_WORLD_SCREEN_RELAY_H
#define OBJECTS_WORLD_SCREEN_RELAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCREEN_NO_MEMORY "the world's memory is full"

struct screen_relay;

/* A transport. Relays point to it, so it is KEPT. Only screens_poll calls these. */
struct screen_viewer {
    /* The screen of `user` is connected. False: the viewer needs no more; `closed` follows. */
    bool (*opened)(void *viewer, const char *user);
    /* Copy input without taking it; returns how much there is. */
    size_t (*peek)(void *viewer, void *buffer, size_t bytes);
    void (*take)(void *viewer, size_t bytes);
    bool (*has_ended)(void *viewer); /* no more input arrives */
    size_t (*room)(void *viewer);
    /* At most `room` bytes. Returns how many were taken. */
    size_t (*write)(void *viewer, const void *data, size_t bytes);
    void (*flush)(void *viewer); /* may be NULL */
    /* The relay is gone. `refusal` says why it never opened, or is NULL. */
    void (*closed)(void *viewer, const char *refusal);
};

/* `user` need not be validated; empty selects the default user. NULL: out of memory. */
struct screen_relay *screen_relay_open(const struct screen_viewer *ops, void *viewer,
                                       const char *user, size_t bytes);
/* The viewer has gone, and is not called again. `relay` may be NULL. */
void screen_relay_leave(struct screen_relay *relay);

/* Requests another scheduler round, because a viewer has input or room. */
void screens_note_due(void);
/* In each round of the scheduler, before port_ssh_poll. Returns when it must run again. */
uint64_t screens_poll(uint64_t now_ns);
bool screens_poll_is_due(void);

#endif
