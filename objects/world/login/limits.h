/* Bounds of logins and the file server. Their numbers are those of objects/core/limits.h. */
#ifndef OBJECTS_WORLD_LOGIN_LIMITS_H
#define OBJECTS_WORLD_LOGIN_LIMITS_H

#include "objects/core/limits.h"

/* Size of an sftp request or reply, as in OpenSSH. Unused space costs nothing. */
#define LOGIN_PACKET_BYTES_MAX SFTP_PACKET_BYTES_MAX
/* Read from /etc/passwd and /etc/group for sftp's listings; later entries appear as numbers. */
#define LOGIN_NAMES_BYTES_MAX 131072u
/* For `eidolon get` of a file that reports no size, as in /proc. */
#define LOGIN_UNREPORTED_BYTES_MAX (1u << 20)
/* Directory nesting in scp; each level takes 9 KiB of the file server's stack. */
#define LOGIN_SCP_DEPTH_MAX 64
/* Words in a command line that the file server splits itself, for lack of a shell. */
#define LOGIN_WORDS_MAX 256
/* Remote forwards and the agent of one ssh connection; each is looked at in every round. */
#define LOGIN_LISTENERS_MAX 16
/* Closed channels whose last input waits for a program to read it: SSH_WINDOW_BYTES each. */
#define LOGIN_DRAINING_MAX 64
/* Ordinary users' logins leave 1/16 of a table to root's. Their programs leave 1/8, so a user can
 * still log in to end them. */
#define LOGIN_RESERVED_SHARE 16

#endif
