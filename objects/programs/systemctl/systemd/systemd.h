/* Starts the distribution's systemd as a container manager would, and queries it. Our settings are
 * all in /run, so each boot gets those of the current release, and /etc overrides them. An int
 * result is an exit code. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SYSTEMD_H

#include <stdbool.h>

/* Mount an empty /run, and put the settings and the generators (systemd/generator.h) there. */
void systemd_prepare(void);
/* Returns only if it cannot be executed. */
int systemd_execute(void);

/* Was the system booted with it? */
bool systemd_runs(void);

/* Run one of its programs to the end. `words` end with NULL; `output` is a descriptor. */
int systemd_call(const char *const *words, int output);

/* Executes `systemctl is-system-running --wait`, once systemd listens. It has no timeout. */
int systemd_await(void);
/* Print a unit's messages from the journal. */
int systemd_print_log(const char *name, const char *lines, bool follows);

#endif
