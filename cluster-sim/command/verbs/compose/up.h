/* Makes a cluster run what a Compose file describes: `up`, `compose up` and `compose run`. */
#ifndef EIDOLON_COMMAND_VERBS_COMPOSE_UP_H
#define EIDOLON_COMMAND_VERBS_COMPOSE_UP_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/verbs/compose/plan.h"

/* Zeros mean `docker compose up -d`. */
struct up_request {
    const char *directory;           /* DIR */
    const struct arguments *sizes;   /* of a command with the options of place.h, or NULL */
    const char *const *services;     /* up to a NULL, with their dependencies; NULL or empty: all */
    const char *unstarted;           /* is created, and its dependencies are awaited; or NULL */
    const char *pull;                /* in place of the file's policies, or NULL */
    const char *timeout_s, *grace_s; /* to wait for the start, and for a stop; or NULL */
    enum { UP_BUILD_MISSING, UP_BUILD_ALWAYS, UP_BUILD_NEVER } build;
    enum { UP_RECREATE_CHANGED, UP_RECREATE_NAMED, UP_RECREATE_ALL, UP_RECREATE_NONE } recreate;
    bool refreshes; /* without a policy, the registry is asked first */
    bool no_deps, no_start, waits, removes_orphans, may_replace;
};

/* `plan` has its project and `cluster`, which is entered or zeros. Creates and starts the cluster
 * if needed, and holds its Compose lock meanwhile. Afterwards the plan has only the chosen
 * services. Prints only to standard error. Failures are reported. */
MUST_CHECK enum outcome up_run(struct plan *plan, const struct up_request *request);

/* Prints where clients reach the plan's services. */
void up_print_ports(const struct plan *plan);

#endif
