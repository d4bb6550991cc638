/* Unix sockets at paths of any length, and deadlines. Failures set errno. */
#ifndef OBJECTS_LIBEIDOLON_SOCKETS_H
#define OBJECTS_LIBEIDOLON_SOCKETS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define NO_DEADLINE INT64_MAX
#define NO_UID ((uid_t)-1)

/* Returns a blocking socket, or -1. Unless it `waits`, a full backlog gives EAGAIN. */
int socket_connect(const char *path, bool waits);

/* Returns a nonblocking socket, or -1. Its mode is never more than 0600. `path` is absolute, and
 * its last component is short. */
int socket_listen(const char *path);

/* NO_UID on failure. */
uid_t socket_peer(int fd);

/* A negative timeout is NO_DEADLINE, which reads no clock. */
int64_t deadline_after(int timeout_ms);
int deadline_left_ms(int64_t deadline);

/* Waits for events of poll(2). False once the deadline has passed. */
bool socket_wait(int fd, short events, int64_t deadline);

#endif
