/* A service as a unit of systemd or of the built-in manager, which keeps its log, reports its
 * failure to `status`, and starts it at boot. A unit holds names and numbers, but no user's text. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_UNIT_H
#define OBJECTS_PROGRAMS_CONTAINER_UNIT_H

#include "objects/programs/container/spec.h"

/* Waits while systemd is starting. */
bool unit_manager_is_systemd(void);

/* Writing and removing take effect with units_reload. */
void unit_write(const struct spec *spec);
void unit_remove(const struct spec *spec);
void units_reload(void);
/* Whether it starts at boot. */
void unit_enable(const struct spec *spec, bool starts);

/* Returns when the supervisor has a process, which may not have run yet. */
void unit_start(const struct spec *spec);
/* Stops them in parallel, and waits. */
void units_stop(const struct list *services);
/* Prints the log's last lines to standard error. */
void unit_print_log(const struct spec *spec);

#endif
