/* Recovery from defects of the world's own code: a fault, a failed check, a call that never returns.
 * This module defines world_defect and world_overdue of objects/core/console.h.
 *
 *   1. The open epoch is undone (ABI_CALL_UNDO). No output of it has left, and the state is as
 *      before the defect. A note that survives the undo names the process at work, which is killed.
 *      If there was none, the waiting frames are dropped and the connection at work is reset.
 *   2. If the last freeze fell into the failing call, undoing it does not help, and the kernel
 *      refuses after some tries. The call is then abandoned where it stands, as after an oops of
 *      Linux. The process is killed, and the world counts as damaged (health.h). A call that never
 *      returns always ends this way.
 *   3. The world stops if even that is impossible, or at the third defect within a minute that had
 *      neither a process nor a packet as its cause.
 *
 * Each defect is reported as an event. */
#ifndef OBJECTS_WORLD_DEFECTS_H
#define OBJECTS_WORLD_DEFECTS_H

#include <stdbool.h>
#include <stdint.h>

/* Enable the kernel's fault forwarding and watchdog, at first boot and after a live update. */
void defects_start(void);
/* First in each round of the scheduler. */
void defects_poll(void);
/* `undone` of struct syscall_hooks. */
bool defects_forbid_call(uint64_t number);

#endif
