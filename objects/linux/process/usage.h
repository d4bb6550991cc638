/* Resource usage of tasks and processes, for getrusage(2), times(2), wait4(2) and /proc.
 *
 * CPU time is exact. Its split into user and system time is an estimate, as on Linux: slow system
 * calls and faults are timed, and a random sample of the fast ones. No counter ever falls. */
#ifndef OBJECTS_LINUX_PROCESS_USAGE_H
#define OBJECTS_LINUX_PROCESS_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#define NS_A_TICK 10000000ul /* 1 / sysconf(_SC_CLK_TCK) */

struct process;
struct task;

struct usage {
    uint64_t user_ns, system_ns;
    uint64_t faults;
    uint64_t waits, preemptions; /* voluntary and involuntary context switches */
    uint64_t reads, writes, read_bytes, written_bytes;
    uint64_t reserved;
};

/* High-water marks since the last execve(2). */
struct usage_peaks {
    uint64_t resident_pages, mapped_bytes;
};

struct usage usage_of_task(const struct task *task);
/* Includes its exited tasks. */
struct usage usage_of_process(const struct process *process);
/* RUSAGE_CHILDREN: the children that it has waited for. */
struct usage usage_of_children(const struct process *process);
struct usage usage_with_children(const struct process *process);
struct usage_peaks usage_peaks_of(const struct process *process);
/* When it was created, by CLOCK_BOOTTIME. */
uint64_t usage_start_ns(const struct process *process);

/* Writes the struct rusage of wait4(2), unless `at` is 0; zeros for NULL. False: a bad address. */
bool usage_give_of_child(const struct process *child, uint64_t at);

/* --- Events ----------------------------------------------------------------------------------- */

void usage_begin_process(const struct process *process);
void usage_begin_task(const struct task *task);
/* Around a system call or USAGE_FAULT of the current task. Cheap. */
#define USAGE_FAULT 511 /* no call has this number */
void usage_begin_call(const struct task *task, uint64_t number);
void usage_end_call(struct task *task, uint64_t number, int64_t result);
/* Counts a resolved page fault. */
void usage_note_fault(void);
/* Call after adding the time slice to task->cpu_ns. */
void usage_end_turn(struct task *task);
/* Accounts the current task's time slice so far. */
void usage_update(const struct task *task);
/* Adds user time on another core, also to task->cpu_ns. */
void usage_charge_lent(struct task *task, uint64_t ns);
void usage_end_task(const struct task *task);
/* Credits the parent with the usage of a child that it has waited for. */
void usage_reap(struct process *parent, const struct process *child);

#endif
