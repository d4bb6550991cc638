/* The simulator's parts for nodes with several cores. sim.h includes this. In a scenario without
 * threads, the hooks here do nothing and draw no random number. */
#ifndef EIDOLON_CLUSTER_SIM_CORES_H
#define EIDOLON_CLUSTER_SIM_CORES_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"
#include "kernel/cores/hardware.h"

struct sim;
struct sim_node;

enum {
    SIM_CORES_MAX = 4,
    SIM_THREADS = 4,
    SIM_THREAD_PAGES_MAX = 600,
    SIM_TLB_ENTRIES = 64,
};

/* The scenario's settings, and what has happened. */
struct sim_parallel {
    uint32_t thread_pages; /* of each thread; 0: the scenario has no threads */
    unsigned late_one_of;  /* of a core's interrupts; 0: cores are never late */
    bool limits_outages;
    bool all_have_cores; /* otherwise a node sometimes boots with one */
    uint64_t accesses, late_stops, audits, jobs;
    char situations[128]; /* that lent threads have met, as words */
};

/* --- cores.c: kernel/cores/hardware.h, with a coroutine for each core --- */

/* At each boot: before node_create, and after it. */
void sim_cores_choose(struct sim_node *node);
void sim_cores_attach(struct sim_node *node);
void sim_cores_drop(struct sim_node *node);
/* After node_tick. */
void sim_cores_poll(struct sim_node *node);
/* Between two steps of the world, when core 0 does not hold the node lock. */
void sim_cores_interleave(struct sim_node *node);
/* A call of include/abi/cores.h. False: the world waits, and repeats it. */
bool sim_cores_call(struct sim_node *node, uint64_t number, uint64_t argument, uint64_t *result);
/* The node does something that no other core may do. */
void sim_cores_require_first(struct sim_node *node, const char *action);
void sim_cores_check_eviction(struct sim_node *node, uint32_t page);
/* Deschedules a core that is in ring 3. False: none is. */
bool sim_cores_hold_one(struct sim_node *node, uint64_t duration_ns);
/* Has a core been held for so long that the node may restart? */
bool sim_cores_are_stuck(const struct sim_node *node);

/* --- mmu.c: another core's view of memory --- */

struct sim_mmu {
    uint64_t root;
    struct sim_tlb_entry {
        uint64_t address, entry, frame_serial;
    } tlb[SIM_TLB_ENTRIES];
};

bool sim_mmu_caches(const struct sim_mmu *mmu, uint32_t page);
/* Executes one instruction. False: it traps, and `exit` says why. */
bool sim_mmu_execute(struct sim_node *node, struct sim_mmu *mmu, struct abi_program *thread,
                     uint8_t *fpu, struct user_exit *exit);

/* --- threads.c: what the threads compute --- */

struct sim_instruction {
    enum { SIM_COMPUTE, SIM_READ, SIM_WRITE, SIM_SYSCALL } kind;
    uint32_t page;
};

uint64_t sim_thread_slot(unsigned number);
unsigned sim_thread_space(unsigned number);
uint32_t sim_thread_page(unsigned number, uint32_t index);
unsigned sim_thread_number(const struct abi_program *thread);
void sim_thread_begin_batch(struct sim *sim, unsigned number, struct abi_slot *slot);
bool sim_thread_has_work(const struct abi_program *thread);
/* The longest time between two bursts of its instructions. */
uint64_t sim_thread_pace_ns(const struct abi_program *thread);
struct sim_instruction sim_thread_decode(const struct sim *sim, const struct abi_program *thread);
/* Completes that instruction. `frame` holds its page, if it has one. */
void sim_thread_retire(const struct sim *sim, struct abi_program *thread, uint8_t *fpu,
                       uint8_t *frame);
/* The thread is not lent: the registers in its slot must match its pages. */
void sim_thread_audit(struct sim_node *node, unsigned number);

/* --- scheduler.c: the world's code that lends the threads --- */

/* Part of the registers. The masks have a bit for each thread. */
struct sim_scheduler {
    uint64_t resumed, requests;
    uint32_t action, thread, operand;
    uint32_t mapped; /* pages, during the setup */
    uint32_t lent_mask, busy_mask, unaudited_mask;
};

/* Chooses an action. `requests`: served so far. False: the world may sleep. */
bool sim_scheduler_plan(struct sim_node *node, struct sim_scheduler *scheduler, uint64_t resumed,
                        uint64_t requests);
/* Continues the action or repeats a waiting call. False: there is neither. */
bool sim_scheduler_step(struct sim_node *node, struct sim_scheduler *scheduler);
/* In a quiet cluster: all threads have finished, and the node has their results. */
void sim_scheduler_check(struct sim_node *node);

/* --- jobs.c --- */

struct sim_job {
    struct machine_job *job; /* NULL: the entry is free */
    enum machine_job_state state;
    bool has_run;
    uint64_t due_ns; /* of its next state */
};

void sim_jobs_attach(struct sim_node *node);
void sim_jobs_advance(struct sim_node *node);

/* --- core_scenarios.c --- */

void sim_cores_prepare(struct sim *sim);
void sim_cores_full_prepare(struct sim *sim);
void sim_cores_large_prepare(struct sim *sim);
void sim_cores_paging_prepare(struct sim *sim);
void sim_cores_outages_prepare(struct sim *sim);
void sim_cores_held_prepare(struct sim *sim);
void sim_cores_held_run(struct sim *sim);
void sim_cores_note_situations(const struct sim_node *node);
void sim_cores_print(const struct sim *sim);

#endif
