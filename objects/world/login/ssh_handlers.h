/* What ssh runs in the world, as sshd does: a user's login shell, a command by that
 * shell, the server of files. This is the world's channel_exec and channel_sftp (objects/ssh/port_ssh.h).
 *
 * Under the name of a session a shell is a viewer of it (objects/ssh/channel_shell.c); commands and files are
 * root's, as the session is. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_HANDLERS_H
#define OBJECTS_WORLD_LOGIN_SSH_HANDLERS_H

#include "objects/ssh/ssh.h"

extern const struct ssh_service channel_user_shell;

#endif
