/* Locked pages in the image's cache (replicate/world/image/image_locks.h). */
#include <stdlib.h>
#include <string.h>

#include "replicate/world/image/image_locks.h"
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/fake_source.h"
#include "tests/unit/support/test.h"

enum { PAGE = REPLICATE_PAGE_BYTES, PAGES = 5000, FRAMES = POOL_FRAMES_ENOUGH, BOUND = FRAMES / 2 };
/* The table has one leaf, for the pages from DATA on. Those from ZEROS to OTHERS are zeros. */
enum { ROOT = 1, MIDDLE, LEAF, TABLE = 3, DATA = 1024, ZEROS = 2040, OTHERS = 2048 };
enum { STEPS_MAX = 1000 };

static struct fake_machine fake;
static struct fake_source source;
static struct image *image;
static uint32_t leaf[ABI_LOCKS_LEAF_PAGES], changes;

static void ignore_change(void *context, uint32_t page, const uint8_t *captured)
{
    (void)context, (void)page, (void)captured;
}

static enum page_rights writable(void *context, uint32_t page)
{
    (void)context, (void)page;
    return PAGE_WRITE;
}

static void restart(void)
{
    const struct image_sums sums = fake_source_sums(&source);
    image_restart(image, &sums, NULL);
}

static void put(uint32_t page, const void *content)
{
    assert_int_equal(image_put_page(image, page, content), STATUS_OK);
}

static int set_up(void **state)
{
    (void)state;
    memset(&source, 0, sizeof source);
    memset(leaf, 0, sizeof leaf);
    fake_machine_init(&fake, 1, PAGES, 0);
    fake.machine.frames_max = FRAMES;
    const struct image_config config = {.machine = &fake.machine,
                                        .before_change = ignore_change,
                                        .segment_rights = writable,
                                        .source = fake_source_of(&source)};
    assert_int_equal(image_create(&image, &config), STATUS_OK);
    for (uint32_t page = DATA; page < PAGES; page = page + 1 == ZEROS ? OTHERS : page + 1) {
        source.contents[page] = calloc(1, PAGE);
        source.contents[page][0] = 1;
    }
    restart();
    put(ROOT, (struct abi_locks_link[ABI_LOCKS_LINKS]){{.page = MIDDLE}});
    put(MIDDLE, (struct abi_locks_link[ABI_LOCKS_LINKS]){[1] = {.page = LEAF}});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    image_check(image);
    fake_source_free(&source);
    fake_machine_destroy(&fake);
    return 0;
}

static void list(uint32_t first, uint32_t count, uint32_t word)
{
    for (uint32_t i = 0; i < count; i++) {
        leaf[first - DATA + i] = word;
    }
    put(LEAF, leaf);
    image_locks_note(image, (struct abi_locks){ROOT, ++changes});
}

static void settle(void)
{
    for (unsigned steps = 0; image_locks_have_work(image); steps++) {
        const uint32_t reads = source.reads;
        source.round += image_locks_step(image);
        assert_in_range(source.reads - reads, 0, FETCH_STEP_PAGES + TABLE);
        assert_in_range(steps, 0, STEPS_MAX);
    }
}

/* Returns how often the source was asked. */
static uint32_t touch(uint32_t first, uint32_t count)
{
    const uint32_t calls = source.calls;
    for (uint32_t page = first; page < first + count; page++) {
        assert_int_equal(image_touch_read(image, page), STATUS_OK);
    }
    return source.calls - calls;
}

static void scan(void)
{
    (void)touch(OTHERS, PAGES - OTHERS);
}

TEST(test_listed_pages_are_read_and_outlast_a_scan_until_they_are_unlocked, set_up, tear_down)
{
    list(OTHERS - 100, 100, 1);
    settle();
    scan();
    assert_int_equal(touch(OTHERS - 100, 100), 0);
    image_locks_note(image, (struct abi_locks){0, ++changes});
    settle();
    scan();
    assert_int_equal(touch(OTHERS - 100, 100), 100);
}

TEST(test_eviction_spares_pages_that_no_pass_has_met, set_up, tear_down)
{
    (void)touch(DATA, 300);
    list(DATA, 300, 1);
    scan();
    assert_int_equal(touch(DATA, 300), 0);
}

TEST(test_restart_reads_them_again_from_a_slow_source, set_up, tear_down)
{
    list(DATA, 100, 1);
    settle();
    fake_source_save(&source, image);
    restart();
    source.is_slow = true;
    settle();
    assert_int_equal(touch(DATA, 100), 0);
}

TEST(test_excess_is_counted_and_waits_for_earlier_locks, set_up, tear_down)
{
    list(DATA + 500, 500, 1);
    settle();
    list(DATA, 500, 1);
    settle();
    assert_int_equal(image_locks_facts(image).excess, 1000 + TABLE - BOUND);
    scan();
    assert_int_equal(touch(DATA + 500, 500), 0);
    list(DATA + 500, 500, 0);
    settle();
    assert_int_equal(image_locks_facts(image).excess, 0);
    assert_int_equal(touch(DATA, 500), 0);
}

TEST(test_writers_are_throttled_before_locks_yield_to_an_epoch, set_up, tear_down)
{
    const uint32_t room = image_room_max(image);
    uint32_t page = OTHERS;
    list(DATA, BOUND - TABLE, 1);
    settle();
    assert_int_equal(image_room_max(image), room);
    while (image_pressure(image) != IMAGE_THROTTLED) {
        put(page++, leaf);
    }
    scan();
    assert_int_equal(image_locks_facts(image).evictions, 0);
    assert_false(image_is_first_write(image, DATA));
    while (image_room(image) > 0) {
        put(page++, leaf);
    }
    scan();
    assert_int_not_equal(image_locks_facts(image).evictions, 0);
    fake_source_save(&source, image);
    settle();
    assert_int_equal(touch(DATA, BOUND - TABLE), 0);
}

TEST(test_unreadable_pages_end_the_pass, set_up, tear_down)
{
    list(DATA, 100, 1);
    source.failure = STATUS_CORRUPT;
    settle();
    assert_int_equal(image_locks_facts(image).locked, TABLE);
}

TEST(test_table_with_cycles_and_wild_links_stays_within_the_bound, set_up, tear_down)
{
    for (uint32_t i = 0; i < ABI_LOCKS_LEAF_PAGES; i++) {
        leaf[i] = i % 3 == 2 ? UINT32_MAX : ROOT;
    }
    put(ROOT, leaf);
    image_locks_note(image, (struct abi_locks){ROOT, ++changes});
    settle();
    scan();
    assert_int_equal(image_locks_facts(image).locked, BOUND);
    image_locks_note(image, (struct abi_locks){UINT32_MAX, changes});
    settle();
    assert_int_equal(image_locks_facts(image).locked, 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
