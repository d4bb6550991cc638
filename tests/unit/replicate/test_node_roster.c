/* How whole nodes admit, commit, spread and follow rosters (replicate/node/roster/roster.h). */
#include "consensus/group_internal.h"
#include "tests/unit/replicate/roster_test.h"

/* --- Committing --- */

static void test_roster_is_read_back_from_a_follower(void **state)
{
    static uint8_t read[ROSTER_BYTES];
    (void)state;
    assert_string_equal(ask(follower(0), "roster get 0"), "roster generation 0\nok\n");
    commit();
    RUN_UNTIL(strstr(submit(follower(0)), "committed 1") != NULL);
    for (size_t done = 0, bytes; done < sizeof read;) {
        ASSERT_HAS(ask(follower(0), "roster get %zu", done), "generation 1\ndata ");
        for (const char *at = answer; (at = strstr(at, "data ")) != NULL; done += bytes) {
            at += strlen("data ");
            assert_int_equal(sodium_base642bin(read + done, sizeof read - done, at,
                                               strcspn(at, "\n"), NULL, &bytes, NULL,
                                               sodium_base64_VARIANT_ORIGINAL),
                             0);
        }
    }
    assert_memory_equal(read, roster, sizeof read);
    RUN_UNTIL(!status_has(leader(), "generation 0") && !status_has(leader(), "ready 0"));
}

static void test_roster_of_a_rival_is_stale(void **state)
{
    (void)state;
    RUN_UNTIL(world_pipeline_empty(leader()->node->world));
    ASSERT_HAS(propose(&owner), "committed 0");
    draft.head.spare_after_s = 7;
    ASSERT_HAS(propose(&owner), "error BUSY");
    RUN_UNTIL(strstr(submit(leader()), "error STALE") != NULL);
    assert_int_equal(node_roster_head(leader()->node)->spare_after_s, ROSTER_SPARE_AFTER_S);
}

static void test_roster_is_committed_once_whenever_the_leader_dies(void **state)
{
    (void)state;
    for (unsigned delay = 0; delay < 5; delay++) {
        struct nodes_node *old = leader();
        add_key();
        ASSERT_HAS(propose(&owner), "committed 0");
        (void)nodes_run(nodes, delay, NULL);
        reboot(old);
        put(leader());
        RUN_UNTIL(strstr(submit(leader()), "committed 1") != NULL);
        assert_progress();
        assert_int_equal(generation_of(old), delay + 1);
    }
}

static void test_roster_waits_for_the_last_part_of_an_epoch(void **state)
{
    (void)state;
    struct nodes_node *host = leader();
    uint32_t first, end;
    RUN_UNTIL(world_drained(host->node->world));
    node_world_heap(host->node, &first, &end);
    host->fake.now_ns += 20000000; /* the world's sleep ends */
    for (uint64_t page = end - 64; page < end; page++) {
        static uint8_t data[ABI_PAGE_BYTES];
        memset(data, 0x55, sizeof data);
        assert_true(
            node_world_give(host->node, ABI_WORLD_BASE + page * sizeof data, data, sizeof data));
    }
    for (unsigned ticks = 0; !log_ends_within_epoch(host->node->group->log); ticks++) {
        assert_true(ticks < TURNS);
        host->fake.now_ns += 1000000;
        node_tick(host->node);
    }
    add_key();
    ASSERT_HAS(propose(&owner), "committed 0");
    assert_true(log_ends_within_epoch(host->node->group->log));
    RUN_UNTIL(generation_of(host) == 1);
    reboot(host);
    assert_progress();
}

static void test_roster_is_committed_while_the_world_is_stopped(void **state)
{
    (void)state;
    RUN_UNTIL(strstr(ask(leader(), "suspend now"), "suspended 1") != NULL);
    commit();
    RUN_UNTIL(generation_of(follower(1)) == 1);
}

