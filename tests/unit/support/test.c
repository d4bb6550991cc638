#include "tests/unit/support/test.h"

#include <assert.h>

enum { TESTS_MAX = 256 };

static struct CMUnitTest tests[TESTS_MAX];
static size_t test_count;

void tests_add(const struct CMUnitTest *test)
{
    assert(test_count < TESTS_MAX);
    tests[test_count++] = *test;
}

int tests_run(CMFixtureFunction set_up, CMFixtureFunction tear_down)
{
    return _cmocka_run_group_tests("tests", tests, test_count, set_up, tear_down);
}
