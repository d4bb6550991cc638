/* kernel/user/programs.h when pages are not resident: a missing frame never means zeros or a bad
 * address. */
#include <string.h>

#include "include/abi/defects.h"
#include "include/abi/paging.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "tests/unit/kernel/programs_world.h"
#include "tests/unit/support/test.h"

/* The root, three tables, and the page at CODE. */
enum { ROOT = WORLD_HEAP + 1, DATA = ROOT + 4, WALK_PAGES = 5, CODE = 0x400000 };

#define OWN(page) (ABI_WORLD_BASE + (page)*ABI_PAGE_BYTES)
#define PROBE (OWN(WORLD_OWN_FIRST) + 0x800)

static struct abi_fault *told;
static uint8_t *data;

static int set_up(void **state)
{
    (void)state;
    uint32_t tables = ROOT + 1;
    programs_world_begin();
    world_registers.space = OWN(ROOT);
    programs_world_map(ROOT, CODE, DATA, ABI_ENTRY_WRITABLE, &tables);
    told = programs_world_page(WORLD_HEAP);
    data = programs_world_page(DATA);
    for (uint32_t page = ROOT; page <= DATA; page++) {
        programs_world_evict(page);
    }
    return 0;
}

static bool trap(uint64_t vector, uint64_t error, uint64_t address)
{
    return programs_handle(NULL, &world_registers, &(struct user_exit){vector, error, address});
}

static void assert_waits_at(uint64_t rip)
{
    assert_false(node_world_runnable(NULL));
    assert_string_equal(world_stopped, "");
    assert_int_equal(world_registers.rip, rip);
    programs_world_arrive();
}

/* Then the handler returns. */
static void assert_told(uint64_t vector, uint64_t address, uint64_t rip)
{
    assert_true(node_world_runnable(NULL));
    assert_int_equal(world_registers.rip, world_registers.fault_handler);
    assert_int_equal(world_registers.rcx, rip);
    assert_int_equal(told->vector, vector);
    assert_int_equal(told->address, address);
    told->open = 0;
    world_registers.rip = rip;
    programs_world_arrive();
}

TEST(test_miss_in_each_table_stops_an_older_world, set_up)
{
    for (unsigned miss = 0; miss < WALK_PAGES; miss++) {
        assert_null(programs_world_touch(CODE, ACCESS_WRITE));
        assert_waits_at(CODE);
    }
    assert_ptr_equal(programs_world_touch(CODE, ACCESS_WRITE), data);
}

TEST(test_miss_in_each_table_is_told_to_a_world_that_asks, set_up)
{
    world_probe = PROBE;
    for (unsigned miss = 0; miss < WALK_PAGES; miss++) {
        assert_null(programs_world_touch(CODE + 9, ACCESS_WRITE));
        assert_int_equal(told->error, FAULT_USER | FAULT_WRITE);
        assert_told(ABI_FAULT_MISS, CODE + 9, CODE);
    }
    assert_ptr_equal(programs_world_touch(CODE, ACCESS_WRITE), data);
}

TEST(test_lost_page_is_told, set_up)
{
    world_probe = PROBE;
    world_lost_page = ROOT;
    assert_null(programs_world_touch(CODE, ACCESS_READ));
    assert_told(ABI_FAULT_LOST, CODE, CODE);
}

TEST(test_miss_of_own_code_is_told_only_in_the_probe, set_up)
{
    world_probe = PROBE;
    world_registers.rip = PROBE + 1;
    assert_false(trap(TRAP_VECTOR_PAGE_FAULT, FAULT_USER, OWN(DATA)));
    assert_true(trap(TRAP_VECTOR_PAGE_FAULT, FAULT_USER, CODE));
    assert_waits_at(PROBE + 1);
    world_registers.rip = PROBE;
    assert_true(trap(TRAP_VECTOR_PAGE_FAULT, FAULT_USER, OWN(DATA)));
    assert_told(ABI_FAULT_MISS, OWN(DATA), PROBE);
    assert_true(trap(TRAP_VECTOR_PAGE_FAULT, FAULT_USER, CODE));
    assert_told(ABI_FAULT_MISS, CODE, PROBE);
}

