/* The end of a process that serves objects and has not saved them (include/world/object_servers.h).
 *
 * Promises:
 * - It is a crash point, an event, and a notice until the owner acknowledges it. The process stays
 *   for the crash point as the interpreter does (loss.h), unless the OOM killer takes its memory.
 * - In a world that starts from that point, it gets SERVER_SIGNAL_SAVE, and time to save.
 * - Ordinary users and containers together cause one such loss in SERVERS_USER_PAUSE_MS, and their
 *   crash point replaces no other. Their further servers just end. */
#ifndef OBJECTS_WORLD_PYTHON_SERVERS_H
#define OBJECTS_WORLD_PYTHON_SERVERS_H

#include <stdbool.h>
#include <stdint.h>

struct process;

/* prctl(SERVER_CONTROL, ...). */
int64_t servers_answer(uint64_t request, uint64_t argument);

/* The hooks `ending` and `survives` of objects/linux/entry/hooks.h. */
void servers_note_ending(struct process *process);
bool servers_hold_task(void);

/* In each round of the scheduler. Returns when something is due next. */
uint64_t servers_poll(uint64_t now_ns);
/* Call when the world starts a new history (objects/core/history.h). */
void servers_begin_history(void);
/* The owner has seen the loss: servers may start with their initial state. */
void servers_acknowledge(void);

#endif
