/* The one Unix datagram socket that the world itself reads. Its reader runs within the sender's
 * system call, so nothing is queued, no sender waits, and the sender still exists. */
#ifndef OBJECTS_LINUX_SOCKETS_UNIX_SINK_H
#define OBJECTS_LINUX_SOCKETS_UNIX_SINK_H

#include <stdbool.h>
#include <stddef.h>

struct end;
struct inode;

/* Must not wait. `data` is borrowed. */
typedef void unix_sink_reader(const void *data, size_t bytes);

/* Bind it to `path`, which fits into an address, in place of what is there. All may send to it.
 * `reader` is a gate. False: there is no memory, or the name cannot be made. */
bool unix_sink_bind(const char *path, unix_sink_reader *reader);

/* Is it bound to `inode`, which may be NULL? */
bool unix_sink_is_at(const struct inode *inode);

/* Deliver a datagram. False: `to` is another socket. */
bool unix_sink_take(const struct end *to, const void *data, size_t bytes);

#endif
