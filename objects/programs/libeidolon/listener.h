/* A listening socket and its name. It is prepared under a temporary name and then renamed, so the
 * real name never has the wrong permissions, and refuses connections only if its server is dead. */
#ifndef OBJECTS_LIBEIDOLON_LISTENER_H
#define OBJECTS_LIBEIDOLON_LISTENER_H

#include <sys/stat.h>

#include "objects/programs/libeidolon/eidolon.h"

/* All zero is a closed one. Both paths are absolute. */
struct listener {
    char *path;
    char *temporary; /* NULL unless it is open */
    int fd;
    struct stat file;
};

/* Listens beside `path`. Call listener_close after any failure. */
bool listener_open(struct listener *listener, const char *path, mode_t mode,
                   struct eidolon_error *error);

/* Takes the name, if that is unused or a dead server's socket. */
bool listener_publish(struct listener *listener, struct eidolon_error *error);

/* Copies owner, mode and ACL from the socket that has the name now. */
bool listener_inherit(struct listener *listener, struct eidolon_error *error);

bool listener_has_name(const struct listener *listener);

/* Exchanges what has the name with the socket at `other`. A second call undoes it. */
bool listener_exchange(const struct listener *listener, const char *other,
                       struct eidolon_error *error);

/* Also removes the names that are still its own. */
void listener_close(struct listener *listener);

/* Removes the sockets that dead servers of this user have left in token_directory(). */
void listener_sweep(void);

#endif
