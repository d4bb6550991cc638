/* The built-in agent's settings: power cuts, damage, and other boot media. */
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"
#include "tests/unit/replicate/agent_test.h"

static const char *set_vlan(unsigned id)
{
    struct agent_change change = read_settings();
    change.wanted.network.vlan = (struct vlan){(uint16_t)id, 24, 0, {192, 168, 20, 5}};
    change.wanted.network.revision++;
    return fake_agent_ask(&fake, configure_line(&change));
}

static unsigned vlan_after_power_cycle(uint64_t seed)
{
    power_cycle(seed);
    return booted_module().network.vlan.id;
}

static void damage(size_t copy)
{
    state_region()[copy * BUILTIN_SETTINGS_SPACING + 5000] ^= 1;
}

/* Later cuts also hit the repair of what the earlier one left. */
static void test_settings_power_cuts_leave_old_or_new(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 5 * 9 * 6; run++) {
        const long points[] = {run % 5, run / 5 % 9};
        unsigned old = 0;
        replace_machine();
        for (unsigned id = 1; id <= 2; id++) {
            fake.operations_left = points[id - 1];
            const bool is_confirmed = set_vlan(id) != NULL;
            const unsigned found = vlan_after_power_cycle(run < 90 ? run / 45 : run * id);
            assert_true(found == id || (found == old && !is_confirmed));
            assert_true(fake.node_runs);
            old = found;
        }
    }
}

static void test_settings_damaged_copy_is_repaired(void **state)
{
    (void)state;
    set_vlan(1);
    set_vlan(2);
    for (unsigned round = 0; round < 3; round++) {
        damage(round % 2);
        assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_DROP_ALL), 2);
        fake_agent_run(&fake, 1);
    }
}

static void test_settings_both_damaged_keep_the_node_down_until_start(void **state)
{
    (void)state;
    set_vlan(1);
    damage(0);
    damage(1);
    fake_agent_boot(&fake);
    expect("agent status", "state failed pid 0 reason both copies");
    builtin_agent_retry(fake.agent); /* a reboot would not help */
    expect("agent backup", "ok\n");
    fake_agent_boot(&fake);
    assert_false(fake.node_runs);
    expect("agent start", "ok\n");
    assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_DROP_ALL), 0);
    assert_true(fake.node_runs);
}

static void test_settings_unreadable_are_not_overwritten(void **state)
{
    (void)state;
    set_vlan(1);
    fake.bad = fake.platform.layout.state;
    fake_agent_boot(&fake);
    fake.bad.bytes = 0;
    expect("agent status", "state failed pid 0 reason its settings cannot be read");
    assert_non_null(strstr(set_vlan(2), "error IO_ERROR"));
    builtin_agent_retry(fake.agent);
    fake_agent_run(&fake, BUILTIN_REBOOT_MS_MAX);
    assert_true(fake.has_rebooted);
    assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_KEEP_ALL), 1);
    assert_true(fake.node_runs);
}

static void test_settings_failed_save_is_not_part_of_the_next(void **state)
{
    (void)state;
    fake.fails_flushes = true;
    assert_non_null(strstr(set_vlan(1), "error IO_ERROR"));
    fake.fails_flushes = false;
    expect("agent backup", "ok\n");
    assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_KEEP_ALL), 0);
}

static void test_settings_refused_second_copy_is_a_warning(void **state)
{
    (void)state;
    fake.bad =
        (struct disk_extent){fake.platform.layout.state.offset + BUILTIN_SETTINGS_SPACING, 1};
    assert_string_equal(set_vlan(1), "ok\n");
    expect("agent events 0", "warning disk the disk of node 1 refused the second copy");
    assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_DROP_ALL), 1);
}

static void test_settings_new_medium_replaces_only_the_module(void **state)
{
    (void)state;
    set_vlan(1);
    expect("agent stop", "ok\n");
    fake.module.config.heartbeat_ms = 20;
    member_update_checksums(&fake.module);
    assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_DROP_ALL), 0);
    assert_false(fake.node_runs);
}

static void test_settings_of_an_installed_node_outlast_an_iso(void **state)
{
    (void)state;
    fake_agent_free(&fake);
    fake_agent_init(&fake, true, 1 << 30);
    fake_agent_boot(&fake);
    set_vlan(1);
    for (unsigned boot = 0; boot < 2; boot++) {
        fake.module.config.heartbeat_ms ^= 1;
        member_update_checksums(&fake.module);
        assert_int_equal(vlan_after_power_cycle(FAKE_AGENT_DROP_ALL), 1);
        expect("agent backup", "ok\n");
    }
}

static void test_settings_of_another_node_count_as_empty(void **state)
{
    (void)state;
    expect("agent stop", "ok\n");
    fake.module.config.identity_seed[0] ^= 1;
    member_update_checksums(&fake.module);
    fake_agent_boot(&fake);
    assert_true(fake.node_runs);
    expect("agent log 0", "log next 0 end 1\n");
}

static void test_settings_and_log_are_encrypted(void **state)
{
    (void)state;
    expect("agent stop", "ok\n");
    assert_non_null(memmem(state_region(), DISK_STATE_BYTES, "EIDSTAT1", 8));
    assert_null(memmem(state_region(), DISK_STATE_BYTES, "encryption key", 14));
    assert_null(memmem(state_region(), DISK_STATE_BYTES, "stopped by", 10));
}

static void test_settings_without_a_region_are_refused(void **state)
{
    (void)state;
    fake.platform.layout.state.bytes = 0;
    fake_agent_boot(&fake);
    struct agent_change change = read_settings();
    change.wanted.is_dry_run = 1;
    configure(&change, "error UNSUPPORTED");
    change.wanted.resizes = 1;
    configure(&change, "error UNSUPPORTED");
    expect("agent monitor none", "error UNSUPPORTED");
    expect("agent stop", "ok\n");
    expect("agent status", "until its machine reboots");
    expect("agent events 0", "node 1 is ended");
    fake_agent_run(&fake, 60000);
    assert_int_equal(fake.writes, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AGENT_TEST(test_settings_power_cuts_leave_old_or_new),
        AGENT_TEST(test_settings_damaged_copy_is_repaired),
        AGENT_TEST(test_settings_both_damaged_keep_the_node_down_until_start),
        AGENT_TEST(test_settings_unreadable_are_not_overwritten),
        AGENT_TEST(test_settings_failed_save_is_not_part_of_the_next),
        AGENT_TEST(test_settings_refused_second_copy_is_a_warning),
        AGENT_TEST(test_settings_new_medium_replaces_only_the_module),
        AGENT_TEST(test_settings_of_an_installed_node_outlast_an_iso),
        AGENT_TEST(test_settings_of_another_node_count_as_empty),
        AGENT_TEST(test_settings_and_log_are_encrypted),
        AGENT_TEST(test_settings_without_a_region_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
