/* The page store as a source of pages: late reads, what operations cost, the bitmap, older disks. */
#include <string.h>

#include "replicate/store/store_repair.h"
#include "replicate/store/table_format.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/store_set_up.h"
#include "tests/unit/support/test.h"

enum { WORLD_PAGES = 5000, STRIDE = 16, USED = 300 };

static struct moment_list list;
static uint32_t moment;

/* Three levels; a restore point of ones, and a checkpoint that has twos in a third of its pages. */
static int set_up(void **state)
{
    (void)state;
    bench = bench_adopted(5, WORLD_PAGES, DISK);
    moment_list_clear(&list);
    bench_write_pages(bench, 0, USED, STRIDE, 1);
    moment = past_keep(bench, &list);
    bench_write_pages(bench, 0, USED / 3, STRIDE, 2);
    bench_make_checkpoint(bench);
    return 0;
}

static void start(struct bench *which)
{
    bench_reboot(which);
    assert_int_equal(which->disk, STORE_DISK_OK);
    bench_restart_image(which);
    bench_settle(which);
}

/* Free slots are overwritten, and both images stay whole. */
static void assert_goes_on(void)
{
    bench_assert_filled(bench);
    assert_false(store_leaks(bench->store));
    for (unsigned round = 0; round < 2; round++) {
        bench_write_pages(bench, 0, USED / 2, 2 * STRIDE, (uint32_t)bench->epoch + 10);
        bench_make_checkpoint(bench);
    }
    start(bench);
    bench_assert_filled(bench);
    assert_int_equal(past_read(bench, moment), STATUS_OK);
}

/* --- Reads --- */

TEST(test_read_that_ends_after_its_slot_was_reused_is_not_damage, set_up, store_tear_down)
{
    const struct page_source source = store_source(bench->store);
    const uint32_t slot = bench_slot(bench, 0, STRIDE);
    const uint8_t *block = bench->fake.disk.current + store_slot_offset(bench->store, slot);
    uint8_t content[PAGE], expected[PAGE];
    struct page_sums sums;
    enum status status;
    bench_settle(bench);
    BENCH_AWAIT(bench, status, source.find(source.context, STRIDE, &sums));
    assert_int_equal(source.read(source.context, STRIDE, 0, content, &sums), STATUS_BUSY);
    bench->fake.disk.held = bench->fake.disk.queue;
    memcpy(expected, block, PAGE);
    for (uint32_t value = 3; value <= 4; value++) {
        bench_write_pages(bench, 0, USED / 3, STRIDE, value);
        BENCH_AWAIT(bench, status, bench_begin_checkpoint(bench));
        assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    }
    assert_memory_not_equal(expected, block, PAGE);
    bench->fake.disk.held = NULL;
    for (uint32_t page = 0; page < USED / 3 * STRIDE; page += STRIDE) {
        BENCH_AWAIT(bench, status, source.read(source.context, page, 0, content, &sums));
        assert_int_equal(status, STATUS_OK);
        bench_content(page, 4, expected);
        assert_memory_equal(content, expected, PAGE);
    }
    struct store_damage damage;
    assert_false(store_damage_next(bench->store, &damage));
}

TEST(test_warm_list_comes_back_after_a_boot, set_up, store_tear_down)
{
    static uint32_t warm[3000];
    const uint32_t *found;
    uint32_t count;
    for (uint32_t i = 0; i < 3000; i++) {
        warm[i] = i + 7;
    }
    store_set_warm(bench->store, warm, 3000);
    bench_make_checkpoint(bench);
    start(bench);
    bench_make_checkpoint(bench);
    start(bench);
    assert_int_equal(store_warm(bench->store, &found, &count), STATUS_OK);
    assert_int_equal(count, 3000);
    assert_memory_equal(found, warm, sizeof warm);
}

/* --- Cost --- */

/* Of a start, a restore point, checkpoints, a rewind and a drop, in a world of so many leaves. */
static uint64_t cost_with(uint32_t leaves)
{
    const uint32_t pages = 200000;
    struct bench *world = bench_adopted(1, pages, disk_bytes_min((uint64_t)pages * PAGE));
    bench_write_pages(world, 0, leaves, STORE_FANOUT, 1);
    bench_make_checkpoint(world);
    start(world);
    moment_list_clear(&list);
    const uint32_t kept = past_keep(world, &list);
    bench_write_pages(world, 0, 3, STORE_FANOUT, 2);
    bench_make_checkpoint(world);
    past_begin_going_back(world, kept);
    assert_int_equal(bench_run_checkpoint(world), STATUS_EMPTY);
    bench_restart_image(world);
    moment_list_clear(&list);
    store_tell_moments(world->store, &list);
    bench_make_checkpoint(world);
    bench_settle(world);
    const uint64_t cost =
        store_read_blocks(world->store) + store_written_bytes(world->store) / PAGE;
    bench_destroy(world);
    return cost;
}

