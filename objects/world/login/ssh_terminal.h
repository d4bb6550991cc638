/* Applies an ssh client's terminal modes (RFC 4254, section 8) to a pseudoterminal. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_TERMINAL_H
#define OBJECTS_WORLD_LOGIN_SSH_TERMINAL_H

struct ssh_channel;
struct terminal;

/* Set control characters and termios flags. Unknown modes are ignored. */
void ssh_terminal_set_modes(struct terminal *terminal, const struct ssh_channel *channel);

#endif
