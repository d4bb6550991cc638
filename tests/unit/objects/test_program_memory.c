/* Access to user memory while another core changes it. The trap flag stands in for that core: each
 * test repeats its call with the change after the first instruction, the second, and so on. */
#include <errno.h>
#include <signal.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/process/lending.h"
#include "tests/unit/support/test.h"

static volatile uint32_t memory[2];
static volatile uint32_t addend;
static volatile int steps_left;
static unsigned recalls, recalls_of_all;
static struct space own;
static struct region regions[2] = {{.end = PROGRAMS_END}};

struct space *space_entered(void)
{
    return &own;
}

const struct tables *space_tables(const struct space *space)
{
    return &space->tables;
}

const struct region *space_region(const struct space *space, uint64_t at)
{
    (void)space;
    return at < regions[0].end ? &regions[0] : NULL;
}

bool space_reach(struct space *space, uint64_t address, bool writes)
{
    (void)space, (void)address, (void)writes;
    return true;
}

uint32_t lending_cpus(void)
{
    return 2;
}

void lending_recall_all(void)
{
    recalls_of_all++;
}

void lending_recall_space(uint64_t root)
{
    (void)root;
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

TEST(test_text_that_loses_its_nul_is_terminated_at_its_length)
{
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

TEST(test_compare_and_swap_loses_no_update_and_recalls_when_it_fails)
{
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

TEST(test_only_a_buffer_that_reaches_shared_memory_stops_other_spaces)
{
    const uint64_t border = ABI_WORLD_BASE + PAGE_BYTES; /* in a space that overlaps */
    regions[0] = (struct region){.end = border, .next = &regions[1]};
    regions[1] = (struct region){.first = border, .end = border + PAGE_BYTES, .shared = true};
    for (size_t bytes = 1; bytes <= 2; bytes++) {
        recalls = recalls_of_all = 0;
        programs_stop_writing(program_pointer(border - 1, bytes), bytes);
        assert_int_equal(recalls, 1);
        assert_int_equal(recalls_of_all, bytes - 1);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