static void test_roster_outlasts_a_rewind(void **state)
{
    (void)state;
    RUN_UNTIL(strstr(ask(leader(), "moments keep 1 before"), "kept 1 number 1") != NULL);
    add_key();
    commit();
    RUN_UNTIL(strstr(ask(leader(), "rewind 2 1"), "rewound 1") != NULL);
    assert_progress();
    FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
        reboot(&nodes->node[number]);
        ASSERT_HAS(ask(&nodes->node[number], "status"), "roster generation 1 keys 2");
    }
    assert_progress();
}

/* --- Refusals --- */

static void test_roster_commands_check_their_input(void **state)
{
    static const char *const lines[] = {
        "get",
        "get 8192",
        "get 1x",
        "put 0",
        "put 8190 AAAA",
        "put -1 AA==",
        "put 0 *",
        "submit 1",
        "submit 1 18446744073709551616",
        "suspend-spare 3601",
    };
    (void)state;
    for (size_t at = 0; at < sizeof lines / sizeof *lines; at++) {
        ASSERT_HAS(ask(leader(), "roster %s", lines[at]), "error INVALID");
    }
    assert_string_equal(ask(follower(0), "roster suspend-spare 3600"), "ok\n");
    sign(1, &owner);
    put(leader());
    ASSERT_HAS(ask(leader(), "roster put 4000 AAAAAAAA"), "ok");
    ASSERT_HAS(submit(leader()), "error NOT_FOUND");
    ASSERT_HAS(submit(follower(0)), "error NOT_LEADER");
}

static void test_roster_first_change_replaces_a_dead_node(void **state)
{
    (void)state;
    struct nodes_node *dead = follower(0);
    nodes_power_cut(dead);
    assert_progress();
    set_member(dead->number, ROSTER_VOTER, 11);
    sign(1, &owner);
    RUN_UNTIL((put(leader()), strstr(submit(leader()), "committed 1") != NULL));
    erase(dead);
    install(dead, 11);
    RUN_UNTIL(is_ready(dead));
}

static void test_roster_with_harmful_content_is_refused(void **state)
{
    const struct identity stranger = identity_of(50);
    (void)state;
    ASSERT_HAS(propose(&stranger), "neither an administrator");
    for (unsigned key = 0; key < 2; key++) {
        draft.secrets.keys[key][5] ^= 1;
        ASSERT_HAS(propose(&owner), "alters a key");
        draft.secrets.keys[key][5] ^= 1;
        add_key();
        commit();
    }
    set_member(1, ROSTER_VOTER, 11);
    add_key();
    ASSERT_HAS(propose(&owner), "cannot change at once");
    draft.head.admins[0].name[0] = 'x';
    ASSERT_HAS(propose(&owner), "the administrators cannot change");
    draft.head.nodes[0].mac[5] = 1;
    ASSERT_HAS(propose(&owner), "replaces the leader");
}

static void stop_follower(struct nodes_node *node)
{
    nodes_power_cut(node);
    assert_progress();
}

static void test_roster_that_needs_an_absent_node_is_refused(void **state)
{
    const struct identity second = identity_of(50);
    struct nodes_node *absent = follower(0);
    (void)state;
    stop_follower(absent);
    ASSERT_HAS(propose(&owner), "first change needs all nodes");
    nodes_power_on(absent);
    commit();
    stop_follower(absent);
    memcpy(draft.head.admins[0].key, second.public_key, sizeof second.public_key);
    ASSERT_HAS(propose(&owner), "administrators needs all nodes");
    set_member(follower(1)->number, ROSTER_VOTER, 11);
    ASSERT_HAS(propose(&owner), "cost the quorum");
}

static void test_roster_of_a_recovery_needs_only_a_majority(void **state)
{
    const struct identity second = identity_of(50);
    (void)state;
    stop_follower(follower(0));
    memcpy(draft.head.admins[0].key, second.public_key, sizeof second.public_key);
    sign(1, &second);
    roster_endorse(roster, leader()->number, &leader()->node->identity);
    roster_endorse(roster, follower(1)->number, &follower(1)->node->identity);
    put(leader());
    RUN_UNTIL(strstr(submit(leader()), "committed 1") != NULL);
}

