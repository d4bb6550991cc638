/* The command reads a world from damaged disks whose checkpoints are of three different epochs
 * (cluster-sim/command/disks/page_rescue.h). */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/state/disk.h"
#include "consensus/log_internal.h"
#include "tests/unit/support/node_cluster.h"
#include "tests/unit/support/test.h"

enum { TURNS = 5000, BLOCKS_MAX = 256 };

static struct nodes *nodes;
static bool is_kept;

static struct disk {
    struct nodes_node *node;
    struct store_file *file; /* as a donor */
    uint64_t bad_offset;     /* 0: none */
    enum status failure;     /* of a read of that block; OK: a bit is flipped */
    bool is_gone;
    uint64_t reads[BLOCKS_MAX]; /* the blocks of the page store that were read */
    unsigned read_count;
} disks[NODES_MAX + 1];

/* Nothing is sealed here. */
int secrets_draw_bytes(void *buffer, size_t bytes)
{
    (void)buffer, (void)bytes;
    fail();
    return 1;
}

static enum status read_disk(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    struct disk *disk = context;
    memcpy(buffer, disk->node->fake.disk.durable + offset, bytes);
    for (uint64_t at = offset; at < offset + bytes; at += DISK_BLOCK_BYTES) {
        if (at >= disk_store_offset(NODES_DISK_BYTES) && disk->read_count < BLOCKS_MAX) {
            disk->reads[disk->read_count++] = at;
        }
    }
    if (disk->bad_offset == 0 || disk->bad_offset - offset >= bytes) {
        return STATUS_OK;
    }
    ((uint8_t *)buffer)[disk->bad_offset - offset] ^= 1;
    return disk->failure;
}

static struct store_file *open_disk(unsigned number)
{
    const struct store_source source = {read_disk, &disks[number], NODES_DISK_BYTES, NULL};
    struct store_file *file = NULL;
    char reason[REASON_BYTES_MAX];
    return !disks[number].is_gone &&
                   store_file_read(&file, &source, &disks[number].node->boot, reason) == STATUS_OK
               ? file
               : NULL;
}

static struct store_file *open_donor(void *context, unsigned number)
{
    (void)context;
    store_file_free(disks[number].file);
    return disks[number].file = open_disk(number);
}

struct result {
    enum status status;
    bool is_whole;
    uint32_t lost;
};

static struct result read_pages(struct page_view *pages, uint64_t hashes)
{
    _Alignas(64) uint8_t content[STORE_BLOCK_BYTES];
    struct page_sums sums;
    enum status status;
    for (uint32_t page = 0; (status = page_view_next(pages, page, &page, &sums)) == STATUS_OK &&
                            (status = page_view_read(pages, page, content)) == STATUS_OK;
         page++) {
        hashes -= image_hash_content(page, content);
    }
    return (struct result){status == STATUS_EMPTY ? STATUS_OK : status, hashes == 0, 0};
}

/* The checkpoint and the log of disk `own`. */
static struct result read_world(unsigned own, unsigned needed)
{
    const struct rescue_disks all = {
        .count = nodes->count, .own = own, .needed = needed, .open = open_donor};
    struct store_file *file = open_disk(own);
    struct disk_knowledge knowledge;
    struct world_record record;
    char reason[REASON_BYTES_MAX];
    uint64_t digest;
    assert_non_null(file);
    struct page_rescue *rescue = page_rescue_create(file, &all);
    struct page_view pages = {.base = page_rescue_source(rescue),
                              .pages_max = store_file_machine(file)->pages_max};
    assert_int_equal(disk_knowledge_open(&knowledge, file, reason), STATUS_OK);
    assert_int_equal(disk_knowledge_apply(&knowledge, file, &pages, &record, &digest), STATUS_OK);
    assert_int_equal(digest, nodes->digests[record.epoch]);
    page_rescue_note_log(rescue, &knowledge, digest);
    struct result result = read_pages(&pages, digest - world_record_hash(&record));
    result.lost = page_rescue_lost_count(rescue);
    page_view_drop_changes(&pages);
    page_rescue_free(rescue);
    store_file_free(file);
    return result;
}

/* A copy of the disk, whose `reads` are the blocks that reading its world needs. */
static struct disk survey(unsigned own)
{
    disks[own].bad_offset = disks[own].read_count = 0;
    assert_true(read_world(own, 0).is_whole);
    assert_in_range(disks[own].read_count, 4, BLOCKS_MAX - 1);
    return disks[own];
}

static void note_kept(void *context, const char *line)
{
    (void)context;
    is_kept = is_kept || strstr(line, "kept 1") == line;
}

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 3);
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_on(&nodes->node[number]);
        disks[number].node = &nodes->node[number];
    }
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    for (unsigned number = 1; number <= nodes->count; number++) {
        char line[64];
        (void)nodes_run(nodes, 50, NULL);
        (void)snprintf(line, sizeof line, "keep-checkpoint %llu",
                       (unsigned long long)nodes->committed);
        is_kept = false;
        for (unsigned turn = 0; turn < TURNS && !is_kept; turn++) {
            node_management_line(nodes->node[number].node, line, strlen(line), note_kept, NULL);
            nodes_turn(nodes);
        }
        assert_true(is_kept);
    }
    (void)nodes_run(nodes, 20, NULL);
    nodes->asleep = true;
    (void)nodes_run(nodes, 100, NULL);
    return 0;
}

