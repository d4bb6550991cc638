/* Port SSH_PORT of the world: who comes by `ssh`. The login name is the session's.
 *
 *   ssh NAME@...            a terminal at the session, as `eidolon attach` (way_shell.c)
 *   ssh NAME@... SOURCE     runs a program in its names, as `eidolon exec` (way_command.c)
 *   sftp, scp               the system's files (objects/world/login/ssh_ways.h)
 *   ssh -L P:localhost:Q    leads to the world's own port Q (way_port.c)
 *   ssh -L P:screen:5900    leads to the user's screen (objects/world/screen/ssh_viewer.c)
 *   ssh -R, ssh -A          listen in the world (objects/world/login/ssh_listeners.h)
 *
 * Connections are the world's port's (objects/session/port.h) and bounded with them. Of clients that
 * have not logged in there are SSH_STRANGERS_MAX; each has SSH_LOGIN_MS. An idle connection costs
 * nothing: the world asks no client whether it is still there. */
#ifndef OBJECTS_SSH_PORT_SSH_H
#define OBJECTS_SSH_PORT_SSH_H

#include <stdbool.h>

#include "objects/ssh/ssh.h"

/* For port_services. */
extern const struct port_service port_ssh;

/* Open the port. Once, at birth. */
void port_ssh_init(void);

/* Send what is due. */
void port_ssh_poll(void);
bool port_ssh_poll_is_due(void);

/* --- For the ways ----------------------------------------------------------------------------- */

extern const struct ssh_service way_shell, way_command, way_source, way_files, way_port,
    way_screen_or_port;
extern const struct ssh_listening way_listeners;

/* A program runs for the channel, or no longer does: meanwhile its connection gives way to no new
 * one. */
void port_ssh_keep(const struct ssh_channel *channel, bool runs);

/* Bring on what ways to ports have to carry. */
void ways_poll(void);
bool ways_poll_is_due(void);

#endif
