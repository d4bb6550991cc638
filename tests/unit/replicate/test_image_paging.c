/* The image as a cache of a slow source (replicate/world/image/image.h). */
#include <stdlib.h>
#include <string.h>

#include "replicate/world/image/delta.h"
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/fake_source.h"
#include "tests/unit/support/test.h"

enum { PAGE = REPLICATE_PAGE_BYTES, PAGES = 400, FRAMES = 80, EPOCHS = 3, BYTES = 2, HOT = 8 };

struct cache {
    struct fake_machine fake;
    struct fake_source source;
    struct image *image;
    bool is_saving;
};

static struct cache leader, follower;
static struct delta_writer deltas[EPOCHS];
static bool touched[PAGES];

static void ignore_change(void *context, uint32_t page, const uint8_t *captured)
{
    (void)context, (void)page, (void)captured;
}

static enum page_rights writable(void *context, uint32_t page)
{
    (void)context, (void)page;
    return PAGE_WRITE;
}

static void sweep(void *context, void (*used)(void *, uint32_t, bool), void *user)
{
    (void)context;
    for (uint32_t page = 0; page < PAGES; page++) {
        if (touched[page]) {
            used(user, page, page % 2 == 0);
        }
        touched[page] = false;
    }
}

/* Each page begins with a byte 1, and none is resident. */
static void cache_create(struct cache *cache, uint32_t frames)
{
    memset(cache, 0, sizeof *cache);
    fake_machine_init(&cache->fake, 1, PAGES, 0);
    cache->fake.machine.frames_max = frames;
    fake_machine_use_dirty_bits(&cache->fake);
    const struct image_config config = {.machine = &cache->fake.machine,
                                        .before_change = ignore_change,
                                        .segment_rights = writable,
                                        .source = fake_source_of(&cache->source)};
    assert_int_equal(image_create(&cache->image, &config), STATUS_OK);
    for (uint32_t page = 0; page < PAGES; page++) {
        cache->source.contents[page] = calloc(1, PAGE);
        cache->source.contents[page][0] = 1;
    }
    const struct image_sums sums = fake_source_sums(&cache->source);
    image_restart(cache->image, &sums, NULL);
}

static void cache_destroy(struct cache *cache)
{
    image_check(cache->image);
    fake_source_free(&cache->source);
    fake_machine_destroy(&cache->fake);
}

static int set_up(void **state)
{
    (void)state;
    memset(touched, 0, sizeof touched);
    cache_create(&leader, FRAMES);
    cache_create(&follower, FRAMES + 7);
    leader.fake.machine.pages_sweep = sweep;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cache_destroy(&leader);
    cache_destroy(&follower);
    return 0;
}

static void freeze(unsigned slot, uint32_t hot_pages)
{
    static uint8_t delta_buffers[EPOCHS][DELTA_BYTES_FOR(DIRTY_PAGES_MAX)];
    assert_true(image_capture_step(leader.image, UINT32_MAX));
    delta_writer_init(&deltas[slot], delta_buffers[slot], DELTA_BYTES_FOR(DIRTY_PAGES_MAX));
    image_freeze(leader.image, &deltas[slot], (struct image_hot){hot_pages, HOT_EPOCHS});
}

static void close_epoch(void)
{
    freeze(0, 0);
    assert_true(image_capture_step(leader.image, UINT32_MAX));
}

static void change(uint32_t page, uint8_t value)
{
    assert_int_equal(image_write(leader.image, (uint64_t)page * PAGE, &value, 1), STATUS_OK);
    close_epoch();
}

static enum status apply(unsigned slot)
{
    return image_apply(follower.image, deltas[slot].items.buffer, deltas[slot].items.bytes);
}

static const uint8_t *look(struct cache *cache, uint32_t page)
{
    if (image_touch_read(cache->image, page) == STATUS_BUSY) {
        cache->source.round++;
    }
    assert_int_equal(image_touch_read(cache->image, page), STATUS_OK);
    touched[page] = true;
    return cache->fake.frames[page];
}

