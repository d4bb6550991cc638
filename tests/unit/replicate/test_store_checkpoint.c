/* replicate/store/store.h: what a checkpoint holds, whatever fails meanwhile; its time and its room. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/store_set_up.h"
#include "tests/unit/support/test.h"

/* -- checkpoints -- */

TEST(test_checkpoint_comes_back_after_power_cut, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < PAGES; page += 3) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    struct checkpoint made = bench_checkpoint_of(bench);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    assert_memory_equal(store_checkpoint(bench->store), &made, sizeof made);
    assert_int_equal(store_superblock(bench->store)->joining, 0);
    bench_assert_filled(bench);
    for (uint32_t page = 0; page < PAGES; page++) {
        assert_int_equal(bench_value_of(bench, page), page % 3 == 0 ? page + 1 : 0);
    }
    store_check(bench->store);
}

TEST(test_checkpoint_writes_only_what_changed, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < PAGES; page++) {
        bench_write_page(bench, page, 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    uint32_t before[PAGES];
    for (uint32_t page = 0; page < PAGES; page++) {
        before[page] = bench_slot(bench, 0, page);
    }
    bench_write_page(bench, 77, 2);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    for (uint32_t page = 0; page < PAGES; page++) {
        assert_int_equal(bench_slot(bench, 0, page) == before[page], page != 77);
    }
}

/* A word of the page makes its hash forget what stands before it
 * (replicate/world/image/page_check.h). */
TEST(test_checkpoint_has_a_change_that_the_hash_does_not_tell, store_set_up, store_tear_down)
{
    const uint64_t blinding = 0xc2b2ae3d27d4eb4full;
    assert_int_equal(image_write(bench->image, 5 * PAGE + 512, &blinding, sizeof blinding),
                     STATUS_OK);
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    uint64_t hash = image_page_hash(bench->image, 5);
    bench_write_page(bench, 5, 2);
    bench_close_epoch(bench);
    assert_int_equal(image_page_hash(bench->image, 5), hash);
    bench_make_checkpoint(bench);
    bench_reboot(bench);
    assert_int_equal(bench_fill(bench), STATUS_OK);
    assert_int_equal(bench_value_of(bench, 5), 2);
}

TEST(test_checkpoint_without_change_is_durable_too, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    bench->epoch++;
    bench_make_checkpoint(bench);
    bench_reboot(bench);
    assert_int_equal(store_checkpoint(bench->store)->epoch, 2);
    bench_assert_filled(bench);
}

TEST(test_checkpoint_of_emptied_image_has_no_map, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    image_clear(bench->image);
    bench->epoch++;
    bench_make_checkpoint(bench);
    assert_int_equal(store_superblock(bench->store)->map_levels, 0);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    bench_assert_filled(bench);
    assert_int_equal(image_present_pages(bench->image), 0);
}

TEST(test_checkpoint_holds_the_content_of_its_beginning, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < PAGES; page++) {
        bench_write_page(bench, page, 1000 + page);
    }
    bench_close_epoch(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
    for (uint32_t page = 0; page < PAGES; page++) {
        bench_write_page(bench, page, 5);
    }
    bench_close_epoch(bench);
    image_clear(bench->image);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    const struct page_source base = store_source(bench->store);
    uint32_t first;
    assert_int_equal(base.next(base.context, 0, &first), STATUS_EMPTY); /* it stays cleared */
    bench_reboot(bench);
    bench_assert_filled(bench);
    for (uint32_t page = 0; page < PAGES; page++) {
        assert_int_equal(bench_value_of(bench, page), 1000 + page);
    }
}

TEST(test_checkpoint_begin_while_one_is_under_way_is_busy, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_BUSY);
    const struct store_outlines outlines = pull_outlines(bench);
    struct checkpoint empty = {0};
    assert_int_equal(store_install_begin(bench->store, &empty, &outlines), STATUS_BUSY);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    assert_int_equal(store_checkpoint_step(bench->store), STATUS_EMPTY);
}

TEST(test_checkpoint_of_flipped_memory_is_corrupt, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench->fake.frames[5][2000] ^= 1;
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_CORRUPT);
    assert_false(store_checkpointing(bench->store));
    bench->fake.frames[5][2000] ^= 1;
    bench_make_checkpoint(bench);
}

