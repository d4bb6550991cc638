/* A place in the queue goes FREE -> QUEUED (core 0) -> RUNNING -> DONE (another core), and from
 * QUEUED or DONE back to FREE (core 0). Only QUEUED is contended. */
#include "kernel/cores/jobs.h"

#include "include/check.h"
#include "kernel/cores/hardware.h"

/* The state of a queued job is QUEUED plus the number of jobs before it. */
enum { FREE, RUNNING, DONE, QUEUED };

static struct {
    uint64_t states[MACHINE_JOBS_MAX];
    struct machine_job *jobs[MACHINE_JOBS_MAX];
    uint64_t submitted;
    uint32_t idle; /* a bit for each core that found no job, and was not woken since */
} queue;

static uint64_t state_of(unsigned place)
{
    return __atomic_load_n(&queue.states[place], __ATOMIC_SEQ_CST);
}

static bool change_state(unsigned place, uint64_t from, uint64_t to)
{
    return __sync_bool_compare_and_swap(&queue.states[place], from, to);
}

static void submit(void *context, struct machine_job *job)
{
    (void)context;
    for (job->place = 0; state_of(job->place) != FREE; job->place++) {
        CHECK(job->place + 1 < MACHINE_JOBS_MAX);
    }
    queue.jobs[job->place] = job;
    __atomic_store_n(&queue.states[job->place], QUEUED + queue.submitted++, __ATOMIC_SEQ_CST);
    const uint32_t idle = __atomic_load_n(&queue.idle, __ATOMIC_SEQ_CST);
    if (idle != 0) { /* the last one is the least likely to have got a thread meanwhile */
        const unsigned core = 31 - (unsigned)__builtin_clz(idle);
        __atomic_fetch_and(&queue.idle, ~(1u << core), __ATOMIC_SEQ_CST);
        core_wake(core);
    }
}

static enum machine_job_state reclaim(void *context, struct machine_job *job)
{
    (void)context;
    uint64_t state = state_of(job->place);
    CHECK(state != FREE);
    if (state == RUNNING || !change_state(job->place, state, FREE)) {
        return MACHINE_JOB_RUNNING;
    }
    return state == DONE ? MACHINE_JOB_DONE : MACHINE_JOB_NOT_BEGUN;
}

void jobs_attach(struct machine *machine)
{
    if (core_count() > 1) {
        __atomic_store_n(&queue.idle, (1u << core_count()) - 2, __ATOMIC_SEQ_CST);
        machine->job_submit = submit;
        machine->job_reclaim = reclaim;
    }
}

bool jobs_core_step(unsigned core)
{
    uint64_t oldest = UINT64_MAX;
    unsigned place = 0;
    __atomic_fetch_or(&queue.idle, 1u << core, __ATOMIC_SEQ_CST); /* first, or a wake-up is lost */
    for (unsigned at = 0; at < MACHINE_JOBS_MAX; at++) {
        const uint64_t state = state_of(at);
        if (state >= QUEUED && state < oldest) {
            oldest = state;
            place = at;
        }
    }
    if (oldest == UINT64_MAX) {
        return false;
    }
    __atomic_fetch_and(&queue.idle, ~(1u << core), __ATOMIC_SEQ_CST);
    if (change_state(place, oldest, RUNNING)) {
        queue.jobs[place]->run(queue.jobs[place]);
        __atomic_store_n(&queue.states[place], DONE, __ATOMIC_SEQ_CST);
    }
    return true;
}