static void scan(void)
{
    for (uint32_t page = HOT; page < PAGES; page++) {
        (void)look(&leader, page);
    }
}

TEST(test_page_without_frame_is_not_taken_for_zeros, set_up, tear_down)
{
    uint8_t byte;
    assert_false(image_knows(leader.image, 1));
    assert_int_equal(image_read(leader.image, PAGE, &byte, 1), STATUS_BUSY);
    leader.source.failure = STATUS_CORRUPT;
    assert_int_equal(image_touch_write(leader.image, 1), STATUS_CORRUPT);
    assert_null(leader.fake.frames[1]);
}

TEST(test_value_that_comes_back_during_a_checkpoint_stays_unsaved, set_up, tear_down)
{
    change(0, 2);
    fake_source_begin_checkpoint(&leader.source, leader.image);
    change(0, 1);
    fake_source_end_checkpoint(&leader.source, leader.image, true);
    scan();
    assert_int_equal(look(&leader, 0)[0], 1);
}

TEST(test_discard_reads_no_content_on_any_node, set_up, tear_down)
{
    const uint64_t digest = image_digest(leader.image);
    assert_int_equal(image_make_zero(leader.image, 0), STATUS_OK);
    assert_int_equal(image_make_zero(leader.image, 1), STATUS_OK);
    leader.fake.frames[1][9] = 9;
    close_epoch();
    assert_int_equal(apply(0), STATUS_OK);
    assert_int_equal(image_digest(follower.image), image_digest(leader.image));
    image_undo_closed(leader.image);
    assert_int_equal(image_digest(leader.image), digest);
    assert_int_equal(leader.source.reads + follower.source.reads, 0);
    assert_int_equal(look(&leader, 1)[0], 1);
}

TEST(test_pages_used_again_outlast_a_scan_and_are_warm, set_up, tear_down)
{
    uint32_t warm[FRAMES];
    for (unsigned round = 0; round < 2; round++) {
        for (uint32_t page = 0; page < HOT; page++) {
            (void)look(&leader, page);
        }
        image_sweep(leader.image);
    }
    scan();
    assert_int_equal(image_list_warm(leader.image, warm, FRAMES), HOT);
    for (uint32_t page = 0; page < HOT; page++) {
        assert_non_null(leader.fake.frames[page]);
        assert_true(warm[page] < HOT);
    }
}

TEST(test_pool_full_of_changes_still_reads_and_wants_a_checkpoint, set_up, tear_down)
{
    uint32_t page = 0;
    while (image_room(leader.image) > 0) {
        change(page++, 2);
    }
    assert_int_equal(image_touch_write(leader.image, page), STATUS_NO_MEMORY);
    assert_int_equal(image_pressure(leader.image), IMAGE_THROTTLED);
    scan();
    fake_source_save(&leader.source, leader.image);
    assert_int_equal(image_pressure(leader.image), IMAGE_CALM);
    change(page, 2);
}

TEST(test_flipped_bit_costs_a_saved_page_only_its_frame, set_up, tear_down)
{
    (void)look(&leader, 0);
    leader.fake.frames[0][0] ^= 4;
    assert_int_equal(image_scrub_step(leader.image, &(uint32_t){0}), STATUS_OK);
    assert_false(image_is_damaged(leader.image));
    assert_int_equal(look(&leader, 0)[0], 1);
    change(0, 2);
    leader.fake.frames[0][0] ^= 4;
    assert_int_equal(image_scrub_step(leader.image, &(uint32_t){0}), STATUS_OK);
    assert_true(image_is_damaged(leader.image));
    leader.fake.frames[0][0] ^= 4;
}

TEST(test_clear_reaches_pages_that_were_never_read, set_up, tear_down)
{
    assert_int_equal(image_hold(leader.image, 0, 0), STATUS_OK);
    image_clear(leader.image);
    assert_int_equal(look(&leader, 0)[0] + look(&leader, 1)[0], 0);
    assert_int_equal(fake_source_sums(&leader.source).pages, 0);
}

