/* replicate/store/store.h: what is told of a disk that is opened or adopted, and of what it holds. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi/abi.h"
#include "replicate/store/store_repair.h"
#include "tests/unit/support/store_set_up.h"
#include "tests/unit/support/test.h"

/* -- opening -- */

TEST(test_store_blank_disk_is_told, store_set_up, store_tear_down)
{
    struct bench *blank = bench_create(1, PAGES, DISK);
    assert_int_equal(blank->disk, STORE_DISK_BLANK);
    bench_destroy(blank);
}

TEST(test_store_small_disk_is_told, store_set_up, store_tear_down)
{
    struct bench *small = bench_create(1, PAGES, DISK_BYTES_MIN - (1 << 20));
    assert_int_equal(small->disk, STORE_DISK_SMALL);
    assert_true(strlen(small->reason) > 0);
    bench_destroy(small);
}

TEST(test_store_unreadable_disk_is_told, store_set_up, store_tear_down)
{
    bench->fake.disk.read_errors = true;
    assert_int_equal(store_open(bench->store, &bench->disk, bench->reason), STATUS_OK);
    assert_int_equal(bench->disk, STORE_DISK_FAILED);
}

TEST(test_store_adopted_disk_is_joining_and_empty, store_set_up, store_tear_down)
{
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    const struct disk_superblock *superblock = store_superblock(bench->store);
    assert_int_equal(superblock->incarnation, INCARNATION);
    assert_int_equal(superblock->joining, 1);
    assert_int_equal(superblock->node_number, NODE);
    assert_int_equal(store_checkpoint(bench->store)->epoch, 0);
    bench_assert_filled(bench);
    assert_int_equal(image_present_pages(bench->image), 0);
}

TEST(test_store_adopted_disk_has_no_votes, store_set_up, store_tear_down)
{
    const struct machine *machine = &bench->fake.machine;
    uint8_t block[DISK_BLOCK_BYTES], empty[DISK_BLOCK_BYTES] = {0};
    memset(block, 0xa5, sizeof block);
    for (uint32_t slot = 0; slot < DISK_VOTE_BLOCKS; slot++) {
        uint64_t offset = (uint64_t)(DISK_VOTE_BLOCK_FIRST + slot) * DISK_BLOCK_BYTES;
        assert_int_equal(machine->block_write(machine->context, offset, block, sizeof block),
                         STATUS_OK);
    }
    assert_int_equal(store_adopt(bench->store, INCARNATION + 5), STATUS_OK);
    bench_reboot(bench);
    for (uint32_t slot = 0; slot < DISK_VOTE_BLOCKS; slot++) {
        uint64_t offset = (uint64_t)(DISK_VOTE_BLOCK_FIRST + slot) * DISK_BLOCK_BYTES;
        assert_int_equal(machine->block_read(machine->context, offset, block, sizeof block),
                         STATUS_OK);
        assert_memory_equal(block, empty, sizeof block);
    }
}

TEST(test_store_other_clusters_disk_is_foreign, store_set_up, store_tear_down)
{
    static const uint8_t key[32] = {1, 2, 3}, other[16] = {1};
    seal_keys_derive(&bench->keys, key, other);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_FOREIGN);
}

TEST(test_store_other_nodes_disk_is_foreign, store_set_up, store_tear_down)
{
    fake_machine_power_cut(&bench->fake);
    bench->node_number = NODE + 1;
    bench_make_store(bench);
    assert_int_equal(store_open(bench->store, &bench->disk, bench->reason), STATUS_OK);
    assert_int_equal(bench->disk, STORE_DISK_FOREIGN);
}

TEST(test_store_superblock_of_wrong_key_is_corrupt, store_set_up, store_tear_down)
{
    static const uint8_t other[32] = {4}, cluster[16] = {9, 8, 7};
    seal_keys_derive(&bench->keys, other, cluster);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_CORRUPT);
}

TEST(test_store_one_bad_superblock_is_survived_and_two_are_corrupt, store_set_up, store_tear_down)
{
    fake_disk_flip(&bench->fake, 100, 3);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    fake_disk_flip(&bench->fake, 4096 + 100, 3);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_CORRUPT);
}

TEST(test_store_truncated_disk_is_small, store_set_up, store_tear_down)
{
    fake_machine_power_cut(&bench->fake);
    bench->fake.machine.disk_bytes = DISK;
    struct bench *large = bench_create(1, PAGES, DISK + (32 << 20));
    assert_int_equal(store_adopt(large->store, INCARNATION), STATUS_OK);
    fake_machine_power_cut(&large->fake);
    large->fake.machine.disk_bytes = DISK;
    bench_boot(large);
    assert_int_equal(large->disk, STORE_DISK_SMALL);
    bench_destroy(large);
    bench_boot(bench);
}

