/* store_rejoin: a node that gives its disk up fetches only what it can no longer reach. */

#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/test.h"

/* A map of three levels, whose second node of level 2 has one leaf. */
enum { WORLD_PAGES = 4224, FAR = 4096, FAR_PAGES = 10, ALL = PAGES + FAR_PAGES };

static struct bench *giver, *taker;

static int set_up(void **state)
{
    (void)state;
    giver = bench_adopted(1, WORLD_PAGES, DISK);
    taker = bench_adopted(2, WORLD_PAGES, DISK);
    bench_write_pages(giver, 0, PAGES, 1, 1);
    bench_write_pages(giver, FAR, FAR_PAGES, 1, 1);
    bench_make_checkpoint(giver);
    store_pin(giver->store);
    assert_int_equal(pull_image(taker, giver, 0, UINT32_MAX), ALL);
    bench_settle(taker);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bench_destroy(giver);
    bench_destroy(taker);
    return 0;
}

static void rejoin(void)
{
    assert_int_equal(store_rejoin(taker->store, INCARNATION + 1), STATUS_OK);
    bench_reboot(taker);
    assert_int_equal(taker->disk, STORE_DISK_OK);
    assert_int_equal(store_superblock(taker->store)->joining, 1);
    assert_int_equal(store_checkpoint(taker->store)->epoch, 0);
}

static uint32_t fetched_pages(void)
{
    bench_settle(taker);
    const uint32_t pages = pull_image(taker, giver, 0, UINT32_MAX);
    bench_reboot(taker);
    assert_int_equal(store_checkpoint(taker->store)->digest, store_pinned(giver->store)->digest);
    bench_assert_filled(taker);
    return pages;
}

TEST(test_rejoin_fetches_only_what_changed, set_up, tear_down)
{
    bench_write_pages(giver, 3, 5, 50, 2);
    bench_make_checkpoint(giver);
    store_pin(giver->store);
    rejoin();
    assert_int_equal(fetched_pages(), 5);
}

TEST(test_rejoin_fetches_the_pages_of_damaged_leaves, set_up, tear_down)
{
    bench_flip(taker, bench_slot(taker, 1, 1));
    bench_flip(taker, bench_slot(taker, 1, FAR / STORE_FANOUT));
    rejoin();
    assert_int_equal(fetched_pages(), STORE_FANOUT + FAR_PAGES);
}

TEST(test_rejoin_fetches_the_pages_of_a_damaged_inner_node, set_up, tear_down)
{
    bench_flip(taker, bench_slot(taker, 2, 0));
    rejoin();
    assert_int_equal(fetched_pages(), PAGES);
}

TEST(test_rejoin_keeps_no_damaged_page, set_up, tear_down)
{
    bench_flip(taker, bench_slot(taker, 0, 2 * STORE_FANOUT - 1));
    bench_flip(taker, bench_slot(taker, 0, FAR));
    rejoin();
    assert_int_equal(fetched_pages(), STORE_FANOUT + FAR_PAGES);
}

TEST(test_rejoin_with_a_damaged_root_fetches_all, set_up, tear_down)
{
    bench_flip(taker, bench_slot(taker, 3, 0));
    rejoin();
    assert_int_equal(fetched_pages(), ALL);
}

TEST(test_rejoin_survives_a_power_failure_at_each_step, set_up, tear_down)
{
    bool is_over = false;
    for (unsigned turns = 0; !is_over; turns++) {
        bench_flip(taker, bench_slot(taker, 1, 1));
        rejoin();
        for (unsigned turn = 0; turn < turns; turn++) {
            bench_turn(taker);
        }
        is_over = store_upkeep_deadline_ns(taker->store) == UINT64_MAX;
        bench_reboot(taker);
        const uint32_t pages = fetched_pages();
        assert_true(pages == STORE_FANOUT || (pages == ALL && !is_over));
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
