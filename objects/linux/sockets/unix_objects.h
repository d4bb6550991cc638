/* Sockets that stand for objects of the world's Python (objects/python/root/calls.py).
 *
 * No socket is bound to them. A connection to any of them arrives at the one listener of
 * OBJECTS_LISTENER, after the usual permission check. The accepted socket's abstract name says what
 * the caller has connected to:
 *
 *   INODE        a socket whose device number is OBJECT_SOCKET_DEVICE
 *   INODE/NAME   a missing name in a directory with OBJECTS_UNLISTED_ATTRIBUTE, which has more
 *                objects than there was memory for sockets; it needs CAP_DAC_OVERRIDE
 *
 * Interpreters survive live updates, so these never change. */
#ifndef OBJECTS_LINUX_SOCKETS_UNIX_OBJECTS_H
#define OBJECTS_LINUX_SOCKETS_UNIX_OBJECTS_H

#define OBJECTS_LISTENER "/usr/lib/eidolon/objects"
#define OBJECTS_UNLISTED_ATTRIBUTE "trusted.eidolon.objects"

struct address;
struct end;
struct path_lookup;

/* Returns the listener for the object that `lookup` has found, and writes the accepted socket's
 * name. NULL: it is no object, or the interpreter does not run. */
struct end *unix_object_listener(const struct path_lookup *lookup, struct address *name);

#endif
