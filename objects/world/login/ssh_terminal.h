/* The modes of an ssh client's terminal, for its programs' terminal here. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_TERMINAL_H
#define OBJECTS_WORLD_LOGIN_SSH_TERMINAL_H

struct ssh_channel;
struct terminal;

/* Keys with a meaning, and how input and output are treated. What is not known is left out. */
void ssh_terminal_set_modes(struct terminal *terminal, const struct ssh_channel *channel);

#endif
