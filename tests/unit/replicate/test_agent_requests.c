/* The built-in agent's ordinary requests (include/agent/agent.h). */
#include "cluster-sim/command/base/limits.h"
#include "include/agent/agent.h"
#include "include/agent/management.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"
#include "tests/unit/replicate/agent_test.h"

static_assert(BUILTIN_MEMORY_MIB_MIN >= COMMAND_NODE_MEMORY_MIB_KERNEL +
                                            COMMAND_NODE_MEMORY_MIB_MAPS_MAX +
                                            COMMAND_NODE_CACHE_MIB_MIN + 16,
              "what a node on a host needs, and room for the agent");
static_assert((int)BUILTIN_BITMAP_SHARE == (int)COMMAND_NODE_MEMORY_BITMAP_SHARE, "as on a host");

static struct agent_change plan_sizes(unsigned world_mib, unsigned program_mib, unsigned disk_mib)
{
    struct agent_change change = read_settings();
    change.wanted.resizes = 1;
    change.wanted.world_mib = world_mib;
    change.wanted.program_mib = program_mib;
    change.wanted.disk_mib = disk_mib;
    return change;
}

static void expect_change(struct agent_change change, const char *part)
{
    configure(&change, part);
}

static void expect_vlan(struct vlan vlan, bool is_dry_run, const char *part)
{
    struct agent_change change = read_settings();
    change.wanted.network.vlan = vlan;
    change.wanted.network.revision++;
    change.wanted.is_dry_run = is_dry_run;
    configure(&change, part);
}

static void test_agent_bad_request_changes_nothing(void **state)
{
    (void)state;
    static const char *const invalid[] = {
        "agent ",
        "agent stop now",
        "agent stopp",
        "agent log",
        "agent log -1",
        "agent log 1 ",
        "agent log 18446744073709551616",
        "agent events x",
        "agent disk 1 4096",
        "agent disk 0 69632",
        "agent disk 0 ",
        "agent uncache",
        "agent monitor 00",
        "agent raw !",
        "agent disk 0",
    };
    static const struct vlan refused[] = {
        {0, 24, 0, {192, 168, 20, 5}}, {4095, 24, 0, {192, 168, 20, 5}},
        {2, 28, 0, {192, 168, 1, 5}},  {2, 8, 0, {10, 1, 0, 1}},
        {2, 24, 1, {192, 168, 20, 5}}, {2, 24, 0, {192, 168, 20, 255}},
    };
    for (size_t at = 0; at < sizeof invalid / sizeof invalid[0]; at++) {
        expect(invalid[at], "error INVALID");
    }
    for (size_t at = 0; at < sizeof refused / sizeof refused[0]; at++) {
        expect_vlan(refused[at], false, "error REFUSED");
    }
    assert_non_null(builtin_parse_vlan("2:192.168.020.5/24", (uint8_t[4]){1}, ~0u, (uint8_t[4]){0},
                                       &(struct vlan){0}));
    expect_vlan((struct vlan){2, 24, 0, {192, 168, 20, 5}}, true, "ok\n");
    expect_change(plan_sizes(32, 33, 128), "error REFUSED");
    expect_change(plan_sizes(32, 0, 127), "error REFUSED");
    expect_change(plan_sizes(128, 0, 128), "error REFUSED");
    expect_change(plan_sizes(31, 0, 128), "error REFUSED");
    assert_non_null(strstr(fake_agent_send(&fake, "agent stop", "x", 1), "error INVALID"));
    assert_true(fake.node_runs);
    assert_int_equal(fake.writes, 0);
}

static void test_relay_is_bounded(void **state)
{
    (void)state;
    static char text[MANAGEMENT_ANSWER_BYTES_MAX];
    fake.node_answer = "pong 1";
    expect("ping 1", "pong 1\nok\n");
    assert_string_equal(fake.node_line, "ping 1");
    expect(memset(text, 'x', MANAGEMENT_LINE_BYTES_MAX), "error INVALID");
    fake.node_answer = memset(text, 'x', sizeof text - 1);
    expect("status", "error FULL");
}

