/* CPU statistics and the load average, for /proc/stat and /proc/loadavg. They are updated in
 * scheduler rounds that happen anyway, so an idle world stays idle. */
#ifndef OBJECTS_LINUX_PROCESS_LOAD_H
#define OBJECTS_LINUX_PROCESS_LOAD_H

#include <stdbool.h>
#include <stdint.h>

#define LOAD_ONE 65536u /* a load of 1, as in sysinfo(2) */

struct task;

/* The times are those of CPU 0: see cpus_times. */
struct load_counters {
    uint64_t user_ns, nice_ns;
    uint64_t system_ns; /* with the world's own threads */
    uint64_t idle_ns;   /* rounds in which no thread ran */
    uint64_t switches, forks, faults, oom_kills;
    uint64_t open_files; /* without those that earlier releases opened */
    int last_id;         /* of the newest task */
    uint64_t reserved[4];
};

/* Callers increment the counters directly. */
struct load_counters *load_counters(void);
/* Over 1, 5 and 15 minutes. */
const uint32_t *load_averages(void);
/* Returns how many tasks there are. */
unsigned load_count_tasks(unsigned *runnable);

/* From the scheduler: a round begins; a thread runs in it. */
void load_poll(uint64_t now_ns);
void load_note_turn(void);
/* Accounts the CPU time that a task used in this round. */
void load_charge(const struct task *task, uint64_t user_ns, uint64_t system_ns);
/* Likewise on another core. */
void load_charge_lent(const struct task *task, uint64_t user_ns);
/* When cpus_are_short may end without any other event, or ABI_NEVER. */
uint64_t load_due_ns(void);

#endif
