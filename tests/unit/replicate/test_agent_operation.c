/* The built-in agent stores the record of operations, and tells a drain from another stop. */
#include <sodium.h>

#include "include/agent/agent.h"
#include "tests/unit/replicate/agent_test.h"

enum { BASE64 = sodium_base64_VARIANT_ORIGINAL };

static void set(uint64_t previous, uint64_t revision, const char *part)
{
    const struct agent_operation record = {.revision = revision, .previous = previous, .holder = 3};
    char line[2 * sizeof record] = "agent operation set ";
    const size_t used = strlen(line);
    sodium_bin2base64(line + used, sizeof line - used, (const uint8_t *)&record, sizeof record,
                      BASE64);
    expect(line, part);
}

static uint64_t stored_revision(void)
{
    struct agent_operation record;
    expect("agent operation", "\ndata ");
    const char *text = strstr(fake.reply, "\ndata ") + strlen("\ndata ");
    assert_int_equal(sodium_base642bin((uint8_t *)&record, sizeof record, text, strcspn(text, "\n"),
                                       NULL, NULL, NULL, BASE64),
                     0);
    return record.revision;
}

static void test_agent_operation_of_two_rivals_the_first_is_stored(void **state)
{
    (void)state;
    set(0, 7, "ok\n");
    set(0, 9, "error STALE");
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(stored_revision(), 7);
}

static void test_agent_operation_skips_revisions_that_it_has_missed(void **state)
{
    (void)state;
    set(20, 21, "ok\n");
    assert_int_equal(stored_revision(), 21);
}

static void test_agent_operation_invalid_record_changes_nothing(void **state)
{
    (void)state;
    set(5, 5, "error INVALID");
    set(0, UINT64_MAX, "error INVALID");
    expect("agent operation set AAAA", "error INVALID");
    assert_int_equal(stored_revision(), 0);
}

static void test_agent_operation_lease_ends_unless_it_is_renewed(void **state)
{
    (void)state;
    set(0, 1, "ok\n");
    for (unsigned round = 0; round < 3; round++) {
        fake_agent_run(&fake, OPERATION_LEASE_MS / 2);
        expect("agent operation", "lease left_ms 7");
        expect("agent operation renew 3", "ok\n");
    }
    fake_agent_run(&fake, OPERATION_LEASE_MS);
    expect("agent operation renew 5", "error STALE");
    expect("agent operation", "lease left_ms 0\n");
}

static void test_agent_drain_is_the_reason_until_the_next_start(void **state)
{
    (void)state;
    expect("agent drain", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    expect("agent status", AGENT_DRAINED);
    expect("agent start", "ok\n");
    power_cycle(FAKE_AGENT_DROP_ALL);
    expect("agent status", "state running");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AGENT_TEST(test_agent_operation_of_two_rivals_the_first_is_stored),
        AGENT_TEST(test_agent_operation_skips_revisions_that_it_has_missed),
        AGENT_TEST(test_agent_operation_invalid_record_changes_nothing),
        AGENT_TEST(test_agent_operation_lease_ends_unless_it_is_renewed),
        AGENT_TEST(test_agent_drain_is_the_reason_until_the_next_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
