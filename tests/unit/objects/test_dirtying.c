/* The policy of write throttling (objects/linux/process/dirtying.h). */

#include "objects/linux/process/dirtying.h"
#include "tests/unit/support/test.h"

enum { MS = 1000000 };

static struct dirtying task;
static struct abi_backlog backlog;
static bool is_strict;

static int set_up(void **state)
{
    (void)state;
    task = (struct dirtying){0};
    backlog = (struct abi_backlog){.in_flight = 1, .committed = UINT16_MAX - 10};
    is_strict = false;
    return 0;
}

/* Of 100 turns beside clients, with a commit before each: after how many the task has to wait. */
static unsigned count_waits(uint32_t pages, bool sleeps)
{
    unsigned waits = 0;
    for (unsigned turn = 0; turn < 100; turn++) {
        backlog.committed++;
        task.has_waited = sleeps;
        dirtying_charge(&task, pages, MS, &backlog, is_strict);
        if (dirtying_decide(&task, &backlog, true) == DIRTYING_WAIT_ALL) {
            dirtying_begin_batch(&task, 4U * task.batch_pages, is_strict);
            waits++;
        }
    }
    return waits;
}

/* The pages that a heavy writer dirties before it waits, after 1,024 that made such a delta. */
static unsigned count_batch(uint32_t delta_kib)
{
    unsigned pages = 0;
    task = (struct dirtying){0};
    dirtying_charge(&task, 2000, 0, &backlog, is_strict);
    dirtying_begin_batch(&task, delta_kib, is_strict);
    for (; dirtying_decide(&task, &backlog, true) == DIRTYING_NO_WAIT; pages++)
        dirtying_charge(&task, 1, 0, &backlog, is_strict);
    return pages;
}

TEST(test_dirtying_writer_beside_clients_waits_after_each_batch, set_up)
{
    assert_int_equal(count_waits(512, false), 98);
    assert_int_equal(count_waits(24, false), 50);
}

TEST(test_dirtying_writer_alone_waits_only_behind_a_busy_pipeline, set_up)
{
    dirtying_charge(&task, 2000, MS, &backlog, is_strict);
    assert_int_equal(dirtying_decide(&task, &backlog, false), DIRTYING_NO_WAIT);
    backlog.in_flight = 2;
    assert_int_equal(dirtying_decide(&task, &backlog, false), DIRTYING_WAIT_OLDEST);
}

TEST(test_dirtying_server_never_waits, set_up)
{
    assert_int_equal(count_waits(380, true), 0);
}

TEST(test_dirtying_writer_that_the_cluster_keeps_up_with_never_waits, set_up)
{
    assert_int_equal(count_waits(120, false), 0);
    backlog.in_flight = 0;
    assert_int_equal(count_waits(512, false), 0);
}

TEST(test_dirtying_writer_that_only_computes_becomes_light, set_up)
{
    assert_int_not_equal(count_waits(1000, false), 0);
    dirtying_charge(&task, 0, 1100ull * MS, &backlog, is_strict);
    assert_int_equal(count_waits(120, false), 0);
}

TEST(test_dirtying_beside_a_control_task_only_servers_are_spared, set_up)
{
    is_strict = true;
    backlog.in_flight = 0;
    assert_int_equal(count_waits(120, true), 0);
    assert_int_equal(count_waits(120, false), 92);
}

TEST(test_dirtying_batch_has_more_pages_if_less_of_each_changes, set_up)
{
    assert_int_equal(count_batch(4096), 48);
    assert_int_equal(count_batch(1024), 120);
    assert_int_equal(count_batch(0), 240);
}

TEST(test_dirtying_batch_beside_a_control_task_is_half_as_large, set_up)
{
    is_strict = true;
    assert_int_equal(count_batch(4096), 24);
    assert_int_equal(count_batch(0), 120);
}

TEST(test_dirtying_deltas_of_others_do_not_starve_a_writer, set_up)
{
    assert_int_equal(count_batch(UINT32_MAX), 48);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