TEST(test_miss_while_a_fault_is_open_waits, set_up)
{
    world_probe = PROBE;
    told->open = 1;
    assert_null(programs_world_touch(CODE, ACCESS_READ));
    assert_waits_at(CODE);
}

TEST(test_emulated_instruction_waits_for_its_bytes, set_up)
{
    static const struct {
        uint8_t code[3];
        uint64_t vector, error, next;
    } cases[] = {
        {{0x0f, 0x01, 0xf9}, TRAP_VECTOR_PROTECTION, 0, CODE + 3},
        {{0x48, 0xcf}, TRAP_VECTOR_PAGE_FAULT, FAULT_PRESENT, 0xcf48},
        {{0xf1}, TRAP_VECTOR_INVALID, 0, OWN(WORLD_OWN_FIRST) + 0x100},
    };
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        (void)set_up(state);
        memcpy(data, cases[at].code, sizeof cases[at].code);
        world_registers.rsp = CODE;
        for (unsigned miss = 0; miss < WALK_PAGES; miss++) {
            assert_true(trap(cases[at].vector, cases[at].error, 0));
            assert_waits_at(CODE);
        }
        assert_true(trap(cases[at].vector, cases[at].error, 0));
        assert_int_equal(world_registers.rip, cases[at].next);
    }
}

TEST(test_breakpoint_is_repeated_without_its_tables, set_up)
{
    test_miss_in_each_table_stops_an_older_world(state);
    data[0] = 0xcc;
    programs_world_evict(ROOT);
    programs_world_evict(WORLD_HEAP);
    world_registers.rip++;
    assert_true(trap(TRAP_VECTOR_BREAKPOINT, 0, 0));
    assert_waits_at(CODE);
    world_registers.rip++;
    assert_true(trap(TRAP_VECTOR_BREAKPOINT, 0, 0));
    assert_told(TRAP_VECTOR_BREAKPOINT, 0, CODE + 1);
}

TEST(test_leave_is_repeated_after_a_miss, set_up)
{
    const uint64_t arguments[4] = {OWN(DATA)};
    const struct abi_program program = {.rip = CODE, .rax = 77};
    uint64_t rax;
    memcpy(data, &program, sizeof program);
    world_registers.rip = PROBE + 2;
    assert_true(programs_call(NULL, &world_registers, ABI_CALL_LEAVE, arguments, &rax));
    assert_waits_at(PROBE);
    assert_true(programs_call(NULL, &world_registers, rax, arguments, &rax));
    assert_int_equal(world_registers.rip, CODE);
    assert_int_equal(rax, 77);
}

TEST(test_watchdog_waits_for_the_count_of_progress, set_up)
{
    const struct abi_watch watch = {.progress = 1};
    memcpy(data, &watch, sizeof watch);
    world_registers.rip = PROBE;
    world_registers.watch_at = OWN(DATA);
    world_registers.watch_ns = ABI_WATCH_NS_MIN;
    world_registers.watch_used_ns = ABI_WATCH_NS_MIN - 1;
    programs_count_time(NULL, &world_registers, 1);
    assert_waits_at(PROBE);
    programs_count_time(NULL, &world_registers, 1);
    assert_int_equal(world_registers.watch_used_ns, 0);
}

TEST(test_wait_for_a_page_counts_for_the_tick_alone, set_up)
{
    world_registers.tick_handler = PROBE;
    world_registers.tick_ns = ABI_TICK_NS_MIN;
    programs_count_wait(&world_registers, ABI_TICK_NS_MIN);
    assert_int_equal(world_registers.watch_used_ns, 0);
    programs_count_time(NULL, &world_registers, 0);
    assert_int_equal(world_registers.rip, PROBE);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
