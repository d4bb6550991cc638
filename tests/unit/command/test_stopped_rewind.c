/* The command reads the disk of a node that lost its power at any point of a rewind: it finds the
 * world as that node would (cluster-sim/command/disks/disk_knowledge.h). */
#include <string.h>

#include "cluster-sim/command/disks/disk_knowledge.h"
#include "cluster-sim/command/state/disk.h"
#include "tests/unit/support/node_cluster.h"
#include "tests/unit/support/test.h"

enum { TURNS = 5000 };

static struct nodes *nodes;
static bool done;

/* Nothing is sealed here. */
int secrets_draw_bytes(void *buffer, size_t bytes)
{
    (void)buffer, (void)bytes;
    fail();
    return 1;
}

static void note_done(void *context, const char *line)
{
    (void)context;
    done = done || strstr(line, "kept 1") == line || strstr(line, "rewound 1") == line;
}

static void ask(const char *line)
{
    done = false;
    if (nodes_host(nodes) != NULL) {
        node_management_line(nodes_host(nodes)->node, line, strlen(line), note_done, NULL);
    }
    nodes_turn(nodes);
}

static enum status read_disk(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    const struct nodes_node *node = context;
    memcpy(buffer, node->fake.disk.durable + offset, bytes);
    return STATUS_OK;
}

struct finding {
    uint64_t epoch, digest, checkpoint_epoch;
};

static struct finding read_world(struct nodes_node *node)
{
    const struct store_source source = {read_disk, node, NODES_DISK_BYTES, NULL};
    struct store_file *file;
    struct disk_knowledge knowledge;
    struct world_record record;
    char reason[REASON_BYTES_MAX];
    uint64_t digest;
    assert_int_equal(store_file_read(&file, &source, &node->boot, reason), STATUS_OK);
    assert_int_equal(disk_knowledge_open(&knowledge, file, reason), STATUS_OK);
    struct page_view pages = {.base = store_pinned_source(store_file_store(file)),
                              .pages_max = store_file_machine(file)->pages_max};
    assert_int_equal(disk_knowledge_apply(&knowledge, file, &pages, &record, &digest), STATUS_OK);
    uint8_t content[STORE_BLOCK_BYTES];
    struct page_sums sums;
    uint64_t hashes = 0;
    for (uint32_t page = 0; page_view_next(&pages, page, &page, &sums) == STATUS_OK; page++) {
        assert_int_equal(page_view_read(&pages, page, content), STATUS_OK);
        hashes += image_hash_content(page, content);
    }
    page_view_drop_changes(&pages);
    assert_int_equal(hashes + world_record_hash(&record), digest);
    struct finding found = {record.epoch, digest, store_checkpoint(store_file_store(file))->epoch};
    store_file_free(file);
    return found;
}

TEST(test_disk_whose_log_alone_has_the_rewind_gives_the_world_behind_it)
{
    nodes = nodes_create(3, 3);
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_on(&nodes->node[number]);
    }
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    for (unsigned turn = 0; turn < TURNS && !done; turn++) {
        ask("moments keep 1 a");
    }
    (void)nodes_run(nodes, 100, NULL);
    struct nodes_node *host = nodes_host(nodes), *node = &nodes->node[host->number % 3 + 1];
    const struct moment_rewind *rewind = &host->node->keeper.list.rewind;
    for (unsigned turn = 0; turn < TURNS && rewind->epoch == 0; turn++) {
        ask("rewind 2 1");
    }
    struct finding found = read_world(node);
    assert_true(found.checkpoint_epoch < rewind->epoch);
    assert_int_equal(found.epoch, rewind->epoch);
    assert_int_equal(found.digest, store_checkpoint(host->node->store)->digest);
    (void)nodes_run(nodes, 100, NULL);
    found = read_world(node);
    (void)nodes_run(nodes, 10, NULL);
    assert_int_equal(found.checkpoint_epoch, rewind->epoch);
    assert_int_equal(found.digest, nodes->digests[found.epoch]);
    nodes_destroy(nodes);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
