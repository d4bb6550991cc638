/* Whole nodes that hear, keep and repeat the notices of `recover`. */
#include "tests/unit/replicate/roster_test.h"

static struct lineage_record sent; /* by any node, last */
static unsigned sent_count;

static void send_any(void *context, const void *data, size_t bytes)
{
    if (bytes != sizeof sent) {
        queue_datagram(context, data, bytes);
        return;
    }
    memcpy(&sent, data, bytes);
    sent_count++;
}

static void listen_to_all(void)
{
    sent_count = 0;
    FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
        nodes->node[number].fake.machine.datagram_send = send_any;
    }
}

/* What the nodes of the lineage after that of `head` send. */
static struct lineage_record notice_for(const struct roster_head *head,
                                        const struct identity *signer)
{
    static struct seal_keys later;
    struct lineage_record record = {.magic = 0};
    seal_keys_derive(&later, (const uint8_t[32]){1, 2, 3}, head->cluster_id);
    lineage_end(&record, head, signer);
    lineage_tag(&record, &later);
    return record;
}

/* What `recover` has given the lineage of these nodes. */
static struct lineage_record own_notices(void)
{
    struct roster_head earlier = draft.head;
    earlier.lineage[0] ^= 1;
    struct lineage_record record = notice_for(&earlier, &owner);
    lineage_tag(&record, &nodes->node[1].node->keys);
    return record;
}

static bool is_suspended_by(struct nodes_node *node, const struct lineage_record *record)
{
    node_datagram_received(node->node, record, sizeof *record);
    return status_has(node, "lineage suspended 1");
}

TEST(test_lineage_notice_suspends_a_sole_voter_for_good, set_up_one, nodes_tear_down)
{
    struct nodes_node *node = leader();
    const struct lineage_record record = notice_for(&draft.head, &owner);
    listen_to_all();
    assert_true(is_suspended_by(node, &record));
    assert_false(world_hosting(node->node->world) || node_majority(node->node));
    nodes_power_cut(node);
    fake_machine_fail_once(&node->fake, FAKE_WRITE, 1);
    nodes_power_on(node);
    (void)nodes_run(nodes, 300, NULL);
    ASSERT_HAS(ask(node, "status"), "lineage suspended 1");
    assert_null(nodes_host(nodes));
    assert_false(fake_machine_has_failed(&node->fake)); /* it wrote nothing */
}

TEST(test_lineage_notice_is_passed_on_by_a_suspended_node, set_up_three, nodes_tear_down)
{
    struct nodes_node *first = follower(0), *second = leader();
    const struct lineage_record record = notice_for(&draft.head, &owner);
    listen_to_all();
    assert_true(is_suspended_by(first, &record));
    RUN_UNTIL(sent_count > 0);
    assert_int_equal(sent.ended_node, first->number);
    assert_true(is_suspended_by(second, &sent));
}

TEST(test_lineage_notice_keeps_a_damaged_disk_from_being_erased, set_up_three, nodes_tear_down)
{
    struct nodes_node *node = follower(0);
    static uint8_t superblocks[2 * DISK_BLOCK_BYTES];
    const struct lineage_record record = notice_for(&draft.head, &owner);
    listen_to_all();
    node_await_repair(node->node, "a test");
    memcpy(superblocks, node->fake.disk.current, sizeof superblocks);
    assert_true(is_suspended_by(node, &record));
    (void)nodes_run(nodes, 600, NULL); /* beside a majority that has not heard it */
    assert_memory_equal(superblocks, node->fake.disk.current, sizeof superblocks);
}

TEST(test_lineage_notice_of_an_earlier_recovery_counts, set_up_one, nodes_tear_down)
{
    struct lineage_record record = notice_for(&draft.head, &owner);
    struct roster_head later = draft.head;
    listen_to_all();
    for (unsigned more = 1; more < LINEAGE_NOTICES_MAX; more++) {
        later.lineage[more] ^= 1;
        lineage_end(&record, &later, &owner);
    }
    assert_true(is_suspended_by(leader(), &record));
}

static void assert_ignored(const struct lineage_record *record)
{
    assert_false(is_suspended_by(leader(), record));
    assert_progress();
}

TEST(test_lineage_notice_needs_an_administrator_of_that_very_lineage, set_up_one, nodes_tear_down)
{
    struct roster_head other = draft.head;
    listen_to_all();
    struct lineage_record record = notice_for(&draft.head, &leader()->node->identity);
    lineage_tag(&record, &leader()->node->keys);
    assert_ignored(&record);

    other.lineage[0] ^= 1;
    record = notice_for(&other, &owner);
    assert_ignored(&record);
    memcpy(record.notices[0].ended, draft.head.lineage, sizeof draft.head.lineage);
    assert_ignored(&record);

    other = draft.head;
    other.cluster_id[0] ^= 1;
    record = notice_for(&other, &owner);
    assert_ignored(&record);
    assert_int_equal(sent_count, 0);

    record = notice_for(&draft.head, &owner);
    assert_true(is_suspended_by(leader(), &record));
}

TEST(test_lineage_notices_of_a_first_disk_reach_the_others_and_last, set_up_three, nodes_tear_down)
{
    struct nodes_node *first = &nodes->node[1], *second = &nodes->node[2];
    const struct lineage_record record = own_notices();
    listen_to_all();
    nodes_power_cut(first);
    memcpy(first->fake.disk.current + LINEAGE_FIRST_DISK_OFFSET, &record, sizeof record);
    nodes_power_on(first);
    RUN_UNTIL(sent_count > 0);
    assert_false(is_suspended_by(second, &sent));
    make_checkpoint(first);
    reboot(first);
    reboot(second);
    ASSERT_HAS(ask(first, "status"), "lineage suspended 0");
    ASSERT_HAS(ask(second, "status"), "lineage suspended 0");
    assert_progress();
    assert_memory_equal(&sent, &record, sizeof record);
}

TEST(test_lineage_notices_answer_an_announcement_and_name_who_is_suspended, set_up_one,
     nodes_tear_down)
{
    struct nodes_node *node = leader();
    struct lineage_record record = own_notices();
    const struct roster_datagram announcement = {.magic = ROSTER_DATAGRAM_MAGIC};
    listen_to_all();
    assert_false(is_suspended_by(node, &record));
    RUN_UNTIL(sent_count > 0);
    const uint64_t regular_ns = node_lineage_deadline_ns(node->node);
    node_datagram_received(node->node, &announcement, sizeof announcement);
    assert_true(node_lineage_deadline_ns(node->node) < regular_ns);
    record.ended_node = 2;
    assert_false(is_suspended_by(node, &record));
    ASSERT_HAS(answer, "hears_suspended 4");
    RUN_UNTIL(status_has(node, "hears_suspended 0"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
