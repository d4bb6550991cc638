/* The states of cores that run lent threads (kernel/cores/lending.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "kernel/limits.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "tests/unit/kernel/programs_cores.h"
#include "tests/unit/kernel/programs_world.h"

enum { SLOTS = WORLD_HEAP + 1, ROOT, OTHER_ROOT, DATA, TABLES = DATA + 2, WAITS = 1000 };

#define HIGH 0x7f0000000000ull
#define CODE 0x400000
#define SECOND_NS 1000000000ull
#define ADDRESS(page) (ABI_WORLD_BASE + ABI_PAGE_BYTES * (page))
#define TEST(name) static void test_lending_##name(__attribute__((unused)) void **state)
#define CASE(name) cmocka_unit_test_setup_teardown(test_lending_##name, set_up, tear_down)

static const struct user_exit write_fault = {TRAP_VECTOR_PAGE_FAULT, FAULT_USER | FAULT_WRITE,
                                             HIGH};
static struct machine_cores *cores;
static struct abi_slot *slot;
static uint32_t tables;

static int set_up(void **state)
{
    (void)state;
    programs_world_begin();
    programs_cores_begin();
    cores = fake_cores.machine.cores;
    tables = TABLES;
    world_registers.isolated = 1;
    slot = programs_world_page(SLOTS);
    slot->space = world_registers.space = ADDRESS(ROOT);
    programs_world_map(ROOT, HIGH, DATA, ABI_ENTRY_WRITABLE, &tables);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    programs_world_check();
    programs_cores_end();
    return 0;
}

static int64_t call(uint64_t number, uint64_t argument)
{
    uint64_t result;
    world_registers.rax = number;
    world_registers.rdi = argument;
    const bool is_done = lending_call(fake_cores.lending, &world_registers, &result);
    lending_poll(fake_cores.lending);
    return is_done ? (int64_t)result : WAITS;
}

static bool traps(uint64_t vector)
{
    return programs_cores_step(1, (struct user_exit){.vector = vector}, false);
}

static bool runs(void)
{
    lending_poll(fake_cores.lending);
    return traps(TRAP_VECTOR_FIRST);
}

static void lend_and_run(void)
{
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), 0);
    assert_true(runs());
}

static void recall(void)
{
    assert_int_equal(call(ABI_CALL_RECALL, ADDRESS(SLOTS)), 0);
}

static void freeze(void)
{
    assert_true(cores->stop(cores));
    cores->save(cores);
    programs_world_freeze();
}

static bool is_mapped(uint32_t page)
{
    uint32_t frame;
    return space_find(world_memory_spaces(), ADDRESS(ROOT), HIGH, &frame) && frame == page;
}

static uint64_t forget(void)
{
    uint64_t result;
    assert_true(programs_call(NULL, &world_registers, ABI_CALL_FORGET,
                              (uint64_t[4]){HIGH, ABI_PAGE_BYTES}, &result));
    return result;
}

TEST(recall_saves_registers_time_and_faults)
{
    lend_and_run();
    assert_true(programs_cores_step(1, write_fault, false));
    assert_true(is_mapped(DATA) && fake_cores.roots[1][HIGH >> 39] != 0);
    recall();
    assert_true(slot->program.rbx == 2 && slot->ran_ns == 2000 && slot->faults == 1);
    assert_false(runs());
    recall();
}

TEST(bad_slots_are_refused)
{
    const uint64_t bad[] = {0, ADDRESS(SLOTS) + 8, ADDRESS(WORLD_OWN_FIRST), ADDRESS(WORLD_PAGES),
                            ADDRESS(DATA) /* it has no space */};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(call(ABI_CALL_LEND, bad[i]), -ABI_EINVAL);
    }
    world_registers.isolated = 0;
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), -ABI_EINVAL);
    world_registers.isolated = 1;
    lend_and_run();
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), -ABI_EINVAL);
}

TEST(each_core_takes_one_thread)
{
    for (uint32_t i = 1; i <= FAKE_CORES; i++) {
        *(struct abi_slot *)programs_world_page(tables + i) = *slot;
        assert_int_equal(call(ABI_CALL_LEND, ADDRESS(tables + i)),
                         i < FAKE_CORES ? 0 : -ABI_EAGAIN);
    }
}

TEST(system_call_returns_the_thread)
{
    lend_and_run();
    assert_false(traps(TRAP_VECTOR_SYSCALL));
    assert_int_equal(fake_cores.wakes[0], 1);
    assert_false(runs());
    assert_true(cores->has_returned && slot->returned == ABI_RETURN_REPEAT);
    recall();
    assert_false(cores->has_returned);
}

TEST(clock_needs_no_lock)
{
    slot->program.rax = ABI_PROGRAM_CLOCK;
    lend_and_run();
    assert_true(programs_cores_step(1, (struct user_exit){.vector = TRAP_VECTOR_SYSCALL}, true));
    recall();
    assert_true(slot->program.rax == fake_cores.now_ns && slot->program.rip == 2);
}

TEST(rdtscp_reports_the_cpu_of_the_slot)
{
    programs_world_map(ROOT, CODE, DATA + 1, 0, &tables);
    *(uint32_t *)programs_world_page(DATA + 1) = 0xf9010f;
    slot->program.rip = CODE;
    slot->cpu = 5;
    lend_and_run();
    assert_true(traps(TRAP_VECTOR_PROTECTION));
    recall();
    assert_true(slot->program.rcx == 5 && slot->program.rip == CODE + 3);
}

TEST(single_step_is_in_the_next_snapshot)
{
    lend_and_run();
    assert_false(traps(TRAP_VECTOR_DEBUG));
    freeze();
    assert_int_equal(slot->returned, ABI_RETURN_STEPPED);
}

