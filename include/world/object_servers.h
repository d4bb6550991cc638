/* How a process that serves objects (objects/programs/libeidolon) has the Linux layer watch over
 * them:
 *
 *   prctl(SERVER_CONTROL, request, argument)
 *
 * EINVAL: this is not a world. Programs survive live updates, so the numbers never change. */
#ifndef EIDOLON_OBJECT_SERVERS_H
#define EIDOLON_OBJECT_SERVERS_H

#define SERVER_CONTROL 0x45494453

/* Creates SERVER_STATE_DIRECTORY, which is sticky and writable by all. */
#define SERVER_PREPARE 0
/* From now on the caller's end is a loss of objects. Children do not inherit that. */
#define SERVER_HAS_STATE 1
/* No longer. The argument is the signal by which it has crashed, or 0. */
#define SERVER_HAS_SAVED 2
/* The caller's predecessor has saved nothing. Returns 1 if the owner has acknowledged that. */
#define SERVER_FINDS_LOSS 3

#define SERVER_STATE_DIRECTORY "/var/lib/eidolon/servers"
/* SIGSTKFLT. In a world that starts from its crash point, a server gets this to save and exit. */
#define SERVER_SIGNAL_SAVE 16

#endif
