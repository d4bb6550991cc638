/* Starts the system's own systemd as a container manager would, and asks it questions. All that is
 * set for it stands in /run, so each boot has the settings of the present release, and /etc
 * overrides them. A function that returns an int returns an exit code. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_H

#include <stdbool.h>

/* Mount an empty /run, and put the settings and the generators (systemd_generator.h) there. */
void systemd_prepare(void);
/* Returns only if it cannot be executed. */
int systemd_execute(void);

/* Was the system booted with it? */
bool systemd_runs(void);

/* Run one of its programs to the end. `words` end with NULL; `output` is a descriptor. */
int systemd_call(const char *const *words, int output);

/* Become `systemctl is-system-running --wait`. */
int systemd_await(void);
/* Print a unit's messages from the journal. */
int systemd_print_log(const char *name);

#endif
