/* The CPUs that programs see. They are numbers, and are not tied to the node's cores.
 *
 * 1. The world's count is the cluster's setting. It only grows until a reboot.
 * 2. A process keeps the count from its execve(2), and passes it on at fork(2).
 * 3. A task runs under one number of its affinity mask. No two tasks run at once under the same
 *    number (lending.h). */
#ifndef OBJECTS_LINUX_PROCESS_CPUS_H
#define OBJECTS_LINUX_PROCESS_CPUS_H

#include <stdbool.h>
#include <stdint.h>

struct process;
struct task;

struct cpu_times {
    uint64_t user_ns, nice_ns, system_ns, idle_ns;
};

/* From 1 to ABI_CORES_MAX. */
unsigned cpus_count(void);
/* For NULL, the world's count. */
unsigned cpus_count_of(const struct process *process);
/* The affinity mask, within its process's count. Never 0. The current number is task->cpu. */
uint32_t cpus_mask_of(const struct task *task);

/* load.c has these two. For `cpu` below cpus_count(). No time ever falls. */
struct cpu_times cpus_times(unsigned cpu);
/* Whether programs that would gain from more cores have waited for one for several seconds. */
bool cpus_are_short(void);

/* The number under which a task last ran on core 0. */
unsigned cpus_current(void);
/* Keeps or changes task->cpu, to a number of its mask. If possible, that is not in `taken`. */
void cpus_choose(struct task *task, uint32_t taken);
/* Makes task->cpu the number of core 0. */
void cpus_enter(const struct task *task);

/* These read the cluster's setting. */
void cpus_note_resume(void);
void cpus_note_reboot(void);
void cpus_note_exec(struct process *process);

#endif