static void test_raw_passes_printable_lines(void **state)
{
    (void)state;
    fake.node_answer = "discarded";
    assert_string_equal(fake_agent_ask(&fake, "agent raw YQoACmJj"), "ok\n"); /* a, NUL, bc */
    assert_int_equal(fake.node_lines, 2);
    assert_string_equal(fake.node_line, "bc");
}

static void test_stop_lasts_until_start(void **state)
{
    (void)state;
    expect("agent start", "ok\n");
    expect("agent status", "qemu state running pid 1 reason -\n");
    fake.busy_stops = 3;
    expect("agent kill", "ok\n");
    assert_int_equal(fake.busy_stops, 0);
    expect("status", "error CLOSED");
    power_cycle(FAKE_AGENT_DROP_ALL);
    expect("agent status", "qemu state stopped pid 0 reason killed by `eidolon node kill`\n");
    expect("agent events 0", "info stop node 1 is ended: killed");
    expect("agent start", "ok\n");
    expect("agent start", "ok\n");
    expect("agent stop", "error CLOSED");
    assert_false(fake.has_rebooted);
    fake_agent_run(&fake, BUILTIN_REBOOT_MS_MIN);
    assert_true(fake.has_rebooted);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_true(fake.node_runs);
}

static void test_stop_on_a_failing_disk_says_so(void **state)
{
    (void)state;
    fake.fails_flushes = true;
    expect("agent stop", "error IO_ERROR the node has stopped, but");
    assert_false(fake.node_runs);
}

static void test_failure_is_not_stored_and_start_needs_no_disk(void **state)
{
    (void)state;
    builtin_agent_node_failed(fake.agent, "no RAM");
    expect("agent status", "qemu state failed pid 0 reason no RAM\n");
    expect("agent backup", "ok\n");
    fake.operations_left = 0;
    expect("agent start", "ok\n");
    fake_agent_run(&fake, BUILTIN_REBOOT_MS_MAX);
    assert_true(fake.has_rebooted);
    power_cycle(FAKE_AGENT_KEEP_ALL);
    assert_true(fake.node_runs);
}

static void test_stop_without_a_disk_ends_the_retries(void **state)
{
    (void)state;
    fake.platform.layout = (struct disk_layout){0};
    fake_agent_boot(&fake);
    builtin_agent_node_failed(fake.agent, "no disk");
    expect("agent stop", "ok\n");
    builtin_agent_retry(fake.agent);
    expect("agent status", "qemu state stopped pid 0 reason no disk\n");
}

static void test_leave_waits_for_the_switchover(void **state)
{
    (void)state;
    fake.node_answer = "left 0";
    builtin_agent_request(fake.agent, 99, "agent leave", NULL, 0);
    fake_agent_run(&fake, 1000);
    assert_true(fake.node_runs);
    fake.node_answer = "left 1";
    fake_agent_run(&fake, 1000);
    assert_false(fake.node_runs);
    assert_int_equal(fake.reply_ticket, 99);
}

static void test_leave_without_a_switchover_stops_at_last(void **state)
{
    (void)state;
    fake.node_answer = "left 0";
    expect("agent leave", "ok\n");
    assert_false(fake.node_runs);
}

static void test_silent_disk_does_not_block_monitoring(void **state)
{
    (void)state;
    fake.operations_left = 0;
    for (unsigned at = 0; at < BUILTIN_QUEUE_MAX; at++) {
        assert_null(fake_agent_ask(&fake, "agent disk 0 4096"));
    }
    expect("agent disk 0 4096", "error FULL");
    expect("status", "ok\n");
    expect("agent status", "machine kind medium\n");
    expect("agent log 0", "ok\n");
    expect("agent events 0", "ok\n");
    fake.operations_left = -1;
    fake.full_submits = 3;
    fake_agent_run(&fake, 1000);
    assert_int_equal(fake.replies, fake.requests);
}

static void expect_monitor(unsigned key, const char *reply)
{
    char line[80];
    (void)snprintf(line, sizeof line, "agent monitor %064x", key);
    expect(line, reply);
}

