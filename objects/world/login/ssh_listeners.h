/* Sockets that listen in the world for an ssh client: its remote forwards (`ssh -R`) and its agent
 * (`ssh -A`). This is the world's channel_listeners (objects/ssh/port_ssh.h).
 *
 * The rules are sshd's defaults. A forward listens on 127.0.0.1 and ::1, whatever address the client
 * names, and only root gets a privileged port. An agent's socket is in a directory of /tmp that only
 * its user can enter. Both end with the connection. A peer waits while the connection has no room
 * for another channel. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_LISTENERS_H
#define OBJECTS_WORLD_LOGIN_SSH_LISTENERS_H

#include "objects/ssh/ssh.h"

struct user;

/* The path of the connection's agent socket, which is made on first use; borrowed until the next
 * poll. NULL: it cannot be made. */
const char *ssh_listeners_agent(struct ssh *ssh, const struct user *user);

/* In each round of the scheduler, after port_ssh_poll. These include the relays (ssh_relay.h). */
void ssh_listeners_poll(void);
bool ssh_listeners_poll_is_due(void);

#endif
