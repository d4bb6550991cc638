/* The life and the event loop of the server. These functions are what requests need of it. */
#ifndef OBJECTS_LIBEIDOLON_SERVER_H
#define OBJECTS_LIBEIDOLON_SERVER_H

#include "objects/programs/libeidolon/registry.h"

/* UID-SERVER, or NULL. The first call creates the socket for references. */
const char *server_name(struct eidolon_error *error);

/* The absolute path of EIDOLON_MAIN. */
const char *server_path(void);

/* Whether a request may start now. */
bool server_admits(const struct user *user, const char *method, struct eidolon_error *error);

/* The result of rpc.handover. NULL if memory is short. */
json_t *server_export(void);

/* Gives both names to the sockets at these paths, or neither. `references_path` may be NULL. */
bool server_retire(const char *path, const char *references_path, struct eidolon_error *error);

#endif
