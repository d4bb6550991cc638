/* The built-in agent follows rosters, and changes its node's settings. */
#include "tests/unit/replicate/agent_rosters.h"
#include "tests/unit/replicate/agent_test.h"

#define SEED "the identity seed"
static struct roster roster;

static void sign(uint64_t generation, const char *holder, const char *admin, const char *signer)
{
    roster = make_roster(&fake.module.config, generation, holder, admin, signer);
}

static void commit(uint64_t generation, const char *holder, const char *admin)
{
    sign(generation, holder, admin, "ann");
    fake.node_roster = &roster;
    fake_agent_run(&fake, 1000);
    fake.node_roster = NULL;
}

static void offer(const char *line, const char *part)
{
    assert_non_null(strstr(fake_agent_send(&fake, line, &roster, sizeof roster), part));
}

static bool admits_only(const char *admin)
{
    return fake.owners.count == 1 &&
           memcmp(fake.owners.of[0], identity_of(admin).public_key, 32) == 0;
}

static uint64_t booted_generation(void)
{
    size_t bytes;
    const struct builtin_full_module *module = builtin_agent_module(fake.agent, &bytes);
    return bytes == sizeof *module ? module->roster.head.generation : 0;
}

static void stage_seed(void)
{
    struct agent_change change = read_settings();
    strcpy((char *)change.wanted.next_seed, "renewed");
    configure(&change, "ok\n");
}

