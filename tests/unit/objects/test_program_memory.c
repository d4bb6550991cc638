/* Access to user memory while another core changes it. The trap flag stands in for that core: each
 * test repeats its call with the change after the first instruction, the second, and so on. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/lending.h"

static volatile uint32_t memory[2];
static volatile uint32_t addend;
static volatile int steps_left;
static unsigned recalls;

struct space *space_entered(void)
{
    return NULL;
}

bool space_reach(struct space *space, uint64_t address, bool writes)
{
    (void)space, (void)address, (void)writes;
    return true;
}

void lending_recall_all(void)
{
    recalls++;
}

static void on_step(int number)
{
    (void)number;
    if (--steps_left == 0)
        memory[0] += addend;
}

static __attribute__((noinline)) void toggle_trap_flag(void)
{
    __asm__ volatile("pushfq; xorq $0x100, (%%rsp); popfq" : : : "memory", "cc");
}

static void start_race(int steps, uint32_t before, uint32_t after)
{
    const struct sigaction action = {.sa_handler = on_step};
    assert_int_equal(sigaction(SIGTRAP, &action, NULL), 0);
    memory[0] = before;
    addend = after - before;
    steps_left = steps;
    toggle_trap_flag();
}

/* False: the call ended before the change. */
static bool end_race(void)
{
    toggle_trap_flag();
    return steps_left <= 0;
}

static void test_text_that_loses_its_nul_is_terminated_at_its_length(void **state)
{
    (void)state;
    unsigned lengths = 0;
    for (int steps = 1;; steps++) {
        char text[] = "stale bytes";
        start_race(steps, 'a', 'a' | 'b' << 8);
        const int64_t length = program_take_text(text, (uintptr_t)memory, sizeof memory);
        if (!end_race())
            break;
        assert_int_equal(length, strlen(text));
        lengths |= 1u << strlen(text);
    }
    assert_int_equal(lengths, 1u << 1 | 1u << 2);
}

static void test_compare_and_swap_loses_no_update_and_recalls_when_it_fails(void **state)
{
    (void)state;
    unsigned failures = 0;
    for (int steps = 1;; steps++) {
        start_race(steps, 0, 1);
        const int64_t error = program_compare_and_swap((uintptr_t)memory, 0, 10);
        if (!end_race())
            break;
        assert_int_equal(memory[0], error == 0 ? 11 : 1);
        failures += error == -EAGAIN;
    }
    assert_true(failures > 0);
    assert_int_equal(recalls, failures);
    assert_int_equal(program_compare_and_swap((uintptr_t)memory + 1, 0, 1), -EFAULT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text_that_loses_its_nul_is_terminated_at_its_length),
        cmocka_unit_test(test_compare_and_swap_loses_no_update_and_recalls_when_it_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