TEST(thread_waits_until_its_slot_is_dirty)
{
    lend_and_run();
    freeze();
    assert_int_equal(slot->program.rbx, 1);
    for (uint32_t i = 0; i < WORLD_DIRTY_MAX; i++) {
        programs_world_page(tables + i);
    }
    assert_false(runs());
    freeze();
    assert_true(runs() && world_memory_writable(SLOTS));
}

TEST(tlb_is_flushed_only_after_a_loss)
{
    lend_and_run();
    freeze();
    assert_true(runs() && programs_cores_step(1, write_fault, false));
    assert_int_equal(fake_cores.flushes[1], 1);
    assert_true(cores->stop(cores) && spaces_take_dirty(world_memory_spaces(), DATA) && runs());
    assert_int_equal(fake_cores.flushes[1], 2);
    freeze();
    assert_true(runs());
    assert_int_equal(fake_cores.flushes[1], 3);
}

TEST(real_core_leaves_the_tables_when_it_stops)
{
    fake_cores.is_real = true;
    lend_and_run();
    freeze();
    assert_null(fake_cores.roots[1]);
    assert_true(runs());
}

TEST(fault_without_the_lock_goes_to_core_0)
{
    lend_and_run();
    assert_false(programs_cores_step(1, write_fault, true) || is_mapped(DATA));
    assert_true(runs() && is_mapped(DATA) && fake_cores.roots[1][HIGH >> 39] != 0);
}

TEST(miss_returns_the_thread)
{
    world_probe = 1;
    programs_world_evict(DATA);
    lend_and_run();
    assert_false(programs_cores_step(1, write_fault, false) || runs());
    assert_true(slot->returned == ABI_RETURN_REPEAT && node_world_runnable(NULL));
}

TEST(only_core_0_replaces_a_mapping)
{
    lend_and_run();
    assert_true(programs_cores_step(1, write_fault, false));
    programs_world_map(ROOT, HIGH, DATA + 1, ABI_ENTRY_WRITABLE, &tables);
    assert_false(programs_cores_step(1, write_fault, false));
    assert_true(is_mapped(DATA));
    assert_true(runs() && is_mapped(DATA + 1));
}

TEST(late_core_puts_off_forget_and_recall)
{
    lend_and_run();
    assert_true(programs_cores_step(1, write_fault, false));
    fake_cores.late = 1u << 1;
    assert_int_equal(forget(), ABI_CALL_FORGET);
    assert_true(world_registers.rip == CODE - 2 && cores->is_late && is_mapped(DATA));
    const uint64_t since_ns = fake_cores.now_ns;
    assert_int_equal(call(ABI_CALL_RECALL, ADDRESS(SLOTS)), WAITS);
    assert_int_equal(fake_cores.now_ns, since_ns); /* the loop spins only once */
    assert_false(traps(TRAP_VECTOR_FIRST) || runs() || cores->is_late);
    assert_int_equal(forget(), 0);
    assert_false(is_mapped(DATA));
}

TEST(core_that_has_not_begun_is_never_late)
{
    fake_cores.late = 1u << 1;
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), 0);
    recall();
    assert_false(runs());
}

TEST(slow_stop_pauses_it_for_a_second)
{
    lend_and_run();
    cores->hold_ns = 5 * SECOND_NS;
    assert_false(cores->stop(cores));
    assert_true(runs());
    fake_cores.now_ns += 5 * SECOND_NS;
    assert_false(runs());
    recall();
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), -ABI_EAGAIN);
    fake_cores.now_ns += SECOND_NS;
    lend_and_run();
}

TEST(pause_stops_threads_and_a_drop_saves_nothing)
{
    lend_and_run();
    fake_cores.is_paused = true;
    assert_false(runs());
    cores->drop(cores);
    recall();
    assert_int_equal(slot->program.rbx, 0);
    assert_int_equal(call(ABI_CALL_LEND, ADDRESS(SLOTS)), -ABI_EAGAIN);
}

static void use_all_tables(uint32_t root)
{
    world_registers.space = ADDRESS(root);
    for (uint64_t i = 1; i <= 2ull * SPACE_TABLES_MIN; i++) {
        programs_world_map(root, HIGH + (i << 21), DATA, 0, &tables);
        assert_non_null(programs_world_touch(HIGH + (i << 21), ACCESS_READ));
        assert_true(runs());
        programs_world_check();
    }
}

TEST(tables_are_reused_only_after_a_stop)
{
    lend_and_run();
    assert_true(programs_cores_step(1, write_fault, false));
    use_all_tables(OTHER_ROOT);
    assert_true(cores->counts.stops.count == 0 && is_mapped(DATA));
    use_all_tables(ROOT);
    assert_true(cores->counts.stops.count > 0 && !is_mapped(DATA));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(recall_saves_registers_time_and_faults),
        CASE(bad_slots_are_refused),
        CASE(each_core_takes_one_thread),
        CASE(system_call_returns_the_thread),
        CASE(clock_needs_no_lock),
        CASE(rdtscp_reports_the_cpu_of_the_slot),
        CASE(single_step_is_in_the_next_snapshot),
        CASE(thread_waits_until_its_slot_is_dirty),
        CASE(tlb_is_flushed_only_after_a_loss),
        CASE(real_core_leaves_the_tables_when_it_stops),
        CASE(fault_without_the_lock_goes_to_core_0),
        CASE(miss_returns_the_thread),
        CASE(only_core_0_replaces_a_mapping),
        CASE(late_core_puts_off_forget_and_recall),
        CASE(core_that_has_not_begun_is_never_late),
        CASE(slow_stop_pauses_it_for_a_second),
        CASE(pause_stops_threads_and_a_drop_saves_nothing),
        CASE(tables_are_reused_only_after_a_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
