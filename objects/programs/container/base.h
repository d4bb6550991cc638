/* Errors, time and processes, for all of the runtime. A failure ends the process that meets it. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_BASE_H
#define OBJECTS_PROGRAMS_CONTAINER_BASE_H

#include <stdint.h>
#include <sys/types.h>

/* A line on standard error. */
__attribute__((format(printf, 1, 2))) void say(const char *format, ...);
/* Likewise, then exits with CONTAINER_FAILED. */
__attribute__((format(printf, 1, 2))) _Noreturn void die(const char *format, ...);
/* Returns `result`. If that is negative, dies with "cannot ...: " and the text of errno. */
__attribute__((format(printf, 2, 3))) int must(long result, const char *format, ...);

int64_t monotonic_ms(void);
/* A time of the Compose file, made longer if the node is emulated. */
int64_t allow_for_emulation(int64_t ms);

/* Of a wait status, as a shell has it. */
int exit_code_of(int status);
int await_exit(pid_t child);
/* SIG_BLOCK or SIG_UNBLOCK. */
void mask_all_signals(int how);
/* Passes all signals, which are blocked, on to `target` as kill(2) takes it, and reaps all
 * children, until `child` has ended. Returns its exit code. */
int relay_signals(pid_t child, pid_t target);

#endif
