#include "tests/unit/support/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "include/abi/abi.h"
#include "replicate/world/image/delta.h"

static enum page_rights writable(void *context, uint32_t page)
{
    (void)context, (void)page;
    return PAGE_WRITE;
}

static void changing(void *context, uint32_t page, const uint8_t *captured)
{
    store_page_changing(((struct bench *)context)->store, page, captured);
}

void bench_make_store(struct bench *bench)
{
    struct store_config config = {
        .machine = &bench->fake.machine, .keys = &bench->keys, .node_number = bench->node_number,
        .world_pages_max = bench->pages, .synchronous = bench->synchronous,
        .cached_nodes = STORE_CACHED_NODES_MIN, .round_pages = bench->round_pages,
        .awaits_repairs = bench->awaits_repairs};
    memcpy(config.cluster_id, bench->keys.cluster_id, sizeof config.cluster_id);
    assert_int_equal(store_create(&bench->store, &config), STATUS_OK);
    struct image_config image_config = {
        .machine = &bench->fake.machine, .before_change = changing, .segment_rights = writable, .context = bench,
        .source = store_source(bench->store)};
    assert_int_equal(image_create(&bench->image, &image_config), STATUS_OK);
}

void bench_boot(struct bench *bench)
{
    bench_make_store(bench);
    assert_int_equal(store_open(bench->store, &bench->disk, bench->reason), STATUS_OK);
}

void bench_reboot(struct bench *bench)
{
    fake_machine_power_cut(&bench->fake);
    bench_boot(bench);
}

struct bench *bench_create(uint64_t seed, uint32_t pages, uint64_t disk_bytes)
{
    struct bench *bench = calloc(1, sizeof *bench);
    static const uint8_t key[32] = {1, 2, 3}, cluster[16] = {9, 8, 7};
    seal_keys_derive(&bench->keys, key, cluster);
    bench->pages = pages;
    bench->node_number = NODE;
    bench->delta_buffer = malloc(DELTA_BYTES_MAX);
    fake_machine_init(&bench->fake, seed, pages, disk_bytes);
    bench_boot(bench);
    return bench;
}

struct bench *bench_adopted(uint64_t seed, uint32_t pages, uint64_t disk_bytes)
{
    struct bench *bench = bench_create(seed, pages, disk_bytes);
    assert_int_equal(bench->disk, STORE_DISK_BLANK);
    assert_int_equal(store_adopt(bench->store, INCARNATION), STATUS_OK);
    bench_settle(bench);
    return bench;
}

void bench_destroy(struct bench *bench)
{
    fake_machine_destroy(&bench->fake);
    free(bench->delta_buffer);
    free(bench);
}

void bench_turn(struct bench *b)
{
    store_upkeep_step(b->store);
    (void)fake_disk_complete(&b->fake, true);
    b->fake.now_ns += 1000000;
}

void bench_settle(struct bench *b)
{
    unsigned turns = 0;
    while (store_upkeep_deadline_ns(b->store) != UINT64_MAX || b->fake.disk.queued > 0) {
        assert_true(turns++ < BENCH_TURNS_MAX);
        bench_turn(b);
    }
}

bool bench_disk_dead(const struct bench *b)
{
    return b->fake.disk.completions >= b->fake.disk.dead_after && b->fake.disk.queued > 0;
}

struct survey bench_survey(const struct bench *b)
{
    return (struct survey){.store = b->store, .keys = &b->keys, .disk = b->fake.disk.current};
}

uint32_t bench_slot(const struct bench *b, uint32_t level, uint32_t index)
{
    return survey_slot(bench_survey(b), 0, level, index);
}

void bench_flip(struct bench *b, uint32_t slot)
{
    assert_int_not_equal(slot, 0);
    fake_disk_flip(&b->fake, store_slot_offset(b->store, slot) + 77, 1);
}

enum status bench_pinned_page(struct bench *b, uint32_t page, struct sealed_page *out)
{
    enum status status;
    BENCH_AWAIT(b, status, store_pinned_page(b->store, page, 0, out));
    return status;
}

void bench_content(uint32_t page, uint32_t value, uint8_t content[PAGE])
{
    memset(content, 0, PAGE);
    memcpy(content + page % 1000, &value, sizeof value);
}

