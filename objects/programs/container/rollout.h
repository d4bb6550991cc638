/* Starts the services that do not run, each when its dependencies allow, and waits for all. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_ROLLOUT_H
#define OBJECTS_PROGRAMS_CONTAINER_ROLLOUT_H

#include "objects/programs/container/spec.h"

enum { ROLLOUT_INTERRUPTED = -1 };

struct rollout_goal {
    int64_t timeout_s;     /* 0: none */
    bool only_starts;      /* waits for health or completion only where another service does */
    bool allows_exits;     /* with that: even of a program that cannot be executed */
    bool ignores_needs;    /* starts all at once */
    const char *unstarted; /* a service whose dependencies are only awaited; or NULL */
};

/* Signals must be blocked. Returns the exit code, or ROLLOUT_INTERRUPTED after a signal. */
int rollout_run(const struct specs *specs, const struct rollout_goal *goal);
/* Whether one of `specs` waits for its completion. */
bool rollout_is_job(const struct specs *specs, const struct spec *spec);

#endif