/* More pages than two levels of the map reach. */
enum { LARGER = 5000 };

/* A disk of `made_bytes` that was made for PAGES, with a checkpoint of a world that speaks `abi`. Now
 * its node has `pages`, and the disk `disk_bytes`. */
static struct bench *grown_world(uint32_t abi, uint64_t made_bytes, uint32_t pages,
                                 uint64_t disk_bytes)
{
    struct bench *world = bench_create(1, pages, disk_bytes);
    world->fake.machine.disk_bytes = made_bytes;
    world->pages = PAGES;
    bench_reboot(world);
    assert_int_equal(store_adopt(world->store, INCARNATION), STATUS_OK);
    bench_write_page(world, PAGES - 1, 7);
    bench_close_epoch(world);
    struct checkpoint checkpoint = bench_checkpoint_of(world);
    checkpoint.record.abi_version = abi;
    checkpoint.digest = image_digest(world->image) + world_record_hash(&checkpoint.record);
    assert_int_equal(store_checkpoint_begin(world->store, world->image, &checkpoint), STATUS_OK);
    assert_int_equal(bench_run_checkpoint(world), STATUS_EMPTY);
    world->pages = pages;
    world->fake.machine.disk_bytes = disk_bytes;
    bench_reboot(world);
    return world;
}

static struct bench *smaller_world(uint32_t abi)
{
    return grown_world(abi, DISK, LARGER, DISK);
}

TEST(test_store_disk_that_has_grown_with_its_world_is_used_whole, store_set_up, store_tear_down)
{
    const uint32_t pages = 200 << 8; /* which need a disk of 601 MiB */
    struct bench *world = grown_world(ABI_VERSION_PROGRAMS, 512ull << 20, pages, 601ull << 20);
    for (uint8_t turn = 0; turn < 2; turn++) { /* before and behind a checkpoint that says so */
        assert_int_equal(world->disk, STORE_DISK_OK);
        bench_assert_filled(world);
        assert_int_equal(bench_value_of(world, PAGES - 1), 7);
        assert_int_equal(store_superblock(world->store)->disk_bytes, 601ull << 20);
        bench_write_page(world, pages - 1, turn + 1);
        bench_close_epoch(world);
        bench_make_checkpoint(world);
        bench_reboot(world);
    }
    bench_destroy(world);
}

TEST(test_store_disk_that_has_grown_beyond_its_log_is_small, store_set_up, store_tear_down)
{
    struct bench *world = grown_world(ABI_VERSION_PROGRAMS, DISK, 200 << 8, 601ull << 20);
    assert_int_equal(world->disk, STORE_DISK_SMALL);
    bench_destroy(world);
}

TEST(test_store_disk_of_a_world_that_can_grow_serves_a_larger_node, store_set_up, store_tear_down)
{
    struct bench *world = smaller_world(ABI_VERSION_PROGRAMS);
    assert_int_equal(world->disk, STORE_DISK_OK);
    bench_assert_filled(world);
    for (uint32_t turn = 0; turn < 2; turn++) { /* the first checkpoint changes no page */
        if (turn == 1) {
            bench_write_page(world, LARGER - 1, 8);
        }
        bench_close_epoch(world);
        bench_make_checkpoint(world);
        bench_reboot(world);
        assert_int_equal(world->disk, STORE_DISK_OK);
        bench_assert_filled(world);
        assert_int_equal(bench_value_of(world, PAGES - 1), 7);
    }
    assert_int_equal(bench_value_of(world, LARGER - 1), 8);
    world->pages = PAGES;
    bench_reboot(world);
    assert_int_equal(world->disk, STORE_DISK_FOREIGN);
    bench_destroy(world);
}

TEST(test_store_disk_of_a_world_that_cannot_grow_is_foreign_to_a_larger_node, store_set_up,
     store_tear_down)
{
    struct bench *world = smaller_world(ABI_VERSION_OLDEST);
    assert_int_equal(world->disk, STORE_DISK_FOREIGN);
    bench_destroy(world);
}

TEST(test_adopt_failing_disk_is_io_error, store_set_up, store_tear_down)
{
    bench->fake.disk.write_errors = true;
    assert_int_equal(store_adopt(bench->store, INCARNATION + 5), STATUS_IO_ERROR);
}

