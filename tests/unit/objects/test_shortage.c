/* The rule by which users share a table, and how rarely it scans. */

#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/shortage.h"
#include "tests/unit/support/test.h"

enum { LIMIT = 8000, SHARE = 7000, USERS = 20, STEPS = 200000 };

static struct credentials caller;
static uint64_t held[USERS], used, scans;

const struct credentials *credentials_current(void)
{
    return &caller;
}

bool pid_namespace_confines_caller(void)
{
    return false;
}

static uint64_t count(uint32_t user)
{
    scans++;
    return held[user == SHORTAGE_ROOT ? 0 : user];
}

static bool take(enum shortage table, uint32_t user, uint64_t more)
{
    caller.uids[EFFECTIVE] = user;
    if (!shortage_admits(table, used, more, LIMIT, count))
        return false;
    held[user] += more;
    used += more;
    return true;
}

static void release(enum shortage table, uint32_t user, uint64_t less)
{
    held[user] -= less;
    used -= less;
    shortage_released(table, used, LIMIT);
}

static uint64_t fill(enum shortage table, uint32_t user)
{
    while (take(table, user, 1)) {
    }
    return held[user];
}

static int empty_tables(void **state)
{
    (void)state;
    for (uint32_t user = 0; user < USERS; user++)
        held[user] = 0;
    used = scans = 0;
    for (enum shortage table = 0; table <= SHORTAGE_MULTICAST_GROUPS; table++)
        (void)shortage_admits(table, 0, 1, LIMIT, count);
    return 0;
}

TEST(test_shortage_each_user_gets_half_of_the_rest_and_root_all, empty_tables)
{
    assert_int_equal(fill(SHORTAGE_TIMERS, 1), SHARE / 2);
    assert_int_equal(fill(SHORTAGE_TIMERS, 2), SHARE / 4);
    assert_int_equal(fill(SHORTAGE_TIMERS, 0), LIMIT - SHARE / 4 * 3);
}

TEST(test_shortage_a_server_keeps_growing_beside_a_larger_leak, empty_tables)
{
    assert_true(take(SHORTAGE_PROCESSES, 1, 1000));
    assert_int_equal(fill(SHORTAGE_PROCESSES, 2), (SHARE - 1000) * 16 / 17);
    assert_true(fill(SHORTAGE_PROCESSES, 1) > 1250);
}

TEST(test_shortage_a_limit_per_user_holds_for_root, empty_tables)
{
    assert_int_equal(shortage_limit_for_user(SHARE / 2), LIMIT);
    assert_int_equal(fill(SHORTAGE_INOTIFY_WATCHES, 1), SHARE / 2);
    assert_int_equal(fill(SHORTAGE_INOTIFY_WATCHES, 0), SHARE / 2);
}

TEST(test_shortage_is_reported_from_a_refusal_until_clear_relief, empty_tables)
{
    assert_false(take(SHORTAGE_TIMERS, 1, SHARE));
    assert_int_equal(shortages_now(), 0);
    fill(SHORTAGE_TIMERS, 1);
    release(SHORTAGE_TIMERS, 1, 10);
    assert_int_equal(shortages_now(), 1u << SHORTAGE_TIMERS);
    release(SHORTAGE_TIMERS, 1, LIMIT / 16);
    assert_int_equal(shortages_now(), 0);
}

TEST(test_shortage_scans_neither_for_a_repeated_refusal_nor_for_each_entry, empty_tables)
{
    assert_true(take(SHORTAGE_TIMERS, 1, SHARE / 2));
    assert_int_equal(scans, 0);
    for (int i = 0; i < 1000; i++)
        assert_false(take(SHORTAGE_TIMERS, 1, 1));
    assert_int_equal(scans, 1);
    for (uint32_t i = 0; i < 10000; i++) {
        assert_true(take(SHORTAGE_TIMERS, 2 + i % 2, 1));
        release(SHORTAGE_TIMERS, 2 + i % 2, 1);
    }
    assert_in_range(scans, 2, 10);
}

TEST(test_shortage_remembered_counts_never_change_an_answer, empty_tables)
{
    uint64_t random = 1;
    for (int step = 0; step < STEPS; step++) {
        random = random * 6364136223846793005ull + 1442695040888963407ull;
        const uint32_t user = 1 + (uint32_t)(random >> 33) % (USERS - 1);
        const uint64_t more = 1 + (random >> 20) % 400;
        const bool fits = held[user] + used + 2 * more <= SHARE;
        if (random >> 62 == 0)
            release(SHORTAGE_TIMERS, user, held[user]);
        else
            assert_int_equal(take(SHORTAGE_TIMERS, user, more), fits);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
