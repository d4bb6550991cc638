/* Whole nodes of different releases in one cluster: who gets a link, whose verdicts count, and
 * when a capability may be used. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, WATCH_TURNS = 3000, CAPABILITY_NEW = 1u << 30, CAPABILITY_OF_ONE = 1u << 31 };

static const struct release_hello previous = {RELEASE_PREVIOUS_MAJOR, RELEASE_PREVIOUS_MINOR, 0,
                                              CAPABILITIES_CONSTANT};
static const struct release_hello too_old = {0, 16, 9, CAPABILITIES_CONSTANT};

/* A node of another release starts: it tells that one from its first link on. */
static void power_on_as(unsigned number, struct release_hello release)
{
    nodes_power_on(&nodes->node[number]);
    nodes->node[number].node->release = release;
}

static void restart_as(unsigned number, struct release_hello release)
{
    nodes_power_cut(&nodes->node[number]);
    power_on_as(number, release);
}

static struct release_hello with(uint32_t capabilities)
{
    struct release_hello release = release_hello_own();
    release.capabilities |= capabilities;
    return release;
}

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 7);
    power_on_as(1, with(CAPABILITY_NEW));
    power_on_as(2, with(CAPABILITY_NEW | CAPABILITY_OF_ONE));
    power_on_as(3, with(CAPABILITY_NEW));
    return nodes_run(nodes, TURNS, nodes_whole) ? 0 : -1;
}

/* Does any node that is on think that the whole cluster has it? */
static bool anyone_may_use(uint32_t capability)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        const struct node *node = nodes->node[number].node;
        if (node != NULL && (node_capabilities(node) & capability) != 0) {
            return true;
        }
    }
    return false;
}

static bool all_may_use_new(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        const struct node *node = all->node[number].node;
        if (node == NULL || (node_capabilities(node) & CAPABILITY_NEW) == 0) {
            return false;
        }
    }
    return true;
}

static const char *status_of(unsigned number)
{
    return nodes_ask(&nodes->node[number], "status");
}

TEST(test_what_all_nodes_have_may_be_used_and_what_one_has_may_not, set_up, nodes_tear_down)
{
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_false(anyone_may_use(CAPABILITY_OF_ONE));
}

TEST(test_nothing_new_is_used_while_a_node_is_away, set_up, nodes_tear_down)
{
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    nodes_power_cut(&nodes->node[3]);
    nodes_run(nodes, 2000, NULL);
    assert_non_null(nodes_host(nodes));
    assert_false(anyone_may_use(CAPABILITY_NEW));
    power_on_as(3, with(CAPABILITY_NEW));
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
}

TEST(test_the_previous_release_is_a_full_member, set_up, nodes_tear_down)
{
    restart_as(3, previous);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_non_null(strstr(status_of(1), "release " RELEASE_PREVIOUS_TEXT " "));
}

TEST(test_a_later_release_with_unknown_bits_is_a_full_member, set_up, nodes_tear_down)
{
    restart_as(2, (struct release_hello){255, 255, 255, UINT32_MAX});
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_non_null(strstr(status_of(1), "release 255.255.255 "));
}

static void run_until_whole(void)
{
    const uint64_t committed = nodes->committed;
    nodes_run(nodes, 1000, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_true(nodes->committed > committed);
}

static void assert_no_link_to(unsigned number)
{
    const struct peers *peers = nodes->node[number % 3 + 1].node->peers;
    for (unsigned turn = 0; turn < WATCH_TURNS; turn++) {
        nodes_turn(nodes);
        assert_false(peers_is_up(peers, number, PEERS_LANE_RAFT));
        assert_false(peers_is_up(peers, number, PEERS_LANE_BULK));
    }
}

static uint64_t incarnation_of(unsigned number)
{
    return store_superblock(nodes->node[number].node->store)->incarnation;
}

TEST(test_an_older_release_gets_no_link_and_keeps_its_disk, set_up, nodes_tear_down)
{
    const uint64_t incarnation = incarnation_of(3);
    restart_as(3, too_old);
    assert_no_link_to(3);
    assert_non_null(nodes_host(nodes));
    assert_true(nodes_said(&nodes->node[1], "its release is older than " RELEASE_PREVIOUS_TEXT));
    restart_as(3, release_hello_own());
    run_until_whole();
    assert_int_equal(incarnation_of(3), incarnation);
}

/* Node 3 is off, with a disk that the others know to be outdated. Returns its incarnation. */
static uint64_t put_back_old_disk(void)
{
    struct nodes_node *node = &nodes->node[3];
    const uint64_t incarnation = incarnation_of(3);
    uint8_t *copy = test_malloc(NODES_DISK_BYTES);
    nodes_power_cut(node);
    memcpy(copy, node->fake.disk.durable, NODES_DISK_BYTES);
    nodes_power_on(node);
    run_until_whole();
    nodes_power_cut(node);
    memcpy(node->fake.disk.durable, copy, NODES_DISK_BYTES);
    memcpy(node->fake.disk.current, copy, NODES_DISK_BYTES);
    test_free(copy);
    return incarnation;
}

TEST(test_an_older_release_with_a_stale_disk_is_not_told_so, set_up, nodes_tear_down)
{
    const uint64_t incarnation = put_back_old_disk();
    power_on_as(3, too_old);
    assert_no_link_to(3);
    assert_int_equal(incarnation_of(3), incarnation);
    assert_true(nodes_serving(&nodes->node[3]));
}

/* Nodes 1 and 2 tell it on new links, and keep the one between them. */
static void make_majority_too_old(void)
{
    nodes->node[1].node->release = nodes->node[2].node->release = too_old;
}

TEST(test_an_older_majority_makes_no_damaged_node_erase_its_disk, set_up, nodes_tear_down)
{
    const uint64_t incarnation = incarnation_of(3);
    node_await_repair(nodes->node[3].node, "a test says so");
    make_majority_too_old();
    assert_no_link_to(3);
    assert_true(nodes_said(&nodes->node[3], "will give it everything again"));
    assert_int_equal(incarnation_of(3), incarnation);
}

TEST(test_an_older_majority_dismisses_no_node, set_up, nodes_tear_down)
{
    const uint64_t incarnation = put_back_old_disk();
    make_majority_too_old();
    nodes_power_on(&nodes->node[3]);
    assert_no_link_to(3);
    assert_true(nodes_said(&nodes->node[3], "its disk is older than what is known of it"));
    assert_int_equal(incarnation_of(3), incarnation);
    assert_true(nodes_serving(&nodes->node[3]));
}

TEST(test_a_disk_of_the_oldest_version_is_raised_when_it_is_opened, set_up, nodes_tear_down)
{
    struct nodes_node *node = &nodes->node[3];
    struct disk_superblock superblock = *store_superblock(node->node->store);
    superblock.version = DISK_VERSION_OLDEST;
    seal_superblock(&node->node->keys, &superblock);
    nodes_power_cut(node);
    for (size_t at = 0; at < 2 * DISK_BLOCK_BYTES; at += DISK_BLOCK_BYTES) {
        memcpy(node->fake.disk.durable + at, &superblock, sizeof superblock);
        memcpy(node->fake.disk.current + at, &superblock, sizeof superblock);
    }
    nodes_power_on(node);
    for (size_t at = 0; at < 2 * DISK_BLOCK_BYTES; at += DISK_BLOCK_BYTES) {
        struct disk_superblock found;
        memcpy(&found, node->fake.disk.durable + at, sizeof found);
        assert_int_equal(found.version, DISK_VERSION);
    }
    run_until_whole();
    assert_int_equal(incarnation_of(3), superblock.incarnation);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
