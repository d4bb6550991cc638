/* Threads that compute are lent to the node's other cores (include/abi/cores.h). This is the
 * mechanism; balance.h decides which threads, and for how long.
 *
 * 1. A task lends itself, at the end of an entry. Its thread is then parked.
 * 2. Whatever wakes it recalls it, before a program runs on core 0 again.
 * 3. Each CPU number has one slot. The task on core 0 has a number whose slot is free.
 * 4. A loan is recorded before ABI_CALL_LEND, and erased after ABI_CALL_RECALL. So a resume or an
 *    undo between any two instructions leaves at worst a thread that is stopped in its slot. The
 *    next round of the scheduler recalls it. */
#ifndef OBJECTS_LINUX_PROCESS_LENDING_H
#define OBJECTS_LINUX_PROCESS_LENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/cores.h"

struct task;

struct loan {
    struct task *task;
    uint64_t began_ns;
    uint64_t charged_ns; /* of the time since then, to the task */
    uint64_t reserved;
};

/* Runs the current task on another core, under task->cpu, until it is recalled and has core 0
 * again. Returns an enum abi_return, or -1 if no core has taken it. */
int lending_run(struct task *task);

/* These do not yield. The threads stay on core 0 until the caller does. */
void lending_recall(const struct task *task);
void lending_recall_space(uint64_t root);
void lending_recall_all(void);
void lending_recall_woken(void);
/* Those whose cores have stopped them. They go to the front of the run queue. */
void lending_recall_returned(void);

/* The task is about to run on core 0, or has a new affinity mask: establishes rule 3. */
void lending_enter(struct task *task);

/* The CPU numbers of all loans, as a mask. */
uint32_t lending_cpus(void);
/* Iterates over the loans: pass NULL first. The previous one may have been recalled. */
const struct loan *loans_next(const struct loan *previous);
/* The clean pages that it has written to, as far as the kernel has reported them. */
uint32_t loan_dirtied_pages(const struct loan *loan);
bool lending_has(const struct task *task);
bool lending_poll_is_due(void);
/* If the task is lent, brings its CPU time up to date. */
void lending_charge(const struct task *task);

#endif
