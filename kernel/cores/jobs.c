/* A place in the queue goes FREE -> QUEUED (core 0) -> RUNNING -> DONE (another core), and from
 * QUEUED or DONE back to FREE (core 0). Only QUEUED is contended. */
#include "kernel/cores/jobs.h"

#include <stdatomic.h>

#include "include/check.h"
#include "kernel/cores/hardware.h"

/* The state of a queued job is QUEUED plus the number of jobs before it. */
enum { FREE, RUNNING, DONE, QUEUED };

static struct {
    _Atomic uint64_t states[MACHINE_JOBS_MAX];
    struct machine_job *jobs[MACHINE_JOBS_MAX];
    uint64_t submitted;
    _Atomic uint32_t idle; /* a bit for each core that found no job, and was not woken since */
} queue;

static void submit(void *context, struct machine_job *job)
{
    (void)context;
    for (job->place = 0; atomic_load(&queue.states[job->place]) != FREE; job->place++) {
        CHECK(job->place + 1 < MACHINE_JOBS_MAX);
    }
    queue.jobs[job->place] = job;
    atomic_store(&queue.states[job->place], QUEUED + queue.submitted++);
    const uint32_t idle = atomic_load(&queue.idle);
    if (idle != 0) { /* the last one is the least likely to have got a thread meanwhile */
        const unsigned core = 31 - (unsigned)__builtin_clz(idle);
        atomic_fetch_and(&queue.idle, ~(1u << core));
        core_wake(core);
    }
}

static enum machine_job_state reclaim(void *context, struct machine_job *job)
{
    (void)context;
    uint64_t state = atomic_load(&queue.states[job->place]);
    CHECK(state != FREE);
    if (state == RUNNING ||
        !atomic_compare_exchange_strong(&queue.states[job->place], &state, FREE)) {
        return MACHINE_JOB_RUNNING;
    }
    return state == DONE ? MACHINE_JOB_DONE : MACHINE_JOB_NOT_BEGUN;
}

void jobs_attach(struct machine *machine)
{
    if (core_count() > 1) {
        atomic_store(&queue.idle, (1u << core_count()) - 2);
        machine->job_submit = submit;
        machine->job_reclaim = reclaim;
    }
}

bool jobs_core_step(unsigned core)
{
    uint64_t oldest = UINT64_MAX;
    unsigned place = 0;
    atomic_fetch_or(&queue.idle, 1u << core); /* before the search, or a wake-up is lost */
    for (unsigned at = 0; at < MACHINE_JOBS_MAX; at++) {
        const uint64_t state = atomic_load(&queue.states[at]);
        if (state >= QUEUED && state < oldest) {
            oldest = state;
            place = at;
        }
    }
    if (oldest == UINT64_MAX) {
        return false;
    }
    atomic_fetch_and(&queue.idle, ~(1u << core));
    if (atomic_compare_exchange_strong(&queue.states[place], &oldest, RUNNING)) {
        queue.jobs[place]->run(queue.jobs[place]);
        atomic_store(&queue.states[place], DONE);
    }
    return true;
}
