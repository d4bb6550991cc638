/* cmocka, with tests that list themselves. They run in the order of their definitions. */
#ifndef TESTS_UNIT_SUPPORT_TEST_H
#define TESTS_UNIT_SUPPORT_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* TEST(function[, set_up[, tear_down]]) precedes a test's body, which has cmocka's `state`. */
#define TEST(function, ...)                                                                     \
    static void function(void **state);                                                         \
    __attribute__((constructor)) static void add_##function(void)                               \
    {                                                                                           \
        tests_add(&(struct CMUnitTest){.name = #function, .test_func = function, __VA_ARGS__}); \
    }                                                                                           \
    static void function(__attribute__((unused)) void **state)

void tests_add(const struct CMUnitTest *test);

/* Run all tests, between `set_up` and `tear_down`; either may be NULL. Returns how many failed. */
int tests_run(CMFixtureFunction set_up, CMFixtureFunction tear_down);

#endif
