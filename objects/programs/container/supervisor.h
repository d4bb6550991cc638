/* `container run NAME`, the main process of a service's unit. It owns the network namespace, starts
 * the container, restarts it by its policy, and stops it on SIGTERM. It sleeps in between. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_SUPERVISOR_H
#define OBJECTS_PROGRAMS_CONTAINER_SUPERVISOR_H

/* Returns the program's last exit code, or 0 if it was stopped. */
int supervisor_run(const char *name);

#endif
