/* Starts the services that do not run, each when its dependencies allow, and waits for all. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_ROLLOUT_H
#define OBJECTS_PROGRAMS_CONTAINER_ROLLOUT_H

#include "objects/programs/container/spec.h"

/* Returns 0, CONTAINER_TIMED_OUT after `timeout_s` unless that is 0, or CONTAINER_FAILED: a service
 * failed or a signal came, which is reported. What was started keeps running. Signals are blocked. */
int rollout_run(const struct specs *specs, int64_t timeout_s);

#endif
