/* Carries bytes both ways between an accepted socket and a channel that we open to an ssh client.
 *
 * Each direction ends by itself. What the client sent before it closed the channel is still
 * delivered; if it cannot be, a connection of TCP is reset. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_RELAY_H
#define OBJECTS_WORLD_LOGIN_SSH_RELAY_H

#include "objects/ssh/ssh.h"

struct socket;

/* `bound`: the client's remote forward; NULL: its agent. True: the socket is taken. False: there is
 * no room now. */
bool ssh_relay_begin(struct ssh *ssh, struct socket *socket, const struct ssh_address *bound);

/* In each round of the scheduler, after port_ssh_poll. */
void ssh_relays_poll(void);
bool ssh_relays_poll_is_due(void);

#endif
