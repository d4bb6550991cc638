/* Where a traced task stops. Each function acts on the current task.
 *
 * A task never stops inside a system call: only before it, on its way back to the program, and at
 * its end. All that it has yet to do is in its record (tracee.h). So a live update can drop its
 * stack, and the same function of the new code continues the stop.
 *
 *   stops_admit_call   call entry, seccomp
 *   stops_serve        fork, clone or exec event; vfork done; call exit; group stop, interrupt; signal
 *   stops_before_exit  exit event */
#ifndef OBJECTS_LINUX_TRACING_STOPS_H
#define OBJECTS_LINUX_TRACING_STOPS_H

#include <stdbool.h>
#include <stdint.h>

struct signal_info;
struct task;

/* For a task that is traced or has a seccomp mode. True: make the call whose number is in rax.
 * False: rax has its result. */
bool stops_admit_call(struct task *task);
/* clone(2) has made `child`. True: the call must not wait for it, as stops_serve will. */
bool stops_note_clone(struct task *child, uint64_t flags, int exit_signal);
/* execve(2) has succeeded. */
void stops_note_exec(struct task *task);
void stops_before_exit(struct task *task);

/* The rest is for signals_deliver, if `is_traced` is set. */

/* Goes through all stops that are due. True: the tracer wants the signal *info delivered. */
bool stops_serve(struct task *task, struct signal_info *info);
/* Shows a signal to the tracer; stops_serve must follow. False: there is no tracer. */
bool stops_offer_signal(struct task *task, const struct signal_info *info);
/* A signal handler is about to begin; stops_serve must follow. */
void stops_note_handler(struct task *task);
/* The program runs next. */
void stops_leave(struct task *task);

#endif