TEST(test_checkpoint_write_error_leaves_the_old_one, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    bench_write_page(bench, 5, 2);
    bench_close_epoch(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    bench->fake.disk.write_errors = true;
    assert_int_equal(bench_run_checkpoint(bench), STATUS_IO_ERROR);
    bench->fake.disk.write_errors = false;
    assert_int_equal(store_checkpoint(bench->store)->epoch, 1);
    store_check(bench->store);
    bench_make_checkpoint(bench);
    bench_reboot(bench);
    assert_int_equal(store_checkpoint(bench->store)->epoch, 2);
    bench_assert_filled(bench);
    assert_int_equal(bench_value_of(bench, 5), 2);
}

/* Whatever fails, the disk holds one checkpoint or the other, and the store never writes into
 * either's slots. */
TEST(test_checkpoint_error_at_each_request_never_tears, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    for (unsigned good = 0; good < 6; good++) {
        uint64_t old = store_checkpoint(bench->store)->epoch;
        bench_write_page(bench, 5, 10 + good);
        bench_close_epoch(bench);
        assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
        uint64_t from = bench->fake.disk.completions;
        enum status status;
        do {
            bench->fake.disk.write_errors = bench->fake.disk.completions >= from + good;
            status = store_checkpoint_step(bench->store);
            bench_turn(bench);
        } while (status == STATUS_OK);
        assert_true(status == STATUS_IO_ERROR || (good > 3 && status == STATUS_EMPTY));
        bench->fake.disk.write_errors = false;
        bench_reboot(bench);
        assert_int_equal(bench->disk, STORE_DISK_OK);
        assert_true(store_checkpoint(bench->store)->epoch == old ||
                    store_checkpoint(bench->store)->epoch == bench->epoch);
        bench_assert_filled(bench);
        bench->epoch = store_checkpoint(bench->store)->epoch;
    }
}

/* A checkpoint under way of more changed pages than there are copies, and all of them change: the
 * next step ends it. */
static struct bench *create_overflowed(void)
{
    struct bench *large = bench_create(3, STORE_COPIES_MAX + 1000, DISK);
    assert_int_equal(store_adopt(large->store, INCARNATION), STATUS_OK);
    for (uint32_t first = 0; first < large->pages; first += 1000) {
        for (uint32_t page = first; page < first + 1000 && page < large->pages; page++) {
            bench_write_page(large, page, 1);
        }
        bench_close_epoch(large);
    }
    assert_int_equal(bench_begin_checkpoint(large), STATUS_OK);
    image_clear(large->image);
    return large;
}

/* The next checkpoint is durable. */
static void assert_next_checkpoint_holds(struct bench *large)
{
    bench_make_checkpoint(large);
    fake_machine_power_cut(&large->fake);
    bench_boot(large);
    bench_assert_filled(large);
    bench_destroy(large);
}

TEST(test_checkpoint_copies_overflow_ends_it_full, store_set_up, store_tear_down)
{
    struct bench *large = create_overflowed();
    assert_int_equal(store_checkpoint_step(large->store), STATUS_FULL);
    assert_false(store_checkpointing(large->store));
    store_check(large->store);
    bench_write_page(large, 3, 3);
    bench_close_epoch(large);
    assert_next_checkpoint_holds(large);
}

/* RING: with all copies taken, a page that was not written yet and became zero may change again
 * before the next step ends the checkpoint. */
TEST(test_checkpoint_page_that_becomes_zero_and_changes_after_an_overflow_is_survived, store_set_up,
     store_tear_down)
{
    struct bench *large = create_overflowed();
    bench_write_page(large, large->pages - 1, 3);
    bench_close_epoch(large);
    assert_int_equal(store_checkpoint_step(large->store), STATUS_FULL);
    assert_next_checkpoint_holds(large);
}

/* -- power cuts -- */

/* Cut at every completion of a checkpoint: the old or the new one opens, whole. */
TEST(test_checkpoint_power_cut_at_each_request_never_tears, store_set_up, store_tear_down)
{
    uint64_t random = test_seed(__func__, 99);
    bench->fake.seed = random;
    unsigned olds = 0, news = 0;
    for (unsigned round = 0; round < 40; round++) {
        for (unsigned i = 0; i < 30; i++) {
            bench_write_page(bench, test_random_below(&random, PAGES),
                             (uint32_t)test_random(&random) % 3);
        }
        bench_close_epoch(bench);
        uint64_t old = store_checkpoint(bench->store)->epoch, fresh = bench->epoch;
        assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
        bench->fake.disk.dead_after = bench->fake.disk.completions + round % 10;
        enum status status = bench_run_checkpoint(bench);
        assert_true(status == STATUS_EMPTY || status == STATUS_TIMED_OUT);
        bench_reboot(bench);
        assert_int_equal(bench->disk, STORE_DISK_OK);
        uint64_t found = store_checkpoint(bench->store)->epoch;
        assert_true(found == fresh || (found == old && status != STATUS_EMPTY));
        olds += found == old;
        news += found == fresh;
        bench_assert_filled(bench);
        store_check(bench->store);
        bench->epoch = found;
    }
    assert_true(olds > 0);
    assert_true(news > 0);
}

/* -- pace -- */

static void (*draw)(void *context, void *buffer, size_t bytes);

/* Each block that is sealed draws a nonce: let that take time. */
static void draw_slowly(void *context, void *buffer, size_t bytes)
{
    ((struct fake_machine *)context)->now_ns += 100000;
    draw(context, buffer, bytes);
}

static uint64_t checkpoint_ns(bool hurry)
{
    for (uint32_t page = 0; page < 64; page++) {
        bench_write_page(bench, page, hurry + 1);
    }
    store_hurry(bench->store, hurry);
    draw = bench->fake.machine.entropy;
    bench->fake.machine.entropy = draw_slowly;
    uint64_t began_ns = bench->fake.now_ns;
    bench_close_epoch(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    enum status status = STATUS_OK;
    for (unsigned turn = 0; turn < 10000 && status == STATUS_OK; turn++) {
        status = store_checkpoint_step(bench->store);
        fake_disk_complete(&bench->fake, true);
        uint64_t due_ns = store_deadline_ns(bench->store);
        bench->fake.now_ns =
            due_ns != UINT64_MAX && due_ns > bench->fake.now_ns ? due_ns : bench->fake.now_ns;
    }
    assert_int_equal(status, STATUS_EMPTY);
    bench->fake.machine.entropy = draw;
    return bench->fake.now_ns - began_ns;
}

TEST(test_store_checkpoint_in_a_hurry_takes_half_the_time_of_one_that_is_not, store_set_up,
     store_tear_down)
{
    uint64_t calm_ns = checkpoint_ns(false);
    assert_true(checkpoint_ns(true) * 2 <= calm_ns);
}

static unsigned steps_until_first_write(void)
{
    unsigned steps = 0;
    for (uint32_t page = 0; page < 64; page++) {
        bench_write_page(bench, page, bench_value_of(bench, page) + 1);
    }
    bench_close_epoch(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    for (; bench->fake.disk.queued == 0; steps++) {
        bench->fake.now_ns += 1000000000;
        assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
    }
    bench->fake.machine.entropy = draw;
    bench->fake.now_ns += 1000000000;
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    return steps;
}

TEST(test_store_checkpoint_step_is_bounded_by_time, store_set_up, store_tear_down)
{
    draw = bench->fake.machine.entropy;
    assert_int_equal(steps_until_first_write(), 1);
    bench->fake.machine.entropy = draw_slowly;
    assert_int_equal(steps_until_first_write(), 2);
}

/* -- space -- */

static void run_full_rewrites(struct bench *b, unsigned rounds)
{
    for (unsigned round = 1; round <= rounds; round++) {
        for (uint32_t first = 0; first < b->pages; first += 1000) {
            for (uint32_t page = first; page < first + 1000 && page < b->pages; page++) {
                bench_write_page(b, page, round * 7 + page);
            }
            bench_close_epoch(b);
        }
        bench_make_checkpoint(b);
    }
    store_check(b->store);
    fake_machine_power_cut(&b->fake);
    bench_boot(b);
    assert_int_equal(b->disk, STORE_DISK_OK);
    bench_assert_filled(b);
}

TEST(test_smallest_disk_takes_the_whole_world_again_and_again, store_set_up, store_tear_down)
{
    uint32_t pages = 16 * 256;
    struct bench *tight = bench_create(3, pages, disk_bytes_min((uint64_t)pages * PAGE));
    assert_int_equal(store_adopt(tight->store, INCARNATION), STATUS_OK);
    run_full_rewrites(tight, 4);
    bench_destroy(tight);
}

TEST(test_smallest_disk_of_the_usual_world_takes_it_again, store_set_up, store_tear_down)
{
    uint32_t pages = 64 * 256;
    struct bench *tight = bench_create(3, pages, disk_bytes_min((uint64_t)pages * PAGE));
    assert_int_equal(store_adopt(tight->store, INCARNATION), STATUS_OK);
    run_full_rewrites(tight, 2);
    bench_destroy(tight);
}

TEST(test_pin_keeps_slots_until_no_space_and_unpin_frees_them, store_set_up, store_tear_down)
{
    uint32_t pages = 26 * 256;
    struct bench *tight = bench_create(3, pages, disk_bytes_min((uint64_t)pages * PAGE));
    assert_int_equal(store_adopt(tight->store, INCARNATION), STATUS_OK);
    run_full_rewrites(tight, 1);
    store_pin(tight->store);
    run_full_rewrites(tight, 0);
    store_pin(tight->store);
    for (unsigned round = 1; round <= 2; round++) {
        for (uint32_t first = 0; first < pages; first += 1000) {
            for (uint32_t page = first; page < first + 1000 && page < pages; page++) {
                bench_write_page(tight, page, 99 + round);
            }
            bench_close_epoch(tight);
        }
        if (round == 1) {
            assert_int_equal(bench_begin_checkpoint(tight), STATUS_OK);
            assert_int_equal(bench_run_checkpoint(tight), STATUS_EMPTY);
        }
    }
    assert_int_equal(bench_begin_checkpoint(tight), STATUS_NO_SPACE);
    assert_false(store_checkpointing(tight->store));
    store_unpin(tight->store);
    bench_settle(tight);
    assert_int_equal(bench_begin_checkpoint(tight), STATUS_OK);
    assert_int_equal(bench_run_checkpoint(tight), STATUS_EMPTY);
    store_check(tight->store);
    bench_destroy(tight);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