TEST(test_store_no_memory, store_set_up, store_tear_down)
{
    struct fake_machine poor;
    fake_machine_init(&poor, 1, PAGES, 0);
    poor.machine.disk_bytes = DISK;
    poor.reserve_left = 1 << 20;
    struct store_config config = {
        .machine = &poor.machine, .keys = &bench->keys, .node_number = 1, .world_pages_max = PAGES};
    struct store *store;
    assert_int_equal(store_create(&store, &config), STATUS_NO_MEMORY);
    fake_machine_destroy(&poor);
}

/* -- verification -- */

static uint64_t slot_offset(uint32_t slot)
{
    return store_slot_offset(bench->store, slot);
}

TEST(test_fill_of_flipped_page_is_corrupt_and_names_it, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < 50; page++) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    fake_disk_flip(&bench->fake, slot_offset(bench_slot(bench, 0, 33)) + 1234, 5);
    bench_reboot(bench);
    assert_int_equal(bench_fill(bench), STATUS_CORRUPT);
    assert_int_equal(bench->failed_page, 33);
}

TEST(test_fill_from_a_silent_disk_goes_on_when_it_answers, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < 100; page++) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    bench_reboot(bench);
    bench_restart_image(bench);
    bench->fake.disk.silent = true;
    for (unsigned turn = 0; turn < 100; turn++) {
        assert_int_equal(image_fetch(bench->image, 70), STATUS_BUSY);
        bench_turn(bench);
    }
    bench->fake.disk.silent = false;
    assert_int_equal(bench_value_of(bench, 70), 71);
    bench_assert_filled(bench);
}

TEST(test_fill_of_swapped_or_stale_page_is_corrupt, store_set_up, store_tear_down)
{
    bench_write_page(bench, 10, 1);
    bench_write_page(bench, 11, 2);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    uint8_t saved[PAGE];
    uint8_t *disk = bench->fake.disk.durable;
    uint64_t a = slot_offset(bench_slot(bench, 0, 10)), b = slot_offset(bench_slot(bench, 0, 11));
    memcpy(saved, disk + a, PAGE);
    memcpy(disk + a, disk + b, PAGE);
    memcpy(disk + b, saved, PAGE);
    memcpy(bench->fake.disk.current, disk, DISK);
    bench_reboot(bench);
    assert_int_equal(bench_fill(bench), STATUS_CORRUPT);
}

static void spoil_copies(void)
{
    for (uint64_t block = 0; block < 2 * DISK_COPY_BLOCKS; block++) {
        fake_disk_flip(&bench->fake, (DISK_COPY_BLOCK_FIRST + block) * DISK_BLOCK_BYTES, 1);
    }
}

TEST(test_open_with_flipped_map_node_is_corrupt, store_set_up, store_tear_down)
{
    for (uint32_t page = 0; page < PAGES; page++) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    spoil_copies();
    uint32_t slots[2] = {bench_slot(bench, 2, 0), survey_head(bench->store, STORE_HEAD_RECORD, 0)};
    for (unsigned i = 0; i < 2; i++) {
        uint64_t offset = slot_offset(slots[i]) + 77;
        fake_disk_flip(&bench->fake, offset, 1);
        bench_reboot(bench);
        assert_int_equal(bench->disk, STORE_DISK_CORRUPT);
        assert_non_null(strstr(bench->reason, "slot"));
        store_check(bench->store); /* no slot is taken for nothing */
        fake_disk_flip(&bench->fake, offset, 1);
    }
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    bench_flip(bench, bench_slot(bench, 1, 2)); /* a leaf is read on demand */
    assert_null(store_broken(bench->store));
    assert_int_equal(bench_fill(bench), STATUS_CORRUPT);
    assert_non_null(strstr(store_broken(bench->store), "slot"));
}

TEST(test_open_with_unreadable_map_node_is_failed_not_corrupt, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    spoil_copies();
    bench->fake.disk.read_error_at = slot_offset(bench_slot(bench, 2, 0));
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_FAILED);
    bench->fake.disk.read_error_at = slot_offset(store_superblock(bench->store)->world_record.slot);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_FAILED);
    bench->fake.disk.read_error_at = UINT64_MAX;
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
}

TEST(test_open_of_another_abi_version_is_foreign_not_corrupt, store_set_up, store_tear_down)
{
    bench_write_page(bench, 5, 1);
    bench_close_epoch(bench);
    struct checkpoint checkpoint = bench_checkpoint_of(bench);
    checkpoint.record.abi_version++;
    checkpoint.digest = image_digest(bench->image) + world_record_hash(&checkpoint.record);
    assert_int_equal(store_checkpoint_begin(bench->store, bench->image, &checkpoint), STATUS_OK);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_FOREIGN);
    assert_non_null(strstr(bench->reason, "ABI version"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