TEST(test_blocks_read_and_written_do_not_depend_on_the_size, set_up, store_tear_down)
{
    assert_int_equal(cost_with(2000), cost_with(100));
}

/* Map nodes visited for each of so many restore points that are dropped at once. */
static uint64_t freeing_cost_with(uint32_t count)
{
    enum { LEAVES = 8 };
    struct bench *world = bench_adopted(1, WORLD_PAGES, DISK);
    moment_list_clear(&list);
    for (uint32_t at = 0; at < count; at++) {
        bench_write_pages(world, at, LEAVES, STORE_FANOUT, 1);
        past_keep(world, &list);
    }
    bench_write_pages(world, 0, LEAVES * STORE_FANOUT, 1, 2);
    bench_make_checkpoint(world);
    bench_settle(world);
    const uint64_t before = store_node_visits(world->store);
    moment_list_clear(&list);
    store_tell_moments(world->store, &list);
    bench_make_checkpoint(world);
    bench_settle(world);
    const uint64_t cost = store_node_visits(world->store) - before;
    bench_assert_filled(world);
    bench_destroy(world);
    return cost / count;
}

TEST(test_freeing_an_image_costs_no_more_with_a_backlog, set_up, store_tear_down)
{
    /* Fifty maps exceed the cache, and a visit that has to wait is repeated. */
    assert_in_range(freeing_cost_with(50), 1, freeing_cost_with(10) * 3 / 2);
}

TEST(test_install_compares_only_the_paths_that_differ, set_up, store_tear_down)
{
    struct bench *taker = bench_adopted(6, WORLD_PAGES, DISK);
    store_pin(bench->store);
    assert_int_equal(pull_image(taker, bench, 0, UINT32_MAX), USED);
    start(taker);
    bench_write_pages(bench, 1000, 1, 1, 9);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    const uint64_t reads = store_read_blocks(taker->store);
    assert_int_equal(pull_image(taker, bench, 0, UINT32_MAX), 1);
    assert_in_range(bench->outlines_given, 1, STORE_LEVELS_MAX);
    assert_in_range(store_read_blocks(taker->store) - reads, 1, STORE_LEVELS_MAX);
    bench_assert_filled(taker);
    bench_destroy(taker);
}

/* --- The bitmap --- */

TEST(test_bitmap_that_is_damaged_or_unreadable_is_rebuilt, set_up, store_tear_down)
{
    uint32_t turn = 0;
    for (uint32_t slot; (slot = survey_head(bench->store, STORE_HEAD_LEDGER, turn / 2)) != 0;
         turn++) {
        if (turn % 2 == 0) {
            bench_flip(bench, slot);
        } else {
            bench->fake.disk.read_error_at = store_slot_offset(bench->store, slot);
        }
        start(bench);
        bench->fake.disk.read_error_at = UINT64_MAX;
        assert_goes_on();
    }
    assert_true(turn > 0);
}

/* A peer may ask for a restore point each second, and a survey may take minutes. */
TEST(test_bitmap_is_rebuilt_while_pins_come_and_go, set_up, store_tear_down)
{
    bench_flip(bench, survey_head(bench->store, STORE_HEAD_LEDGER, 0));
    bench_reboot(bench);
    for (unsigned turn = 0; !store_idle(bench->store); turn++) {
        assert_true(turn < 2000);
        (turn / 5 % 2 == 0 ? store_pin : store_unpin)(bench->store);
        bench_turn(bench);
    }
    assert_goes_on();
}

TEST(test_no_slot_is_released_between_sealing_the_bitmap_and_its_commit, set_up, store_tear_down)
{
    store_pin(bench->store);
    bench_write_pages(bench, 0, 10, STRIDE, 3);
    bench_make_checkpoint(bench);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    for (const uint64_t flushes = bench->fake.disk.flushes; bench->fake.disk.flushes == flushes;) {
        assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
        bench_turn(bench);
    }
    const uint32_t owned = store_owned_slots(bench->store);
    store_unpin(bench->store);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    assert_int_equal(store_owned_slots(bench->store), owned);
    start(bench);
    assert_true(store_owned_slots(bench->store) < owned - 10);
    assert_goes_on();
}

/* --- Disks of older releases: no bitmap, no summaries, nonces without a meaning --- */

/* Blocks are read from what is durable and written to what is current, so that one that two images
 * share comes out the same twice. */
static void open_old(struct seal_context context, const struct disk_block_reference *block,
                     void *plain)
{
    const uint8_t *cipher = bench->fake.disk.durable + store_slot_offset(bench->store, block->slot);
    assert_int_equal(
        seal_open_body(&bench->keys, &context, block->nonce, cipher, PAGE, block->tag, plain),
        STATUS_OK);
}

