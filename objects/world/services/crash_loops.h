/* Finds units and containers in a crash loop, and names them in a notice for the node.
 *
 * A loop begins with CRASH_LOOP_RESTARTS restarts, between which the service never ran for
 * CRASH_LOOP_STEADY_S. It ends when the service runs for that long, or is stopped or removed. A
 * service that its manager has given up stays in the list while it is failed.
 *
 * The counts come from the supervisors' state files, so those of earlier releases are covered. */
#ifndef OBJECTS_WORLD_SERVICES_CRASH_LOOPS_H
#define OBJECTS_WORLD_SERVICES_CRASH_LOOPS_H

#include <stdint.h>

/* In each round of the scheduler. Returns the next deadline: none, unless a service has just
 * restarted. */
uint64_t crash_loops_poll(uint64_t now_ns);

#endif
