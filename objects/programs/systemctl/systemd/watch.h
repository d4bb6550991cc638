/* A daemon for worlds that run the real systemd. It keeps the output of `systemctl --failed` in the
 * file SERVICES_FAILED (objects/world/services/places.h), so that `eidolon status` runs no program
 * in the world. It also serves systemd/restarts.h and systemd/ignored.h. It sleeps until systemd
 * reports a change. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_WATCH_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_WATCH_H

/* Returns an exit code when systemd closes the connection, as at `daemon-reexec`, or after SIGTERM.
 * The list is removed then. */
int systemd_watch(void);

#endif
