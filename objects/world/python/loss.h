/* The end of the shared interpreter, and with it the loss of its objects.
 *
 * Promises:
 * - Whatever ends it, its tasks and its memory stay until the cluster has a crash point
 *   (include/abi/crashes.h), has refused one, or has been asked for PYTHON_CRASH_POINT_WAIT_MS.
 * - The end is an event, and a notice until the objects are restored or the owner acknowledges it.
 * - If it had objects below `root`, PYTHON_LOST_OBJECTS exists for as long as that notice.
 * - The first crash point since then is not replaced.
 * - A world that starts from a crash point has its interpreter back (revival.h).
 * - An upgrade ends it only with a crash point. Until that is finished or acknowledged, only
 *   OBJECT_RESTORE_SESSION runs Python, so no program sees half the files or an empty `root`.
 *
 * This asks nothing of the interpreter, so it also holds for that of an earlier release. */
#ifndef OBJECTS_WORLD_PYTHON_LOSS_H
#define OBJECTS_WORLD_PYTHON_LOSS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct process;
struct session;

/* A shared interpreter starts. Until loss_note_use it has nothing to lose. */
void loss_note_start(void);
void loss_note_use(void);
bool loss_is_used(void);

/* The hooks `ending` and `survives` of objects/linux/entry/hooks.h. */
void loss_begin(struct process *process);
bool loss_hold_task(void);

/* In each round of the scheduler. Returns when something is due next. */
uint64_t loss_poll(uint64_t now_ns);
/* Call when the world starts a new history (objects/core/history.h). */
void loss_begin_history(void);

/* An interpreter has ended, the shared one or a plant's. Logs that, and writes a sentence for its
 * sessions, without a newline. */
void loss_report(const struct process *process, char *sentence, size_t bytes);
/* PYTHON_CRASHED, for the current task. */
int64_t loss_report_crash(uint64_t signal, uint64_t buffer, uint64_t bytes);

/* The requests of include/world/object_upgrade.h. Each returns its refusal, or NULL. */
const char *loss_begin_upgrade(void);
const char *loss_query_upgrade(void);
void loss_finish_upgrade(void);

bool loss_is_upgrading(void);
/* Why `session` cannot start a job now, as a line; or NULL. */
const char *loss_refusal_for(const struct session *session);

/* ABI_CALL_CRASH_EVENT, truncated to fit. */
void loss_log_event(const char *sentence, bool is_loss);
/* The crash point that the notice names, or 0. */
uint32_t loss_point(void);
/* Whether PYTHON_LOST_OBJECTS exists. */
bool loss_bars_root(void);
/* The files have just arrived, as in a cold reboot. Objects that they mention are lost. */
void loss_note_arrival(void);
/* True once after PYTHON_LOST_OBJECTS has been removed. */
bool loss_take_news(void);

/* The owner has seen the loss. */
void loss_acknowledge(void);
/* The objects of this restore point are back. */
void loss_note_restored(uint64_t number);

#endif