/* --- Following --- */

static void test_roster_grows_one_node_to_three_and_shrinks_to_another(void **state)
{
    (void)state;
    RUN_UNTIL(strstr(ask(leader(), "moments keep 1 before"), "kept 1 number 1") != NULL);
    set_member(2, ROSTER_VOTER, 2);
    set_member(3, ROSTER_VOTER, 3);
    add_key();
    commit();
    ASSERT_HAS(ask(leader(), "status"), "settled 0");
    make_checkpoint(leader());
    install(&nodes->node[2], 2);
    install(&nodes->node[3], 3);
    assert_false(is_ready(&nodes->node[3]));
    RUN_UNTIL(status_has(leader(), "settled 1") && is_ready(&nodes->node[3]));
    assert_true(keeper_node_holds(nodes->node[3].node, 3, 1));
    set_member(1, ROSTER_LEAVING, 1);
    set_member(2, ROSTER_LEAVING, 2);
    commit();
    RUN_UNTIL(status_has(&nodes->node[3], "settled 1"));
    set_member(1, ROSTER_NONE, 0);
    set_member(2, ROSTER_NONE, 0);
    commit();
    FOR_EACH_NODE (number, node_set_up_to(2)) {
        RUN_UNTIL(status_has(&nodes->node[number], "removed 1 ready 0"));
        assert_int_equal(nodes->node[number].restarts, 0);
        nodes_power_cut(&nodes->node[number]);
    }
    reboot(&nodes->node[3]);
    assert_progress();
}

static void test_roster_reports_a_newcomer_that_waits_for_the_other_one(void **state)
{
    (void)state;
    set_member(2, ROSTER_VOTER, 2);
    set_member(3, ROSTER_VOTER, 3);
    commit();
    assert_false(status_has(leader(), "waiting 1"));
    install(&nodes->node[2], 2);
    RUN_UNTIL(status_has(leader(), "generation 1 ready 0 waiting 1"));
    (void)nodes_run(nodes, 300, NULL);
    assert_true(group_is_sole_voter(leader()->node->group));
    install(&nodes->node[3], 3);
    RUN_UNTIL(status_has(leader(), "settled 1"));
    assert_false(status_has(leader(), "waiting 1"));
}

static void test_roster_halts_a_replaced_node_that_returns(void **state)
{
    struct nodes_node *old = follower(0);
    (void)state;
    stop_follower(old);
    set_member(old->number, ROSTER_VOTER, 11);
    commit();
    nodes_power_on(old);
    RUN_UNTIL(node_is_removed(old->node));
    nodes_power_cut(old);
    fake_machine_fail_once(&old->fake, FAKE_WRITE, 1);
    nodes_power_on(old);
    ASSERT_HAS(ask(old, "status"), "removed 1 ready 0");
    (void)nodes_run(nodes, 300, NULL);
    assert_false(fake_machine_has_failed(&old->fake)); /* it wrote nothing */
}

static void test_roster_renews_the_key_of_a_leader(void **state)
{
    struct nodes_node *node = leader();
    const uint64_t raft_id = nodes_raft_id(node);
    (void)state;
    set_member(node->number, ROSTER_VOTER, 11);
    commit();
    assert_true(node_is_removed(node->node));
    assert_false(world_hosting(node->node->world) || node_majority(node->node));
    install(node, 11);
    assert_progress();
    assert_int_equal(nodes_raft_id(node), raft_id);
}