static int heal(void **state)
{
    (void)state;
    for (unsigned number = 1; number <= nodes->count; number++) {
        store_file_free(disks[number].file);
        disks[number] = (struct disk){.node = disks[number].node};
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    nodes_destroy(nodes);
    return 0;
}

/* The first has the oldest checkpoint, and the last the newest. */
TEST(test_any_one_bad_block_of_the_store_loses_nothing, NULL, heal)
{
    for (unsigned own = 1; own <= nodes->count; own += 2) {
        const struct disk intact = survey(own);
        for (unsigned at = 0; at < intact.read_count; at++) {
            disks[own].bad_offset = intact.reads[at];
            disks[own].failure = at % 2 == 0 ? STATUS_OK : STATUS_IO_ERROR;
            const struct result result = read_world(own, 0);
            assert_int_equal(result.status, STATUS_OK);
            assert_true(result.is_whole);
            assert_int_equal(result.lost, 0);
        }
        disks[own].bad_offset = 0;
    }
}

TEST(test_block_of_the_only_disk_costs_the_pages_below_it, NULL, heal)
{
    unsigned pages = 0, leaves = 0, roots = 0;
    disks[1].is_gone = disks[2].is_gone = true;
    const struct disk intact = survey(3);
    for (unsigned at = 0; at < intact.read_count; at++) {
        disks[3].bad_offset = intact.reads[at];
        const struct result result = read_world(3, 0);
        assert_int_equal(result.status, STATUS_OK);
        assert_true(result.is_whole || result.lost > 0);
        pages += result.lost == 1;
        leaves += result.lost == STORE_FANOUT;
        roots += result.lost > STORE_FANOUT;
    }
    assert_true(pages > 0 && leaves > 0);
    assert_int_equal(roots, 0); /* it has a copy */
}

/* The last block that is read is a leaf or a page. */
TEST(test_disk_that_stops_answering_is_no_loss, NULL, heal)
{
    disks[1].is_gone = disks[2].is_gone = true;
    const struct disk intact = survey(3);
    disks[3].bad_offset = intact.reads[intact.read_count - 1];
    struct result result = read_world(3, 1u << 2);
    assert_int_equal(result.status, STATUS_IO_ERROR);
    assert_int_equal(result.lost, 0);
    disks[3].failure = STATUS_CLOSED;
    result = read_world(3, 0);
    assert_int_equal(result.status, STATUS_IO_ERROR);
    assert_int_equal(result.lost, 0);
}

TEST(test_unreadable_sector_in_the_unused_log_costs_nothing, NULL, heal)
{
    disks[1].is_gone = disks[2].is_gone = true;
    disks[3].bad_offset = disk_store_offset(NODES_DISK_BYTES) - DISK_BLOCK_BYTES;
    disks[3].failure = STATUS_IO_ERROR;
    assert_true(read_world(3, 0).is_whole);
}

TEST(test_unreadable_end_of_the_log_is_reported, NULL, heal)
{
    char reason[REASON_BYTES_MAX];
    struct disk_knowledge whole, cut;
    struct store_file *file = open_disk(3);
    assert_int_equal(disk_knowledge_open(&whole, file, reason), STATUS_OK);
    assert_false(whole.may_lack_entries);
    disks[3].bad_offset = whole.log->offset + whole.log->head;
    disks[3].failure = STATUS_IO_ERROR;
    assert_int_equal(disk_knowledge_open(&cut, file, reason), STATUS_OK);
    assert_true(cut.may_lack_entries);
    assert_int_equal(cut.index, whole.index);
    store_file_free(file);
}

static bool next_log_is_corrupt;
__typeof__(log_open) __real_log_open, __wrap_log_open;

enum status __wrap_log_open(struct log *log, uint64_t offset, uint64_t bytes, uint64_t raft_id,
                            uint64_t index, uint64_t term, char reason[REASON_BYTES_MAX])
{
    const bool is_corrupt = next_log_is_corrupt;
    next_log_is_corrupt = false;
    return is_corrupt ? STATUS_CORRUPT
                      : __real_log_open(log, offset, bytes, raft_id, index, term, reason);
}

/* A second attempt would succeed. */
TEST(test_corrupt_log_is_read_once, NULL, heal)
{
    char reason[REASON_BYTES_MAX];
    struct disk_knowledge knowledge;
    struct store_file *file = open_disk(3);
    next_log_is_corrupt = true;
    assert_int_equal(disk_knowledge_open(&knowledge, file, reason), STATUS_CORRUPT);
    assert_true(knowledge.may_lack_entries);
    store_file_free(file);
}

int main(void)
{
    return tests_run(set_up, tear_down);
}
