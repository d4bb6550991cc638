/* The queue of kernel/cores/jobs.c, with threads for cores. */
#include <pthread.h>
#include <semaphore.h>

#include "kernel/cores/jobs.c" // NOLINT(bugprone-suspicious-include): not in the portable library

#include "tests/unit/support/test.h"

enum { CORES = 3 };

struct counted {
    struct machine_job job;
    unsigned runs;
};

static struct machine machine;
static unsigned online;
static sem_t wakes[CORES], ran;
static _Atomic bool is_over;

unsigned core_count(void)
{
    return online;
}

void core_wake(unsigned core)
{
    assert_in_range(core, 1, CORES - 1);
    sem_post(&wakes[core]);
}

static void count(struct machine_job *job)
{
    ((struct counted *)job)->runs++;
    sem_post(&ran);
}

static void reclaim_itself(struct machine_job *job)
{
    assert_int_equal(machine.job_reclaim(NULL, job), MACHINE_JOB_RUNNING);
}

static int set_up(void **state)
{
    (void)state;
    online = CORES;
    for (unsigned core = 0; core < CORES; core++) {
        sem_init(&wakes[core], 0, 0);
    }
    jobs_attach(&machine);
    return sem_init(&ran, 0, 0);
}

TEST(test_jobs_with_one_core_are_absent)
{
    struct machine single = {0};
    online = 1;
    jobs_attach(&single);
    assert_true(single.job_submit == NULL);
}

TEST(test_jobs_oldest_runs_first_and_reclaimed_never, set_up)
{
    struct machine_job newer = {.run = reclaim_itself}, older = newer;
    machine.job_submit(NULL, &newer);
    machine.job_submit(NULL, &older);
    assert_int_equal(machine.job_reclaim(NULL, &newer), MACHINE_JOB_NOT_BEGUN);
    machine.job_submit(NULL, &newer);
    assert_true(jobs_core_step(1));
    assert_int_equal(machine.job_reclaim(NULL, &older), MACHINE_JOB_DONE);
    assert_int_equal(machine.job_reclaim(NULL, &newer), MACHINE_JOB_NOT_BEGUN);
    assert_false(jobs_core_step(1));
}

static void *core_main(void *wake)
{
    while (sem_wait(wake) == 0 && !is_over) {
        while (jobs_core_step((unsigned)((sem_t *)wake - wakes))) {
        }
    }
    return NULL;
}

/* A lost wake-up makes it hang. */
TEST(test_jobs_in_a_race_run_once_or_are_reclaimed, set_up)
{
    pthread_t threads[CORES];
    for (unsigned core = 1; core < CORES; core++) {
        assert_int_equal(pthread_create(&threads[core], NULL, core_main, &wakes[core]), 0);
    }
    for (unsigned round = 0; round < 500; round++) {
        struct counted jobs[MACHINE_JOBS_MAX];
        const unsigned number = 1 + round % MACHINE_JOBS_MAX;
        for (unsigned at = 0; at < number; at++) {
            jobs[at] = (struct counted){.job.run = count};
            machine.job_submit(NULL, &jobs[at].job);
        }
        sem_wait(&ran);
        for (unsigned at = 0; at < number; at++) {
            enum machine_job_state found;
            while ((found = machine.job_reclaim(NULL, &jobs[at].job)) == MACHINE_JOB_RUNNING) {
                sched_yield();
            }
            assert_int_equal(jobs[at].runs, found == MACHINE_JOB_DONE);
        }
        while (sem_trywait(&ran) == 0) {
        }
    }
    is_over = true;
    for (unsigned core = 1; core < CORES; core++) {
        core_wake(core);
        pthread_join(threads[core], NULL);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