static void seal_old(struct seal_context context, struct disk_block_reference *block,
                     const void *plain)
{
    uint64_t random = block->slot;
    for (size_t at = 0; at < sizeof block->nonce; at++) {
        block->nonce[at] = (uint8_t)test_random(&random);
    }
    block->reserved = 0;
    seal_body(&bench->keys, &context, block->nonce, plain, PAGE,
              bench->fake.disk.current + store_slot_offset(bench->store, block->slot), block->tag);
}

static void age_page(struct store_page_reference *reference, uint32_t page, bool checks)
{
    uint8_t content[PAGE];
    struct disk_block_reference block = {.slot = reference->slot};
    memcpy(block.nonce, reference->nonce, sizeof block.nonce);
    memcpy(block.tag, reference->tag, sizeof block.tag);
    open_old(seal_context_page(WORLD_NUMBER, page), &block, content);
    seal_old(seal_context_page(WORLD_NUMBER, page), &block, content);
    memcpy(reference->nonce, block.nonce, sizeof block.nonce);
    memcpy(reference->tag, block.tag, sizeof block.tag);
    reference->check = checks ? reference->check : 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the map */
static void age_node(struct disk_block_reference *block, uint32_t level, uint32_t index,
                     bool checks)
{
    union store_node node;
    open_old(seal_context_map_node(WORLD_NUMBER, level, index), block, &node);
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        if (level == 1 && node.pages[at].slot != 0) {
            age_page(&node.pages[at], index * STORE_FANOUT + at, checks);
        } else if (level > 1 && node.nodes[at].slot != 0) {
            age_node(&node.nodes[at], level - 1, index * STORE_FANOUT + at, checks);
        }
    }
    const size_t used = level == 1 ? sizeof node.pages : sizeof node.nodes;
    memset(node.bytes + used, 0, PAGE - used);
    seal_old(seal_context_map_node(WORLD_NUMBER, level, index), block, &node);
}

static void age_record(struct disk_block_reference *block, const void *table, size_t table_bytes)
{
    uint8_t plain[PAGE];
    open_old(seal_context_world_record(WORLD_NUMBER), block, plain);
    memset(plain + sizeof(struct world_record), 0, PAGE - sizeof(struct world_record));
    memcpy(plain + TABLE_REFERENCES_OFFSET, table, table_bytes);
    seal_old(seal_context_world_record(WORLD_NUMBER), block, plain);
}

/* Without `checks` the leaves are those of release 0.1. */
static void age_disk(bool checks)
{
    static struct table table;
    struct disk_superblock superblock = *store_superblock(bench->store);
    struct disk_block_reference blocks[TABLE_BLOCKS];
    uint8_t record[PAGE];
    open_old(seal_context_world_record(WORLD_NUMBER), &superblock.world_record, record);
    memcpy(blocks, record + TABLE_REFERENCES_OFFSET, sizeof blocks);
    for (uint32_t at = 0; at < TABLE_BLOCKS; at++) {
        open_old(seal_context_table(at), &blocks[at], (uint8_t *)&table + (size_t)at * PAGE);
    }
    age_node(&table.images[0].map_root, table.images[0].map_levels, 0, checks);
    age_record(&table.images[0].world_record, blocks, 0);
    for (uint32_t at = 0; at < TABLE_BLOCKS; at++) {
        seal_old(seal_context_table(at), &blocks[at], (uint8_t *)&table + (size_t)at * PAGE);
    }
    age_node(&superblock.map_root, superblock.map_levels, 0, checks);
    age_record(&superblock.world_record, blocks, sizeof blocks);
    seal_superblock(&bench->keys, &superblock);
    for (size_t at = 0; at < 2; at++) {
        memcpy(bench->fake.disk.current + at * PAGE, &superblock, sizeof superblock);
    }
    memcpy(bench->fake.disk.durable, bench->fake.disk.current, disk_store_offset(DISK) + (8 << 20));
    start(bench);
    assert_int_equal(survey_head(bench->store, STORE_HEAD_LEDGER, 0), 0);
}

static void use_older_disk(bool checks)
{
    struct bench *taker = bench_adopted(6, WORLD_PAGES, DISK);
    bench->omits_checks = !checks;
    bench_make_checkpoint(bench);
    age_disk(checks);
    bench_assert_filled(bench);
    store_pin(bench->store);
    assert_int_equal(pull_image(taker, bench, 0, UINT32_MAX), USED);
    bench_assert_filled(taker);
    taker->epoch = bench->epoch++;
    bench_write_pages(taker, STRIDE, 1, 1, 9);
    bench_make_checkpoint(taker);
    store_pin(taker->store);
    assert_int_equal(pull_image(bench, taker, 0, UINT32_MAX), 1);
    bench_destroy(taker);
    assert_goes_on();
    past_begin_going_back(bench, moment);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    assert_goes_on();
}

TEST(test_disk_without_a_bitmap_gives_takes_and_rewinds, set_up, store_tear_down)
{
    use_older_disk(true);
}

TEST(test_disk_without_checks_gives_takes_and_rewinds, set_up, store_tear_down)
{
    use_older_disk(false);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