static void test_monitor_replaced_keys_stay_revoked(void **state)
{
    (void)state;
    for (unsigned key = 0; key <= AGENT_REVOKED_KEYS_MAX; key++) {
        expect_monitor(key, "ok\n");
        expect_monitor(key, "ok\n");
    }
    assert_true(fake.has_monitor);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(builtin_agent_monitor(fake.agent)[31], AGENT_REVOKED_KEYS_MAX);
    expect_monitor(0, "error STALE");
    expect("agent monitor none", "ok\n");
    assert_false(fake.has_monitor);
    expect_monitor(AGENT_REVOKED_KEYS_MAX, "error STALE");
    expect_monitor(0, "ok\n");
}

static void test_follow_key_is_kept_and_stays_revoked(void **state)
{
    (void)state;
    char line[96];
    (void)snprintf(line, sizeof line, "agent follow-key %064x", 7);
    expect(line, "ok\n");
    assert_true(fake.has_follow_key && !fake.has_monitor);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(builtin_agent_follow_key(fake.agent)[31], 7);
    expect("agent follow-key none", "ok\n");
    assert_false(fake.has_follow_key);
    power_cycle(FAKE_AGENT_DROP_ALL);
    expect(line, "error STALE");
    assert_false(fake.has_follow_key);
}

static void test_disk_reads_only_the_store(void **state)
{
    (void)state;
    fake.platform.layout.data.offset = 1 << 20;
    uint8_t *store = fake.disk + fake.platform.layout.data.offset;
    fake.platform.entropy(&fake, store, 1 << 17);
    expect("agent disk 4096 65536", "disk bytes 65536 of 134217728\nok\n");
    assert_memory_equal(fake.reply_data, store + 4096, 65536);
    expect("agent disk 134213632 65536", "disk bytes 4096 of");
    assert_int_equal(fake.reply_data_bytes, 4096);
    expect("agent disk 9223372036854771712 4096", "disk bytes 0 of 134217728\nok\n");
    fake.bad = fake.platform.layout.data;
    expect("agent disk 0 4096", "error IO_ERROR");
}

static void test_backup_of_another_kind_ends_files_only_for_good(void **state)
{
    (void)state;
    expect("agent backup file", "ok\n");
    expect("agent backup file", "ok\n");
    expect("agent status", "backup last_ms 1800000000000 files_only\n");
    expect("agent backup", "ok\n");
    expect("agent backup file", "ok\n");
    expect("agent status", "backup last_ms 1800000000000\n");
}

static void test_report_of_follow_is_passed_on_with_its_age(void **state)
{
    (void)state;
    expect("agent follow state 1", "ok\n");
    fake_agent_run(&fake, 700);
    expect("agent status", "follow age_ms 700 state 1\n");
}

