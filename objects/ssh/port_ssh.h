/* The SSH server on SSH_PORT: connects the engine (ssh.h) to TCP. NAME is a session's name here.
 *
 *   ssh NAME@...           attaches to the session, like `eidolon attach` (channel_shell.c)
 *   ssh NAME@... SOURCE    runs a program in it, like `eidolon exec` (channel_exec.c)
 *   sftp, scp              transfer files (objects/world/login/ssh_handlers.h)
 *   ssh -L P:localhost:Q   forwards to the world's port Q (channel_tcpip.c)
 *   ssh -L P:screen:5900   forwards to the user's screen (objects/world/screen/ssh_viewer.c)
 *   ssh -R, ssh -A         listen in the world (objects/world/login/ssh_listeners.h)
 *
 * No login is evicted; one that exceeds a bound is refused. Root and the sessions together have
 * port_clients_max() logins (objects/session/port.h), and ordinary users twice as many. A user who
 * has as many as are still free gets no more. Until it has logged in, a client is expendable, and
 * has SSH_LOGIN_MS (sshd's MaxStartups and LoginGraceTime). The server sends no SSH keepalives, so
 * an idle connection costs nothing. */
#ifndef OBJECTS_SSH_PORT_SSH_H
#define OBJECTS_SSH_PORT_SSH_H

#include <stdbool.h>

#include "objects/ssh/ssh.h"

/* For port_services. */
extern const struct port_service port_ssh;

/* Start listening. Called once, at first boot. */
void port_ssh_init(void);

/* Process pending input and output. */
void port_ssh_poll(void);
bool port_ssh_poll_is_due(void);

/* --- For channel types ------------------------------------------------------------------------ */

extern const struct ssh_service channel_shell, channel_exec, channel_source, channel_sftp,
    channel_tcpip, channel_screen_or_tcpip;
extern const struct ssh_listening channel_listeners;

/* Relay the pending data of port forwards. */
void handlers_poll(void);
bool handlers_poll_is_due(void);

#endif
