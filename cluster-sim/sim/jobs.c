/* Jobs on other cores (include/machine.h). They begin and end in any order, some of them seconds
 * late. A job uses its buffers either when it begins or when it ends. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/check.h"

enum { USUAL_NS_MAX = 300000, LATE_ONE_OF = 40, LATE_DOUBLINGS = 13 };

/* No time passes within a turn of the loop, so many jobs take none. */
static uint64_t choose_due_ns(struct sim *sim)
{
    if (sim_below(sim, LATE_ONE_OF) == 0) {
        return sim->now_ns + sim_below(sim, SIM_MS << sim_below(sim, LATE_DOUBLINGS));
    }
    return sim->now_ns + (sim_chance(sim, 70) ? 0 : sim_below(sim, USUAL_NS_MAX));
}

static void advance(struct sim *sim, struct sim_job *entry)
{
    if (entry->job == NULL || entry->state == MACHINE_JOB_DONE || entry->due_ns > sim->now_ns) {
        return;
    }
    const bool ends = entry->state == MACHINE_JOB_RUNNING;
    if (!entry->has_run && (ends || sim_chance(sim, 50))) {
        entry->job->run(entry->job);
        entry->has_run = true;
    }
    entry->state = ends ? MACHINE_JOB_DONE : MACHINE_JOB_RUNNING;
    entry->due_ns = choose_due_ns(sim);
}

void sim_jobs_advance(struct sim_node *node)
{
    for (unsigned i = 0; node->job_count > 0 && i < MACHINE_JOBS_MAX; i++) {
        advance(node->sim, &node->jobs[sim_below(node->sim, MACHINE_JOBS_MAX)]);
    }
}

static void submit(void *context, struct machine_job *job)
{
    struct sim_node *node = context;
    sim_cores_require_first(node, "submits a job");
    CHECK(node->job_count < MACHINE_JOBS_MAX);
    for (uint32_t place = 0; place < MACHINE_JOBS_MAX; place++) {
        CHECK(node->jobs[place].job != job);
        if (node->jobs[place].job == NULL) {
            job->place = place;
        }
    }
    node->jobs[job->place] = (struct sim_job){.job = job, .due_ns = choose_due_ns(node->sim)};
    node->job_count++;
    sim_jobs_advance(node);
}

static enum machine_job_state reclaim(void *context, struct machine_job *job)
{
    struct sim_node *node = context;
    struct sim_job *entry = &node->jobs[job->place];
    sim_cores_require_first(node, "reclaims a job");
    CHECK(entry->job == job);
    sim_jobs_advance(node);
    if (entry->state != MACHINE_JOB_RUNNING) {
        entry->job = NULL;
        node->job_count--;
    }
    node->sim->parallel.jobs += entry->state == MACHINE_JOB_DONE;
    return entry->state;
}

void sim_jobs_attach(struct sim_node *node)
{
    memset(node->jobs, 0, sizeof node->jobs);
    node->job_count = 0;
    node->machine.job_submit = submit;
    node->machine.job_reclaim = reclaim;
}