static void test_backup_time_is_kept(void **state)
{
    (void)state;
    expect("agent backup", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    expect("agent status", "backup last_ms 1800000000000\n");
}

/* The digest is that of Python's hashlib.blake2b. */
static void test_has_keys_compares_the_digest(void **state)
{
    (void)state;
    expect("agent has-keys e2ef3efa0368958e30f5ea77350ef36a", "ok\n");
    expect("agent has-keys 00000000000000000000000000000000", "error STALE");
}

static void test_time_server_is_kept(void **state)
{
    (void)state;
    struct agent_change change = read_settings();
    change.wanted.time_server = (struct time_server){{192, 168, 0, 1}, 123};
    change.wanted.network.revision++;
    configure(&change, "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(vlan_number_of(booted_module().config.time_server), 0xc0a80001);
    assert_int_equal(booted_module().config.time_server_port[0], 123);
}

static void resize(struct agent_change change)
{
    fake.disk[0] = 1;
    configure(&change, "error BUSY");
    expect("agent stop", "ok\n");
    configure(&change, "ok\n");
    assert_true(read_settings().read.lacks_sizes);
    expect("agent start", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    const struct agent_settings now = read_settings().read;
    assert_true(member_has_same_sizes(&now, &change.wanted));
    assert_false(now.lacks_sizes);
}

static void test_sizes_erase_only_a_store_that_cannot_grow(void **state)
{
    (void)state;
    resize(plan_sizes(256, 0, 769));
    assert_int_equal(fake.disk[0], 0);
    resize(plan_sizes(300, 260, 1024));
    assert_int_equal(fake.disk[0], 1);
}

static void test_sizes_carry_the_cores(void **state)
{
    enum { BYTE = 348 }; /* in the boot module */
    size_t bytes;
    (void)state;
    struct agent_change change = plan_sizes(32, 0, 128);
    change.wanted.cores = 0;
    configure(&change, "error REFUSED");
    change.wanted.cores = 17;
    configure(&change, "error REFUSED");
    change.wanted.cores = 16;
    resize(change);
    assert_int_equal(((const uint8_t *)builtin_agent_module(fake.agent, &bytes))[BYTE], 0xf0);
    change = plan_sizes(32, 0, 128);
    change.wanted.cores = 1;
    resize(change);
}

static void test_sizes_raise_the_cpu_level_and_never_lower_it(void **state)
{
    (void)state;
    struct agent_change change = plan_sizes(32, 0, 128);
    change.wanted.cpu_level = BOOT_CPU_V3 + 1;
    configure(&change, "error REFUSED");
    change.wanted.cpu_level = BOOT_CPU_V3;
    resize(change);
    change = plan_sizes(32, 0, 128);
    change.wanted.cpu_level = BOOT_CPU_V2;
    configure(&change, "error REFUSED");
}

static void try_sizes(unsigned memory_mib, unsigned disk_mib, const char *reply)
{
    struct agent_change change = plan_sizes(64, 0, disk_mib);
    change.wanted.memory_mib = memory_mib;
    change.wanted.is_dry_run = 1;
    assert_memory_equal(fake_agent_ask(&fake, configure_line(&change)), reply, strlen(reply));
}

static void test_sizes_beyond_the_machine_are_refused(void **state)
{
    (void)state;
    try_sizes(384, 512, "ok\n");
    try_sizes(384, 1024, "staging short\nok\n");
    try_sizes(512, 1024, "error NO_MEMORY");
    try_sizes(0, 1025, "error NO_SPACE");
    assert_int_equal(fake.writes, 0);
    expect("agent stop", "ok\n");
    expect_change(plan_sizes(64, 0, 1025), "error NO_SPACE");
    fake.platform.memory_bytes = 190 << 20;
    expect_change(plan_sizes(64, 0, 1024), "error NO_MEMORY");
}

static void test_sizes_never_erase_the_only_copy(void **state)
{
    (void)state;
    fake.module.config.node_count = 1;
    member_update_checksums(&fake.module);
    fake_agent_boot(&fake);
    expect("agent stop", "ok\n");
    expect_change(plan_sizes(64, 0, 1024), "only copy");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AGENT_TEST(test_agent_bad_request_changes_nothing),
        AGENT_TEST(test_relay_is_bounded),
        AGENT_TEST(test_raw_passes_printable_lines),
        AGENT_TEST(test_stop_lasts_until_start),
        AGENT_TEST(test_stop_on_a_failing_disk_says_so),
        AGENT_TEST(test_failure_is_not_stored_and_start_needs_no_disk),
        AGENT_TEST(test_stop_without_a_disk_ends_the_retries),
        AGENT_TEST(test_leave_waits_for_the_switchover),
        AGENT_TEST(test_leave_without_a_switchover_stops_at_last),
        AGENT_TEST(test_silent_disk_does_not_block_monitoring),
        AGENT_TEST(test_monitor_replaced_keys_stay_revoked),
        AGENT_TEST(test_disk_reads_only_the_store),
        AGENT_TEST(test_backup_of_another_kind_ends_files_only_for_good),
        AGENT_TEST(test_report_of_follow_is_passed_on_with_its_age),
        AGENT_TEST(test_follow_key_is_kept_and_stays_revoked),
        AGENT_TEST(test_backup_time_is_kept),
        AGENT_TEST(test_has_keys_compares_the_digest),
        AGENT_TEST(test_time_server_is_kept),
        AGENT_TEST(test_sizes_erase_only_a_store_that_cannot_grow),
        AGENT_TEST(test_sizes_carry_the_cores),
        AGENT_TEST(test_sizes_raise_the_cpu_level_and_never_lower_it),
        AGENT_TEST(test_sizes_beyond_the_machine_are_refused),
        AGENT_TEST(test_sizes_never_erase_the_only_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