void bench_write_pages(struct bench *b, uint32_t first, uint32_t count, uint32_t stride,
                       uint32_t value)
{
    for (uint32_t i = 0; i < count; i++) {
        bench_write_page(b, first + i * stride, value);
        if (i % 1000 == 999 || i + 1 == count) {
            bench_close_epoch(b);
        }
    }
}

void bench_write_page(struct bench *b, uint32_t page, uint32_t value)
{
    assert_int_equal(fill_page(&b->fake, b->image, page), STATUS_OK);
    assert_int_equal(image_write(b->image, (uint64_t)page * PAGE + page % 1000, &value, sizeof value), STATUS_OK);
}

void bench_close_epoch(struct bench *b)
{
    struct delta_writer delta;
    delta_writer_init(&delta, b->delta_buffer, DELTA_BYTES_MAX);
    image_freeze(b->image, &delta, (struct image_hot){0});
    assert_true(image_capture_step(b->image, UINT32_MAX));
    image_commit(b->image);
    b->epoch++;
}

struct checkpoint bench_checkpoint_of(const struct bench *b)
{
    struct checkpoint checkpoint = {
        .raft_index = 100 + b->epoch,
        .raft_term = 3,
        .configuration_index = 1,
        .member_count = 1,
        .members = {{.raft_id = raft_id_make(NODE, INCARNATION), .role = DISK_ROLE_VOTER}},
        .epoch = b->epoch,
        .record = {.version = WORLD_RECORD_VERSION,
                   .abi_version = ABI_VERSION,
                   .world_number = 1,
                   .life = WORLD_LIFE_RUNNING,
                   .memory_bytes = (uint64_t)b->pages * PAGE,
                   .epoch = b->epoch,
                   .checks_epoch = b->omits_checks ? 0 : b->epoch,
                   .checks = image_checks(b->image),
                   .host_node = NODE,
                   .registers = {5, 6, 7}},
    };
    checkpoint.digest = image_digest(b->image) + world_record_hash(&checkpoint.record);
    return checkpoint;
}

enum status bench_begin_checkpoint(struct bench *b)
{
    struct checkpoint checkpoint = bench_checkpoint_of(b);
    return store_checkpoint_begin(b->store, b->image, &checkpoint);
}

enum status bench_run_checkpoint(struct bench *b)
{
    enum status status = STATUS_OK;
    for (unsigned turn = 0; turn < BENCH_TURNS_MAX; turn++) {
        status = store_checkpoint_step(b->store);
        if (status != STATUS_OK) {
            return status;
        }
        if (bench_disk_dead(b)) {
            return STATUS_TIMED_OUT;
        }
        bench_turn(b);
    }
    fail_msg("the checkpoint does not end");
    return status;
}

void bench_make_checkpoint(struct bench *b)
{
    bench_settle(b);
    assert_int_equal(bench_begin_checkpoint(b), STATUS_OK);
    assert_int_equal(bench_run_checkpoint(b), STATUS_EMPTY);
    (void)survey_check(bench_survey(b));
}

void bench_restart_image(struct bench *b)
{
    assert_int_equal(fill_restart(&b->fake, b->store, b->image), STATUS_OK);
}

enum status bench_fill(struct bench *b)
{
    return fill_all(&b->fake, b->store, b->image, &b->failed_page);
}

uint32_t bench_value_of(struct bench *b, uint32_t page)
{
    uint32_t value;
    assert_int_equal(fill_page(&b->fake, b->image, page), STATUS_OK);
    assert_int_equal(image_read(b->image, (uint64_t)page * PAGE + page % 1000, &value, sizeof value), STATUS_OK);
    return value;
}

void bench_assert_filled(struct bench *b)
{
    assert_int_equal(bench_fill(b), STATUS_OK);
    const struct checkpoint *checkpoint = store_checkpoint(b->store);
    assert_int_equal(image_digest(b->image) + (checkpoint->epoch != 0 ? world_record_hash(&checkpoint->record) : 0), checkpoint->digest);
    image_check(b->image);
    bench_settle(b);
    (void)survey_check(bench_survey(b));
}
