/* The names of system calls and of their groups, as SystemCallFilter= has them. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_CALL_NAMES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_CALL_NAMES_H

#include <stdbool.h>
#include <stdint.h>

#define CALL_NUMBERS 512 /* all are below it */

/* Sets `values[number]` for a call, or for each of an `@group`. An unknown call may be one of
 * another architecture, and is skipped. False: there is no such group. */
bool call_names_set(const char *name, uint32_t *values, uint32_t value);

#endif
