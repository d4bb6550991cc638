/* Runs login shells, commands and the file server for ssh, as sshd does. Implements channel_exec
 * and channel_sftp (objects/ssh/port_ssh.h). If the login name is a session's, a shell attaches to
 * that session (objects/ssh/channel_shell.c); commands and file transfers run as root. */
#ifndef OBJECTS_WORLD_LOGIN_SSH_HANDLERS_H
#define OBJECTS_WORLD_LOGIN_SSH_HANDLERS_H

#include "objects/ssh/ssh.h"

extern const struct ssh_service channel_user_shell;

#endif
