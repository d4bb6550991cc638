/* Load balancing: which threads are lent to other cores (lending.h), and for how long.
 *
 * - A task earns credit by user time, and pays for each system call, fault and loan. It is
 *   lent while it has credit, a core is free, and a waiting thread can run beside it.
 * - Never lent: real-time threads, traced ones, the world's own Python with its control tasks,
 *   paced writers (throttle.h), and under emulation those whose code another thread can write.
 * - The CPU number of a pinned real-time thread is not lent, so that it need not wait for a recall.
 * - While more threads compute than there are cores, a loan lasts for one time slice. shares.h and
 *   nice.h count its time, and choose the next thread. */
#ifndef OBJECTS_LINUX_PROCESS_BALANCE_H
#define OBJECTS_LINUX_PROCESS_BALANCE_H

#include <stdbool.h>
#include <stdint.h>

struct registers;
struct task;

/* Last in an entry. The current task may run on another core before this returns. */
void balance_end_entry(struct task *task, struct registers *registers);
/* First in a tick. True: the task has made way by running on another core, and need not yield. */
bool balance_begin_tick(struct registers *registers);

void balance_earn(struct task *task, uint64_t user_ns);
void balance_end_loan(struct task *task, uint64_t ran_ns);

/* In each round of the scheduler. First: notices a resume or an undo. */
void balance_begin_round(void);
/* Before shares_poll: ends loans. Returns when it is due again, or ABI_NEVER. */
uint64_t balance_poll(uint64_t now_ns);
/* After nice_poll: changes their choice if that would leave a core idle. */
void balance_choose(void);

/* Whether threads were lent recently. */
bool balance_is_active(void);
/* How much of the least lead among waiting threads is kept, as lent ones may have had less. */
uint64_t balance_lag_ns(uint64_t least_ns);
/* Whether the first two waiting threads could run at once, if the node had another core. */
bool balance_lacks_core(void);

#endif
