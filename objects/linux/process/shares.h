/* Users share the processor equally, however many threads each has.
 *
 * Threads run in the order of the run queue, but those of a user who has computed more than another
 * waiting user are passed over. So a thread waits for its own user's threads, and for about one
 * turn of each other user. The real user id counts; the world's own threads count as root's.
 * Real-time threads (realtime.h) are outside of this.
 *
 * A user's threads of one positive nice level (nice.h) together yield to other users as one such
 * thread would. That does not delay the user's other threads. No level raises a user's share. */
#ifndef OBJECTS_LINUX_PROCESS_SHARES_H
#define OBJECTS_LINUX_PROCESS_SHARES_H

#include <stdint.h>

struct task;
struct thread;

/* In each round of the scheduler, before it chooses. O(runnable threads). It writes nothing while
 * only one user has runnable threads. */
void shares_poll(uint64_t now_ns);
/* Before `thread` runs. */
void shares_note_turn(const struct thread *thread);
/* The task has run on another core. */
void shares_charge_lent(const struct task *task, uint64_t ns);
/* How much more its user, or its user's threads of its level, have computed than others. */
uint64_t shares_lead_ns(const struct task *task);

#endif