static void test_roster_reaches_a_node_without_a_leader_or_a_link(void **state)
{
    struct nodes_node *first = leader(), *late = follower(0), *renewed = follower(1);
    static uint8_t blocks[sizeof(struct roster_disk)];
    (void)state;
    commit();
    assert_progress();
    memcpy(blocks, late->fake.disk.durable + ROSTER_DISK_OFFSET, sizeof blocks);
    set_member(renewed->number, ROSTER_VOTER, 11);
    commit();
    nodes_power_cut(first);
    nodes_power_cut(late); /* as if before it heard of the commit */
    memcpy(late->fake.disk.current + ROSTER_DISK_OFFSET, blocks, sizeof blocks);
    nodes_power_on(late);
    assert_int_equal(generation_of(late), 1);
    install(renewed, 11);
    assert_progress();
}

static void test_roster_precedes_data_under_a_new_key(void **state)
{
    struct nodes_node *late = follower(0);
    struct peers_counters counters;
    (void)state;
    late->fake.machine.datagram_send = NULL;
    commit();
    for (unsigned is_blank = 0; is_blank < 2; is_blank++) {
        stop_follower(late);
        add_key();
        commit();
        make_checkpoint(leader());
        if (is_blank) {
            erase(late);
        }
        nodes_power_on(late);
        assert_progress();
        for (unsigned which = 0; which < 2; which++) {
            peers_count(follower(which)->node->peers, &counters);
            assert_int_equal(counters.links_violated, 0);
        }
    }
}

static void test_roster_of_a_lying_peer_is_refused(void **state)
{
    struct nodes_node *liar = follower(0), *host = leader();
    (void)state;
    sign(1, &liar->node->identity);
    liar->node->roster.state->current = *roster;
    node_roster_send_all(liar->node);
    RUN_UNTIL(nodes_said(host, "refuses roster 1"));
    assert_int_equal(generation_of(host), 0);
}

static void test_ready_waits_until_a_follower_has_caught_up(void **state)
{
    struct nodes_node *late = follower(0);
    struct world_facts facts;
    (void)state;
    assert_true(is_ready(late));
    nodes_power_cut(late);
    for (unsigned round = 0; round < GROUP_HOST_LAG_ENTRIES; round++) {
        assert_progress();
    }
    nodes_power_on(late);
    RUN_UNTIL(is_ready(late));
    world_facts(late->node->world, &facts);
    assert_in_range(nodes->committed - facts.committed, 0, GROUP_HOST_LAG_ENTRIES + 1);
}

#define WITH_ONE(test) cmocka_unit_test_setup_teardown(test, set_up_one, nodes_tear_down)
#define WITH_THREE(test) cmocka_unit_test_setup_teardown(test, set_up_three, nodes_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_THREE(test_roster_is_read_back_from_a_follower),
        WITH_THREE(test_roster_of_a_rival_is_stale),
        WITH_THREE(test_roster_is_committed_once_whenever_the_leader_dies),
        WITH_ONE(test_roster_waits_for_the_last_part_of_an_epoch),
        WITH_THREE(test_roster_is_committed_while_the_world_is_stopped),
        WITH_THREE(test_roster_outlasts_a_rewind),
        WITH_THREE(test_roster_commands_check_their_input),
        WITH_THREE(test_roster_first_change_replaces_a_dead_node),
        WITH_ONE(test_roster_with_harmful_content_is_refused),
        WITH_THREE(test_roster_that_needs_an_absent_node_is_refused),
        WITH_THREE(test_roster_of_a_recovery_needs_only_a_majority),
        WITH_ONE(test_roster_grows_one_node_to_three_and_shrinks_to_another),
        WITH_ONE(test_roster_reports_a_newcomer_that_waits_for_the_other_one),
        WITH_THREE(test_roster_halts_a_replaced_node_that_returns),
        WITH_ONE(test_roster_renews_the_key_of_a_leader),
        WITH_THREE(test_roster_renews_the_key_of_a_leader),
        WITH_THREE(test_roster_reaches_a_node_without_a_leader_or_a_link),
        WITH_THREE(test_roster_precedes_data_under_a_new_key),
        WITH_THREE(test_roster_of_a_lying_peer_is_refused),
        WITH_THREE(test_ready_waits_until_a_follower_has_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