static void test_agent_roster_outlives_the_store(void **state)
{
    (void)state;
    expect("agent roster", "error NOT_FOUND");
    commit(4, SEED, "ann");
    expect("agent stop", "ok\n");
    expect("agent lose-disk", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(booted_generation(), 4);
    assert_int_equal(booted_module().config.node_count, ROSTER_NODES_MAX);
    assert_true(admits_only("ann"));
    expect("agent roster", "ok\n");
    assert_memory_equal(fake.reply_data, &roster, sizeof roster);
}

static void test_agent_roster_revokes_before_a_failing_disk_stores_it(void **state)
{
    (void)state;
    fake.bad = fake.platform.layout.state;
    commit(1, SEED, "bob");
    assert_true(admits_only("bob"));
    fake.bad = (struct disk_extent){0};
    fake_agent_run(&fake, BUILTIN_JOURNAL_RETRY_MS);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_true(admits_only("bob"));
}

static void test_agent_roster_from_a_guest_needs_authority_and_a_later_generation(void **state)
{
    (void)state;
    commit(2, SEED, "ann");
    expect("agent stop", "ok\n");
    expect("agent roster keep", "not a roster");
    sign(3, SEED, "bob", "bob");
    offer("agent roster keep", "error REFUSED");
    sign(1, SEED, "bob", "ann");
    offer("agent roster keep", "ok\n");
    assert_true(admits_only("ann"));
    sign(3, SEED, "bob", "ann");
    offer("agent roster keep", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_true(admits_only("bob"));
}

static void test_agent_roster_endorsed_proposal_admits_its_signer_until_a_commit(void **state)
{
    (void)state;
    const struct identity node = identity_of(SEED);
    commit(1, SEED, "ann");
    sign(2, SEED, "bob", "bob");
    offer("agent roster propose", "error REFUSED");
    roster_endorse(&roster, 1, &node);
    offer("agent roster propose", "ok\n");
    assert_memory_equal(fake.owners.of[1], roster.signer, 32);
    commit(2, SEED, "ann");
    assert_true(admits_only("ann"));
}

static void test_agent_roster_of_a_medium_counts_only_if_it_is_later(void **state)
{
    (void)state;
    commit(2, SEED, "ann");
    fake.trailer = &roster;
    sign(1, SEED, "bob", "bob");
    power_cycle(FAKE_AGENT_KEEP_ALL);
    assert_true(admits_only("ann"));
    sign(3, SEED, "bob", "bob");
    power_cycle(FAKE_AGENT_KEEP_ALL);
    assert_true(admits_only("bob"));
}

static void test_agent_roster_damaged_trailer_keeps_the_node_down(void **state)
{
    (void)state;
    sign(1, SEED, "ann", "ann");
    roster.secrets[0] ^= 1;
    fake.trailer = &roster;
    power_cycle(FAKE_AGENT_KEEP_ALL);
    assert_false(fake.node_runs);
    expect("agent status", "damaged");
}

static void test_agent_roster_without_the_node_keeps_it_down(void **state)
{
    (void)state;
    stage_seed();
    commit(1, "a successor", "ann");
    for (unsigned boot = 0; boot < 2; boot++) {
        assert_false(fake.node_runs || fake.has_rebooted);
        expect("agent status", "stopped pid 0 reason " MEMBER_REMOVED);
        expect("agent start", "error REFUSED");
        power_cycle(FAKE_AGENT_DROP_ALL);
    }
}

static void test_agent_roster_new_key_survives_a_power_cut_at_any_write(void **state)
{
    (void)state;
    bool seen[2] = {false};
    for (unsigned trial = 0; trial < 30; trial++) {
        replace_machine();
        commit(1, SEED, "ann");
        stage_seed();
        assert_string_equal((char *)fake.seed, SEED);
        fake.operations_left = trial / 6;
        commit(2, "renewed", "ann");
        power_cycle(trial % 6);
        const bool is_new = booted_generation() == 2;
        seen[is_new] = true;
        assert_true(fake.node_runs && booted_generation() > 0);
        assert_string_equal((char *)fake.seed, is_new ? "renewed" : SEED);
        commit(2, "renewed", "ann");
        assert_int_equal(fake.has_rebooted, !is_new);
    }
    assert_true(seen[0] && seen[1]);
}

static void test_agent_roster_finds_its_seed_after_a_rival_has_sent_another(void **state)
{
    (void)state;
    stage_seed();
    struct agent_change change = read_settings();
    strcpy((char *)change.wanted.next_seed, "rival");
    for (unsigned count = 0; count <= AGENT_SEEDS_MAX; count++) {
        configure(&change, "ok\n");
    }
    commit(1, "renewed", "ann");
    assert_string_equal((char *)fake.seed, "renewed");
}

static void test_agent_configure_applies_once_and_at_the_next_boot(void **state)
{
    (void)state;
    struct agent_change change = read_settings();
    memcpy(change.wanted.network.world_gateway, (uint8_t[]){192, 168, 1, 1}, 4);
    configure(&change, "error STALE");
    change.wanted.network.revision++;
    configure(&change, "ok\n");
    change.wanted.network.revision++;
    configure(&change, "error STALE");
    assert_true(read_settings().read.needs_restart);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_false(read_settings().read.needs_restart);
    assert_int_equal(booted_module().owner.gateway[3], 1);
}

static void test_agent_configure_refuses_what_the_node_cannot_have(void **state)
{
    (void)state;
    struct agent_change bad[11];
    for (unsigned at = 0; at < 11; at++) {
        bad[at] = read_settings();
        bad[at].wanted.network.revision++;
    }
    bad[0].wanted.world_address[2]++;
    bad[1].wanted.world_address[3] = fake.module.owner.address[3];
    bad[2].wanted.network.world_gateway[0] = 10;
    bad[3].wanted.network.world_netmask[1] = 0;
    bad[4].wanted.network.ssh_only ^= 1;
    bad[5].wanted.memory_mib = 512;
    bad[6].wanted.disk_mib++;
    bad[7].wanted.cores++;
    bad[8].wanted.cores_limit = 1;
    bad[9].wanted.heartbeat_ms = bad[9].wanted.election_timeout_ms;
    bad[10].wanted.reserved[0] = 1;
    for (unsigned at = 0; at < 11; at++) {
        configure(&bad[at], "error REFUSED");
    }
    expect("agent configure AAAA", "error INVALID");
}

static void test_agent_configure_time_server_needs_no_restart_but_timers_do(void **state)
{
    (void)state;
    struct agent_change change = read_settings();
    change.wanted.time_server = (struct time_server){{192, 168, 1, 1}, 123};
    change.wanted.network.revision++;
    configure(&change, "ok\n");
    change = read_settings();
    assert_false(change.read.needs_restart);
    change.wanted.election_timeout_ms = 5000;
    configure(&change, "error STALE");
    change.wanted.network.revision++;
    configure(&change, "ok\n");
    assert_true(read_settings().read.needs_restart);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(booted_module().config.election_timeout_ms, 5000);
    assert_int_equal(booted_module().config.time_server_port[0], 123);
}

static void test_agent_members_names_hosts_and_no_other_setting(void **state)
{
    (void)state;
    static struct roster_draft draft;
    const struct identity ann = identity_of("ann");
    expect("agent members", "error NOT_FOUND");
    sign(4, SEED, "ann", "ann");
    draft.head = roster.head;
    strcpy(draft.secrets.settings, "secret 1\nnode 1 host a\nother 2");
    assert_int_equal(roster_sign(&roster, &draft, &ann, (const uint8_t[32]){1}), STATUS_OK);
    fake.node_roster = &roster;
    fake_agent_run(&fake, 1000);
    expect("agent members", "members generation 4 monitor none\ndata bm9kZSAxIGhvc3QgYQo=\nok\n");
    commit(5, "a successor", "ann");
    expect("agent members", "error NOT_FOUND");
}

static void test_agent_disk_keys_have_the_rotated_ones_and_no_identity(void **state)
{
    (void)state;
    static struct roster_draft draft;
    static struct agent_disk_keys keys;
    const struct identity ann = identity_of("ann");
    sign(4, SEED, "ann", "ann");
    draft.head = roster.head;
    draft.head.key_count = 2;
    draft.secrets.keys[1][0] = 9;
    assert_int_equal(roster_sign(&roster, &draft, &ann, (const uint8_t[32]){1}), STATUS_OK);
    fake.node_roster = &roster;
    fake_agent_run(&fake, 1000);
    expect("agent disk-keys", "ok\n");
    memcpy(&keys, fake.reply_data, sizeof keys);
    assert_true(keys.count == 2 && keys.keys[1][0] == 9);
    assert_memory_equal(keys.config.sealing_key, fake.module.config.sealing_key, 32);
    assert_null(memmem(&keys, sizeof keys, SEED, strlen(SEED)));
    assert_int_equal(keys.config.checksum, 0);
    commit(5, "a successor", "ann");
    expect("agent disk-keys", "error NOT_FOUND");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AGENT_TEST(test_agent_disk_keys_have_the_rotated_ones_and_no_identity),
        AGENT_TEST(test_agent_roster_outlives_the_store),
        AGENT_TEST(test_agent_roster_revokes_before_a_failing_disk_stores_it),
        AGENT_TEST(test_agent_roster_from_a_guest_needs_authority_and_a_later_generation),
        AGENT_TEST(test_agent_roster_endorsed_proposal_admits_its_signer_until_a_commit),
        AGENT_TEST(test_agent_roster_of_a_medium_counts_only_if_it_is_later),
        AGENT_TEST(test_agent_roster_damaged_trailer_keeps_the_node_down),
        AGENT_TEST(test_agent_roster_without_the_node_keeps_it_down),
        AGENT_TEST(test_agent_roster_new_key_survives_a_power_cut_at_any_write),
        AGENT_TEST(test_agent_roster_finds_its_seed_after_a_rival_has_sent_another),
        AGENT_TEST(test_agent_members_names_hosts_and_no_other_setting),
        AGENT_TEST(test_agent_configure_applies_once_and_at_the_next_boot),
        AGENT_TEST(test_agent_configure_refuses_what_the_node_cannot_have),
        AGENT_TEST(test_agent_configure_time_server_needs_no_restart_but_timers_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
