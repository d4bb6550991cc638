/* The pace of a transfer, against a model in which too high a speed delays commits. */

#include "replicate/catchup/catchup_pace.h"
#include "tests/unit/support/test.h"

#define SECOND 1000000000ull

enum { STEP_NS = 62500, STEP_PAGES = 16, HARDWARE_MIB_S = 1000, COMMIT_EVERY_NS = 5000000 };

struct model {
    struct catchup_pace pace;
    struct catchup_load load;
    uint64_t now_ns;
    uint64_t latency_ns;     /* 0: the world commits nothing */
    uint64_t harmless_mib_s; /* beyond it, commits take three times as long */
};

/* Runs for a minute, and returns MiB/s. */
static uint64_t run(struct model *model)
{
    uint64_t pages = 0, commit_ns = model->now_ns;
    for (const uint64_t end_ns = model->now_ns + 60 * SECOND; model->now_ns < end_ns;) {
        catchup_pace_observe(&model->pace, &model->load, model->now_ns);
        const uint64_t interval_ns = catchup_pace_interval_ns(&model->pace, STEP_NS, STEP_PAGES);
        const bool harms = (uint64_t)HARDWARE_MIB_S * STEP_NS / interval_ns > model->harmless_mib_s;
        model->now_ns += interval_ns;
        pages += STEP_PAGES;
        if (model->latency_ns != 0 && model->now_ns >= commit_ns) {
            commit_ns += COMMIT_EVERY_NS;
            model->load.commits++;
            model->load.commit_ns += model->latency_ns * (harms ? 3 : 1);
        }
    }
    return pages / 256 / 60;
}

TEST(test_unharmed_commits_leave_the_speed_to_the_hardware)
{
    assert_in_range(run(&(struct model){0}), 970, HARDWARE_MIB_S);
    assert_in_range(run(&(struct model){.latency_ns = 1000000, .harmless_mib_s = HARDWARE_MIB_S}),
                    970, HARDWARE_MIB_S);
}

TEST(test_a_busy_world_keeps_two_thirds_of_the_processor)
{
    assert_in_range(run(&(struct model){.load.is_runnable = true}), 320, HARDWARE_MIB_S / 3);
}

TEST(test_the_speed_settles_below_what_delays_commits)
{
    for (uint64_t limit = 40; limit < HARDWARE_MIB_S; limit += limit / 2) {
        struct model model = {.latency_ns = 1000000, .harmless_mib_s = limit};
        assert_in_range(run(&model), limit / 2, limit + limit / 10);
        assert_in_range(model.load.commit_ns / model.load.commits, 1000000, 1120000);
    }
}

TEST(test_the_baseline_follows_the_worlds_own_load)
{
    struct model model = {.harmless_mib_s = 250};
    const uint64_t latencies_ns[] = {1000000, 20000000, 1000000};
    for (size_t at = 0; at < sizeof latencies_ns / sizeof *latencies_ns; at++) {
        model.latency_ns = latencies_ns[at];
        (void)run(&model);
        assert_in_range(run(&model), 125, 275);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