/* -- at random, against plain arrays -- */

static uint8_t open_pages[PAGES][BYTES], closed[EPOCHS + 1][PAGES][BYTES];
static uint64_t random_state;

static uint32_t below(uint32_t bound)
{
    return test_random_below(&random_state, bound);
}

/* A checkpoint may end at any time, but begins only at a committed epoch. */
static void random_disk(struct cache *cache, bool may_begin)
{
    cache->source.round++;
    if (cache->is_saving && below(may_begin ? 2 : 30) == 0) {
        fake_source_end_checkpoint(&cache->source, cache->image, below(8) != 0);
        cache->is_saving = false;
    }
    if (!cache->is_saving && may_begin) {
        fake_source_begin_checkpoint(&cache->source, cache->image);
        cache->is_saving = true;
    }
}

static void random_accesses(void)
{
    uint32_t page = 0;
    for (uint32_t count = below(40); count > 0; count--) {
        page = below(2) == 0 ? page : below(below(4) == 0 ? HOT : PAGES);
        const uint32_t what = below(8), offset = below(BYTES);
        const uint8_t value = (uint8_t)below(3);
        if (what == 0 && image_make_zero(leader.image, page) == STATUS_OK) {
            memset(open_pages[page], 0, BYTES);
        } else if (what < 4 &&
                   image_write(leader.image, page * PAGE + offset, &value, 1) == STATUS_OK) {
            open_pages[page][offset] = value;
        } else if (what >= 4) {
            assert_memory_equal(look(&leader, page), open_pages[page], BYTES);
        }
        (void)image_capture_step(leader.image, below(2));
        random_disk(&leader, false);
    }
}

static void follow(unsigned slot)
{
    for (unsigned tries = 0; apply(slot) != STATUS_OK; tries++) {
        assert_true(tries < 100);
        random_disk(&follower, true);
        for (uint32_t count = below(20); count > 0; count--) {
            const uint32_t page = below(PAGES);
            assert_memory_equal(look(&follower, page), closed[slot][page], BYTES);
        }
    }
}

static void random_window(void)
{
    const uint32_t epochs = 1 + below(EPOCHS), committed = below(epochs + 1);
    random_accesses();
    random_disk(&leader, true);
    for (uint32_t epoch = 0; epoch < epochs; epoch++) {
        memcpy(closed[epoch + 1], open_pages, sizeof open_pages);
        freeze(epoch, below(2) * HOT);
        random_accesses();
    }
    (void)image_capture_step(leader.image, committed == epochs ? UINT32_MAX : 0);
    image_check(leader.image);
    for (uint32_t epoch = 0; epoch < committed; epoch++) {
        image_commit(leader.image);
        follow(epoch);
    }
    memmove(closed[0], closed[committed], sizeof open_pages);
    if (committed < epochs) {
        const uint32_t calls = leader.source.calls;
        image_undo_open(leader.image);
        image_undo_closed(leader.image);
        assert_int_equal(leader.source.calls, calls);
        memcpy(open_pages, closed[0], sizeof open_pages);
    }
    assert_int_equal(image_digest(leader.image), image_digest(follower.image));
    assert_int_equal(image_checks(leader.image), image_checks(follower.image));
}

TEST(test_random_epochs_with_slow_reads_apply_and_undo_exactly, set_up, tear_down)
{
    random_state = test_seed(__func__, 20261229);
    leader.source.is_slow = follower.source.is_slow = true;
    for (uint32_t page = 0; page < PAGES; page++) {
        open_pages[page][0] = closed[0][page][0] = 1;
    }
    for (unsigned window = 0; window < 600; window++) {
        random_window();
    }
    assert_in_range(leader.source.reads, 5 * PAGES, UINT32_MAX);
    assert_in_range(follower.source.reads, 5 * PAGES, UINT32_MAX);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
