/* Unix sockets at paths that other users may control. Paths are absolute. Functions that return a
 * descriptor return a nonblocking one, or -1 with errno. */
#ifndef OBJECTS_PROGRAMS_RELAY_SOCKETS_H
#define OBJECTS_PROGRAMS_RELAY_SOCKETS_H

#include <stdbool.h>
#include <sys/stat.h>

#define REFERENCES "/usr/lib/eidolon/references"

/* These three follow no symbolic link. False: see errno. */
bool socket_stat(const char *path, struct stat *facts);
/* EPERM: the socket is not that owner's, or has a second name. */
int socket_connect(const char *path, uid_t owner);
/* Replaces a socket on which nobody listens. If that was root's, its group and mode are kept. */
int socket_listen_safely(const char *path);

/* For paths below root's own directories. It replaces whatever has that name. */
int socket_listen(const char *path, mode_t mode);
int socket_connect_plain(const char *path);

bool reference_is_valid(const char *token);
/* Connects to the server of a valid token. EPERM: another user has taken its name. */
int reference_connect(const char *token);

/* Sets the user that SO_PEERCRED reports for new connections. Files are still accessed as root. */
void socket_appear_as(uid_t user);

/* (uid_t)-1 if it is unknown. */
uid_t socket_peer(int fd);
/* Like strerror, for the errors above. */
const char *socket_error(int error);

#endif
