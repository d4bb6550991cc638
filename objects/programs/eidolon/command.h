/* What the subcommands of `eidolon` inside a world share. Each gets the arguments after its name,
 * which end with NULL, and returns the exit status. */
#ifndef OBJECTS_PROGRAMS_EIDOLON_COMMAND_H
#define OBJECTS_PROGRAMS_EIDOLON_COMMAND_H

#include "objects/programs/libeidolon/eidolon.h"

/* As on the workstation. */
enum { COMMAND_FAILED = 1, COMMAND_USAGE = 2, COMMAND_TIMED_OUT = 5 };

/* Prints "eidolon: " and the message, without control characters. Returns `status`. */
int command_fail(int status, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints the type and the message, and returns the exit status. */
int command_report(const struct eidolon_error *error);

/* `object` is a path, a token, or the JSON of a reference. */
struct eidolon_proxy *command_connect(const char *object, int timeout_ms,
                                      struct eidolon_error *error);

int command_call(int count, char **arguments);

#endif
