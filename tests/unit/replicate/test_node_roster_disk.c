/* The roster on a node's disk: power cuts, errors, damage and forgery. */
#include "tests/unit/replicate/roster_test.h"

enum { FIRST_ADOPTION_WRITES = 4 }; /* two copies, two superblocks */

static enum status (*whole_write)(void *context, uint64_t offset, const void *buffer, size_t bytes);
static unsigned writes_left;
static size_t torn_bytes;

/* After `writes_left` writes, one stores only `torn_bytes`, and the disk takes nothing more. */
static enum status failing_write(void *context, uint64_t offset, const void *buffer, size_t bytes)
{
    struct fake_disk *disk = &((struct fake_machine *)context)->disk;
    if (writes_left-- == 0) {
        memcpy(disk->current + offset, buffer, torn_bytes < bytes ? torn_bytes : bytes);
        memcpy(disk->durable + offset, buffer, torn_bytes < bytes ? torn_bytes : bytes);
        disk->write_errors = true;
    }
    return whole_write(context, offset, buffer, bytes);
}

/* The node stops at the error, and has the roster after a power cut, from the disk or the log. */
static void commit_with_failure(unsigned write, size_t bytes)
{
    struct nodes_node *node = leader();
    const uint64_t before = generation_of(node);
    whole_write = node->fake.machine.block_write;
    node->fake.machine.block_write = failing_write;
    writes_left = write;
    torn_bytes = bytes;
    add_key();
    commit();
    ASSERT_HAS(ask(node, "status"), "disk state failed");
    assert_false(world_hosting(node->node->world));
    node->fake.machine.block_write = whole_write;
    node->fake.disk.write_errors = false;
    reboot(node);
    assert_in_range(generation_of(node), before, before + 1);
    assert_progress();
    assert_int_equal(generation_of(node), before + 1);
    assert_true(disk_has_roster(store_superblock(node->node->store)));
}

static void damage(struct nodes_node *node, uint64_t copy)
{
    fake_disk_flip(&node->fake, ROSTER_DISK_OFFSET + copy * ROSTER_BYTES + 5000, 1);
}

static struct roster_disk *copies_of(const struct nodes_node *node)
{
    return (struct roster_disk *)(void *)(node->fake.disk.current + ROSTER_DISK_OFFSET);
}

TEST(test_disk_is_unchanged_without_a_roster, set_up_one, nodes_tear_down)
{
    make_checkpoint(leader());
    assert_false(disk_has_roster(store_superblock(leader()->node->store)));
    assert_true(sodium_is_zero((const uint8_t *)copies_of(leader()), sizeof(struct roster_disk)));
}

TEST(test_first_roster_survives_a_failure_at_each_write, set_up_one, nodes_tear_down)
{
    static const size_t sizes[] = {0, 64, ROSTER_BYTES};
    for (unsigned write = 0; write < FIRST_ADOPTION_WRITES; write++) {
        for (size_t at = 0; at < sizeof sizes / sizeof *sizes; at++) {
            commit_with_failure(write, sizes[at]);
            (void)nodes_tear_down(state);
            (void)set_up_one(state);
        }
    }
}

TEST(test_later_roster_survives_a_torn_write_beside_a_damaged_copy, set_up_one, nodes_tear_down)
{
    commit();
    for (unsigned copy = 0; copy < DISK_ROSTER_COPIES; copy++) {
        for (unsigned write = 0; write < DISK_ROSTER_COPIES; write++) {
            make_checkpoint(leader());
            damage(leader(), copy);
            commit_with_failure(write, DISK_BLOCK_BYTES);
        }
    }
}

TEST(test_bad_copy_is_repaired_at_the_start, set_up_one, nodes_tear_down)
{
    struct nodes_node *node = leader();
    add_key();
    commit();
    make_checkpoint(node);
    for (unsigned copy = 0; copy < DISK_ROSTER_COPIES; copy++) {
        damage(node, copy);
        reboot(node);
        assert_true(nodes_said(node, "one copy of the roster"));
    }
    node->fake.disk.read_error_at = ROSTER_DISK_OFFSET;
    reboot(node);
    assert_progress();
}

static void lose_both_copies(struct nodes_node *node)
{
    commit();
    make_checkpoint(node);
    damage(node, 0);
    damage(node, 1);
    reboot(node);
    ASSERT_HAS(ask(node, "status"), "disk state corrupt reason neither copy of the roster");
}

TEST(test_lost_roster_is_rebuilt_by_the_others, set_up_three, nodes_tear_down)
{
    struct nodes_node *node = follower(0);
    lose_both_copies(node);
    assert_progress();
    assert_int_equal(generation_of(node), 1);
}

TEST(test_lost_roster_of_a_sole_voter_comes_from_the_boot_module, set_up_one, nodes_tear_down)
{
    struct nodes_node *node = leader();
    add_key();
    lose_both_copies(node);
    install(node, 1);
    assert_true(nodes_said(node, "both copies of the roster"));
    assert_progress();
}

TEST(test_forged_or_foreign_copy_is_ignored, set_up_one, nodes_tear_down)
{
    static struct seal_keys other;
    struct nodes_node *node = leader();
    const struct identity forger = identity_of(50);
    memcpy(draft.head.admins[0].key, forger.public_key, sizeof forger.public_key);
    sign(9, &forger);
    seal_keys_derive(&other, (const uint8_t[SEAL_KEY_BYTES]){8}, node->boot.cluster_id);
    nodes_power_cut(node);
    roster_disk_encode(&other, roster, copies_of(node));
    copies_of(node)->copies[1] = *roster;
    nodes_power_on(node);
    assert_int_equal(generation_of(node), 0);
    assert_progress();
}

TEST(test_disk_overrules_an_older_boot_module, set_up_one, nodes_tear_down)
{
    struct nodes_node *node = leader();
    commit();
    install(node, 1);
    commit();
    reboot(node);
    assert_int_equal(generation_of(node), 2);
}

TEST(test_foreign_disk_gets_no_roster, set_up_three, nodes_tear_down)
{
    struct nodes_node *node = follower(0);
    commit();
    nodes_power_cut(node);
    memcpy(node->fake.disk.current, leader()->fake.disk.current, DISK_LOG_OFFSET);
    fake_machine_fail_once(&node->fake, FAKE_WRITE, 1);
    nodes_power_on(node);
    commit();
    RUN_UNTIL(generation_of(node) == 2);
    ASSERT_HAS(ask(node, "status"), "disk state foreign");
    assert_false(fake_machine_has_failed(&node->fake));
}

TEST(test_first_start_founds_no_cluster_after_a_roster, set_up_three, nodes_tear_down)
{
    static const struct boot_first first = {.incarnations = {101, 102, 103}};
    struct nodes_node *node = follower(0);
    commit();
    nodes_power_cut(node);
    erase(node);
    nodes->first = &first;
    install(node, (uint8_t)node->number);
    assert_true(store_only_joined(node->node->store));
    assert_progress();
}

int main(void)
{
    return tests_run(NULL, NULL);
}
