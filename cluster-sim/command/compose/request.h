/* What the user asks of `up`. */
#ifndef EIDOLON_COMMAND_COMPOSE_REQUEST_H
#define EIDOLON_COMMAND_COMPOSE_REQUEST_H

#include "cluster-sim/command/base/arguments.h"

/* Zeros mean `docker compose up -d`. */
struct up_request {
    const char *directory;           /* DIR */
    const struct arguments *sizes;   /* of a command with the options of place.h, or NULL */
    const char *const *services;     /* up to a NULL, with their dependencies; NULL or empty: all */
    const struct one_off *one_off;   /* is created, and its dependencies are awaited; or NULL */
    const char *pull;                /* in place of the file's policies, or NULL */
    const char *timeout_s, *grace_s; /* to wait for the start, and for a stop; or NULL */
    enum { UP_BUILD_MISSING, UP_BUILD_ALWAYS, UP_BUILD_NEVER } build;
    enum {
        UP_RECREATE_CHANGED,
        UP_RECREATE_NAMED,
        UP_RECREATE_DEPENDENCIES,
        UP_RECREATE_ALL,
        UP_RECREATE_NONE
    } recreate;
    bool refreshes;     /* without a policy, the registry is asked first */
    const char *listen; /* --listen, or NULL */
    bool no_deps, no_start, waits, removes_orphans, ignores_orphans, may_replace;
    bool renews_volumes; /* a new container gets new anonymous volumes */
    bool aborts;         /* the caller then acts on exit codes */
    bool is_attached;    /* an interrupt stops the services */
};

#endif
