/* Error, time and process helpers. Errors are fatal. */
#ifndef OBJECTS_PROGRAMS_COMMON_BASE_H
#define OBJECTS_PROGRAMS_COMMON_BASE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define CAPABILITY_VERSION_3 0x20080522 /* of capset(2) */

/* Prints a line to standard error. */
__attribute__((format(printf, 1, 2))) void say(const char *format, ...);
/* Prints it, then exits with CONTAINER_FAILED. */
__attribute__((format(printf, 1, 2))) _Noreturn void die(const char *format, ...);
/* Returns `result`. If that is negative, dies with "cannot ...: " and the text of errno. */
__attribute__((format(printf, 2, 3))) int must(long result, const char *format, ...);
/* If set, both call it before they exit. It may exit in another way. */
extern void (*before_failure)(void);

int64_t monotonic_ms(void);
/* Extends a duration from the Compose file if the node is emulated. */
int64_t allow_for_emulation(int64_t ms);

/* Converts a wait status as a shell does. */
int exit_code_of(int status);
int await_exit(pid_t child);
/* Copies a pipe to standard error until its end. False: it had nothing. */
bool relay_errors(int pipe);
/* SIG_BLOCK or SIG_UNBLOCK. */
void mask_all_signals(int how);
/* Forwards all signals, which must be blocked, to `target` (as in kill(2)), and reaps children
 * until `child` exits. Returns its exit code. */
int relay_signals(pid_t child, pid_t target);

#endif
