/* objects/core/state.h: new variables and conversions, over several forms. */
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "tests/unit/support/test.h"

static _Alignas(STATE_ALIGNMENT) uint8_t arena[1 << 16];
static size_t arena_used;
static char applied[8]; /* a letter for each conversion */
static bool refuses;

void world_check_failed(const char *condition, const char *file, int line)
{
    fail_msg("%s:%d: %s", file, line, condition);
    abort();
}

static void *allocate(uint64_t bytes)
{
    if (bytes > sizeof arena - arena_used)
        return NULL;
    arena_used += bytes;
    return arena + arena_used - bytes;
}

static bool reserve_two(struct state_memory *memory)
{
    return state_reserve(memory, 1) && state_reserve(memory, 100) && !refuses;
}

static void socket_before_2(struct state_memory *memory)
{
    (void)memory;
    applied[strlen(applied)] = 'a';
}

static void file_before_3(struct state_memory *memory)
{
    static const char zeros[100];
    char *small = state_take(memory), *large = state_take(memory);
    assert_int_equal(*small, 0);
    assert_memory_equal(large, zeros, sizeof zeros);
    free(small);
    free(large);
    applied[strlen(applied)] = 'b';
}

static void socket_before_4(struct state_memory *memory)
{
    (void)memory;
    applied[strlen(applied)] = 'c';
}

static const struct state_conversion conversions[] = {{4, "socket", NULL, socket_before_4},
                                                      {3, "file", reserve_two, file_before_3},
                                                      {2, "socket", NULL, socket_before_2}};

static bool adopt(unsigned form, const uint64_t *slots, size_t slot_count)
{
    const struct state_code code = {4, slots, slot_count, conversions, 3, allocate};
    memset(applied, 0, sizeof applied);
    return state_adopt(&code, form);
}

TEST(test_state_of_each_form_gets_the_first_conversion_of_each_structure)
{
    static const char *const expected[] = {[1] = "ab", [2] = "bc", [3] = "c", [4] = ""};
    for (unsigned form = 1; form <= 4; form++) {
        assert_true(adopt(form, NULL, 0));
        assert_string_equal(applied, expected[form]);
    }
}

TEST(test_state_variables_stay_in_place_when_more_are_added)
{
    const uint64_t slots[] = {1, 0, 5000, 8};
    assert_true(adopt(4, slots, 1));
    uint8_t *first = state_variables[0];
    assert_true(adopt(4, slots, 4));
    assert_ptr_equal(state_variables[0], first);
    assert_true((uint8_t *)state_variables[3] + 8 <= (uint8_t *)state_variables);
    assert_true((uint8_t *)state_variables[3] >= (uint8_t *)state_variables[2] + 5000);
    assert_true((uint8_t *)&state_variables[4] <= arena + arena_used);
    assert_int_equal((uintptr_t)state_variables[3] % STATE_ALIGNMENT, 0);
}

/* The leak checker sees whether reserved blocks are released. */
TEST(test_state_without_memory_is_left_unchanged)
{
    const uint64_t too_large[] = {1, 0, 5000, 8, sizeof arena}, small[] = {1, 0, 5000, 8, 8};
    void **before = state_variables;
    assert_false(adopt(1, too_large, 5));
    assert_string_equal(applied, "");
    refuses = true;
    assert_false(adopt(1, small, 5));
    refuses = false;
    assert_string_equal(applied, "");
    assert_ptr_equal(state_variables, before);
}

TEST(test_state_hot_variables_move_together_with_their_values_when_one_is_added)
{
    const uint64_t slots[] = {
        1, 0, 5000, 8, 5000 | STATE_SLOT_HOT, 8 | STATE_SLOT_HOT, 8, 8, 8 | STATE_SLOT_HOT};
    assert_true(adopt(4, slots, 7));
    uint8_t *large = state_variables[4], *small = state_variables[5], *cold = state_variables[6];
    large[4999] = 1;
    small[7] = 2;
    assert_true(adopt(4, slots, 8));
    assert_ptr_equal(state_variables[5], small);
    assert_true(adopt(4, slots, 9));
    large = state_variables[4];
    small = state_variables[5];
    assert_ptr_equal(state_variables[8], small + STATE_ALIGNMENT);
    assert_ptr_equal(large, small + 2 * STATE_ALIGNMENT);
    assert_int_equal(large[4999], 1);
    assert_int_equal(small[7], 2);
    assert_ptr_equal(state_variables[6], cold);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
