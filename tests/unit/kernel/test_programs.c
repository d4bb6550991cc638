/* What the kernel does for programs beside a world's own code (kernel/user/programs.h): whatever
 * stands in the world's tables, a program gets at most what they say and nothing of anybody
 * else. */
#include <string.h>

#include "include/abi/defects.h"
#include "include/abi/overlap.h"
#include "kernel/limits.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "tests/unit/kernel/programs_world.h"
#include "tests/unit/support/test.h"

enum { ROOT = WORLD_HEAP + 1, TABLES = WORLD_HEAP + 2, DATA = WORLD_HEAP + 100 };

#define HIGH 0x7f0000000000ull
#define OWN_ADDRESS (ABI_WORLD_BASE + WORLD_OWN_FIRST * ABI_PAGE_BYTES + 0x800)

static uint32_t tables;

static int set_up(void **state)
{
    (void)state;
    programs_world_begin();
    tables = TABLES;
    world_registers.space = ABI_WORLD_BASE + ROOT * ABI_PAGE_BYTES;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    programs_world_check();
    return 0;
}

static uint64_t call(uint64_t number, uint64_t a, uint64_t b, uint64_t c)
{
    const uint64_t arguments[4] = {a, b, c, 0};
    uint64_t result = 1;
    assert_true(programs_call(NULL, &world_registers, number, arguments, &result));
    return result;
}

static const struct abi_fault *told(void)
{
    return programs_world_page(WORLD_HEAP);
}

static void assert_refused(uint64_t address, enum programs_access access)
{
    world_registers.rip = 0x400000;
    ((struct abi_fault *)programs_world_page(WORLD_HEAP))->open = 0;
    assert_null(programs_world_touch(address, access));
    assert_true(world_registers.rip == world_registers.fault_handler);
    assert_true(told()->address == address && told()->vector == TRAP_VECTOR_PAGE_FAULT);
    assert_string_equal(world_stopped, "");
}

TEST(test_programs_see_a_page_with_the_rights_of_its_entry, set_up, tear_down)
{
    programs_world_map(ROOT, HIGH, DATA, ABI_ENTRY_WRITABLE | ABI_ENTRY_NO_EXECUTE, &tables);
    programs_world_map(ROOT, 0x400000, DATA + 1, 0, &tables);
    uint8_t *page = programs_world_page(DATA);
    page[5] = 42;
    assert_int_equal(*programs_world_touch(HIGH + 5, ACCESS_READ), 42);
    assert_ptr_equal(programs_world_touch(HIGH + 6, ACCESS_WRITE), page + 6);
    assert_non_null(programs_world_touch(0x400000, ACCESS_EXECUTE));
    assert_refused(HIGH, ACCESS_EXECUTE);
    assert_refused(0x400000, ACCESS_WRITE);
    assert_refused(HIGH + ABI_PAGE_BYTES, ACCESS_READ);
}

TEST(test_programs_write_again_behind_each_epoch_and_only_then, set_up, tear_down)
{
    programs_world_map(ROOT, HIGH, DATA, ABI_ENTRY_WRITABLE, &tables);
    programs_world_map(ROOT, HIGH + ABI_OWN_END, DATA, ABI_ENTRY_WRITABLE, &tables);
    for (unsigned epoch = 0; epoch < 3; epoch++) {
        assert_non_null(programs_world_touch(HIGH, ACCESS_WRITE));
        assert_non_null(programs_world_touch(HIGH + ABI_OWN_END, ACCESS_WRITE));
        programs_world_freeze();
        programs_world_check(); /* no place is writable now */
    }
}

TEST(test_programs_wait_when_the_epoch_is_full, set_up, tear_down)
{
    for (uint32_t i = 0; i < WORLD_DIRTY_MAX; i++) {
        programs_world_map(ROOT, HIGH + i * ABI_PAGE_BYTES, DATA + i, ABI_ENTRY_WRITABLE, &tables);
    }
    programs_world_freeze();
    uint32_t written = 0;
    while (programs_world_touch(HIGH + written * ABI_PAGE_BYTES, ACCESS_WRITE) != NULL &&
           written + 1 < WORLD_DIRTY_MAX) {
        written++;
    }
    programs_world_page(WORLD_HEAP + 90); /* one more than an epoch takes */
    programs_world_freeze();
    assert_non_null(programs_world_touch(HIGH + written * ABI_PAGE_BYTES, ACCESS_WRITE));
    assert_string_equal(world_stopped, "");
}

/* The receive ring, the page of facts, the own code: none of them can stand in a space. */
TEST(test_programs_are_shown_pages_of_the_heap_alone, set_up, tear_down)
{
    static const uint32_t pages[] = {0, 256, WORLD_OWN_FIRST, WORLD_HEAP - 1, WORLD_PAGES};
    for (unsigned i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        programs_world_map(ROOT, HIGH, pages[i], ABI_ENTRY_WRITABLE, &tables);
        assert_refused(HIGH, ACCESS_READ);
    }
}

TEST(test_programs_entry_with_an_unknown_bit_shows_nothing, set_up, tear_down)
{
    static const unsigned bits[] = {2, 3, 4, 5, 6, 7, 8, 52, 62};
    for (unsigned i = 0; i < sizeof bits / sizeof bits[0]; i++) {
        programs_world_map(ROOT, HIGH, DATA, 1ull << bits[i], &tables);
        assert_refused(HIGH, ACCESS_READ);
    }
    programs_world_map(ROOT, HIGH, DATA, ABI_ENTRY_OWN, &tables);
    assert_non_null(programs_world_touch(HIGH, ACCESS_READ));
}

static void map_overlapping(uint64_t mark)
{
    programs_world_map(ROOT, ABI_IMAGE_BASE, DATA, ABI_ENTRY_WRITABLE, &tables);
    programs_world_map(ROOT, 0x400000, DATA + 1, 0, &tables);
    *(uint64_t *)programs_world_page(ROOT) |= mark;
}

static void assert_refused_to_program(uint64_t address, enum programs_access access)
{
    world_registers.keys = USER_KEYS_CLOSED;
    assert_refused(address, access);
}

TEST(test_programs_overlap_with_data_that_the_world_sees_in_the_window, set_up, tear_down)
{
    const uint64_t window = ABI_OVERLAP_WINDOW + ABI_IMAGE_BASE;
    world_registers.isolated = 1;
    assert_int_equal(call(ABI_CALL_OVERLAP, 0, 0, 0), 1);
    map_overlapping(ABI_ENTRY_OVERLAPS);
    assert_ptr_equal(programs_world_touch(window, ACCESS_WRITE), programs_world_page(DATA));
    assert_null(programs_world_touch(ABI_IMAGE_BASE, ACCESS_READ));
    programs_world_freeze();
    world_registers.keys = USER_KEYS_CLOSED;
    assert_ptr_equal(programs_world_touch(ABI_IMAGE_BASE, ACCESS_WRITE), programs_world_page(DATA));
    assert_refused_to_program(ABI_IMAGE_BASE, ACCESS_EXECUTE);
    assert_refused_to_program(window, ACCESS_READ);
    programs_world_map(ROOT, ABI_IMAGE_BASE, DATA + 2, 0, &tables);
    assert_int_equal(call(ABI_CALL_FORGET, ABI_IMAGE_BASE, ABI_PAGE_BYTES, 0), 0);
    assert_ptr_equal(programs_world_touch(window, ACCESS_READ), programs_world_page(DATA + 2));
}

TEST(test_programs_do_not_overlap_without_the_mark, set_up, tear_down)
{
    world_registers.isolated = 1;
    map_overlapping(0);
    assert_refused_to_program(ABI_IMAGE_BASE, ACCESS_READ);
    assert_refused(ABI_OVERLAP_WINDOW + 0x400000, ACCESS_READ);
}

TEST(test_programs_that_overlap_do_not_run_without_isolation, set_up, tear_down)
{
    assert_int_equal(call(ABI_CALL_OVERLAP, 0, 0, 0), 0);
    map_overlapping(ABI_ENTRY_OVERLAPS);
    assert_refused(0x400000, ACCESS_EXECUTE);
}

TEST(test_programs_stand_neither_in_the_world_nor_at_the_end_of_addresses, set_up, tear_down)
{
    programs_world_map(ROOT, ABI_OWN_END - ABI_PAGE_BYTES, DATA, 0, &tables);
    programs_world_map(ROOT, ABI_PROGRAMS_END, DATA, 0, &tables);
    programs_world_map(ROOT, ABI_OWN_END, DATA, 0, &tables);
    assert_refused(ABI_OWN_END - ABI_PAGE_BYTES, ACCESS_READ);
    assert_refused(ABI_PROGRAMS_END, ACCESS_EXECUTE);
    assert_non_null(programs_world_touch(ABI_OWN_END, ACCESS_READ));
}

TEST(test_programs_see_a_changed_entry_once_it_is_forgotten, set_up, tear_down)
{
    programs_world_map(ROOT, HIGH, DATA, 0, &tables);
    assert_non_null(programs_world_touch(HIGH, ACCESS_READ));
    programs_world_map(ROOT, HIGH, DATA + 1, 0, &tables);
    assert_true(call(ABI_CALL_FORGET, HIGH, ABI_PAGE_BYTES, 0) == 0);
    assert_ptr_equal(programs_world_touch(HIGH, ACCESS_READ), programs_world_page(DATA + 1));
}

TEST(test_programs_tables_of_a_takeover_count_at_once, set_up, tear_down)
{
    programs_world_map(ROOT, HIGH, DATA, 0, &tables);
    assert_non_null(programs_world_touch(HIGH, ACCESS_READ));
    programs_world_map(ROOT, HIGH, DATA + 1, 0, &tables); /* by another node */
    programs_world_replaced();
    assert_ptr_equal(programs_world_touch(HIGH, ACCESS_READ), programs_world_page(DATA + 1));
}

/* --- Faults --- */

/* A program hands over 2^63, and the world's own code touches it. */
TEST(test_programs_address_that_is_none_leads_own_code_to_its_handler, set_up, tear_down)
{
    static const uint64_t vectors[] = {TRAP_VECTOR_STACK, TRAP_VECTOR_PROTECTION};
    for (unsigned i = 0; i < 2; i++) {
        const struct user_exit exit = {.vector = vectors[i]};
        world_registers.rip = OWN_ADDRESS;
        world_registers.rcx = 11 + i;
        ((struct abi_fault *)programs_world_page(WORLD_HEAP))->open = 0;
        assert_true(programs_handle(NULL, &world_registers, &exit));
        assert_true(world_registers.rip == world_registers.fault_handler);
        assert_true(world_registers.rcx == OWN_ADDRESS);
        assert_true(told()->rcx == 11 + i && told()->vector == vectors[i] && told()->open == 1);
    }
}

TEST(test_programs_fault_before_the_last_was_taken_stops_the_world, set_up, tear_down)
{
    const struct user_exit exit = {.vector = 6};
    assert_true(programs_handle(NULL, &world_registers, &exit));
    world_registers.rip = 0x500000; /* its handler is not there */
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_non_null(strstr(world_stopped, "its handler of faults"));
    assert_non_null(strstr(world_stopped, "0x500000"));
}

TEST(test_programs_trap_comes_again_when_the_epoch_is_full, set_up, tear_down)
{
    static const struct {
        uint8_t code[2];
        uint64_t vector, rip, repeated_at;
    } traps[] = {
        {{0x90, 0xcc}, TRAP_VECTOR_BREAKPOINT, 2, 1}, {{0xcd, 3}, TRAP_VECTOR_BREAKPOINT, 2, 0},
        {{0xcd, 4}, TRAP_VECTOR_OVERFLOW, 2, 0},      {{0x90, 0xf1}, TRAP_VECTOR_DEBUG, 2, 1},
        {{0x90, 0xf1}, TRAP_VECTOR_INVALID, 1, 1},    {{0xcc, 0xce}, TRAP_VECTOR_INVALID, 1, 1}};
    programs_world_map(ROOT, 0x400000, DATA, 0, &tables);
    programs_world_freeze();
    for (uint32_t i = 0; i < WORLD_DIRTY_MAX; i++) {
        programs_world_page(DATA + i);
    }
    for (size_t i = 0; i < sizeof traps / sizeof traps[0]; i++) {
        memcpy(programs_world_page(DATA), traps[i].code, sizeof traps[i].code);
        world_registers.rip = 0x400000 + traps[i].rip;
        assert_true(programs_handle(NULL, &world_registers,
                                    &(struct user_exit){.vector = traps[i].vector}));
        assert_int_equal(world_registers.rip, 0x400000 + traps[i].repeated_at);
    }
}

TEST(test_programs_defect_of_own_code_is_nobody_elses, set_up, tear_down)
{
    world_registers.rip = OWN_ADDRESS;
    const struct user_exit division = {.vector = 0};
    assert_false(programs_handle(NULL, &world_registers, &division));
    const struct user_exit own_page = {.vector = TRAP_VECTOR_PAGE_FAULT,
                                       .error = FAULT_USER,
                                       .address = ABI_WORLD_BASE + DATA * ABI_PAGE_BYTES};
    assert_false(programs_handle(NULL, &world_registers, &own_page));
}

/* --- Keys --- */

static struct abi_program *program_at(uint32_t page)
{
    struct abi_program *program = programs_world_page(page);
    for (unsigned i = 0; i < sizeof *program / sizeof(uint64_t); i++) {
        ((uint64_t *)program)[i] = 100 + i;
    }
    program->rip = 0x400000;
    return program;
}

static uint64_t leave(void)
{
    (void)program_at(DATA);
    return call(ABI_CALL_LEAVE, ABI_WORLD_BASE + DATA * ABI_PAGE_BYTES, 0, 0);
}

TEST(test_programs_go_on_with_all_registers_and_closed_keys, set_up, tear_down)
{
    const struct user_registers before = world_registers;
    const struct abi_program *program = program_at(DATA);
    assert_true(leave() == program->rax);
    const struct user_registers *now = &world_registers;
    const uint64_t got[] = {now->r15,     now->r14, now->r13,    now->r12, now->rbp,
                            now->rbx,     now->r11, now->r10,    now->r9,  now->r8,
                            program->rax, now->rcx, now->rdx,    now->rsi, now->rdi,
                            program->own, now->rip, now->rflags, now->rsp};
    assert_memory_equal(got, program, sizeof *program);
    assert_true(now->keys == USER_KEYS_CLOSED && now->space == before.space);
}

TEST(test_programs_leave_fails_without_registers, set_up, tear_down)
{
    const uint64_t none = ABI_WORLD_BASE + (uint64_t)WORLD_PAGES * ABI_PAGE_BYTES;
    assert_true(call(ABI_CALL_LEAVE, none - 8, 0, 0) == (uint64_t)-ABI_EFAULT);
    assert_true(call(ABI_CALL_LEAVE, UINT64_MAX - 7, 0, 0) == (uint64_t)-ABI_EFAULT);
    assert_true(world_registers.rip == 0x400000 && world_registers.keys == 0);
}

TEST(test_programs_isolate_tells_the_method_and_refuses_other_values, set_up, tear_down)
{
    assert_true(call(ABI_CALL_ISOLATE, 2, 0, 0) == (uint64_t)-ABI_EINVAL);
    assert_true(world_registers.isolated == 0);
    assert_true(call(ABI_CALL_ISOLATE, 1, 0, 0) == ABI_ISOLATION_ROOTS);
    assert_true(world_registers.isolated == 1);
}

TEST(test_programs_read_the_clock_and_stay_programs, set_up, tear_down)
{
    (void)leave();
    assert_true(call(ABI_PROGRAM_CLOCK, 0, 0, 0) == 0x1234567890ull);
    assert_true(world_registers.rip == 0x400000 && world_registers.keys == USER_KEYS_CLOSED);
}

/* The kernel emulates iretq, and would load registers from wherever the stack pointer leads. */
TEST(test_programs_get_no_own_memory_from_the_kernel, set_up, tear_down)
{
    const struct user_exit exit = {.vector = TRAP_VECTOR_PAGE_FAULT,
                                   .error = FAULT_PRESENT,
                                   .address = ABI_WORLD_BASE + DATA * ABI_PAGE_BYTES};
    programs_world_map(ROOT, 0x400000, DATA + 1, 0, &tables);
    memcpy(programs_world_page(DATA + 1), "\x48\xcf", 2);
    (void)leave();
    world_registers.rsp = exit.address;
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == world_registers.fault_handler);
    assert_true(world_registers.rsp == exit.address);
}

TEST(test_programs_watchdog_counts_only_while_there_is_no_progress, set_up, tear_down)
{
    const unsigned turns = ABI_WATCH_NS_MIN / WATCH_TURN_NS_MAX;
    uint64_t *progress = programs_world_page(DATA);
    assert_true(call(ABI_CALL_WATCH, ABI_WORLD_BASE + DATA * ABI_PAGE_BYTES, ABI_WATCH_NS_MIN, 0) ==
                0);
    world_registers.rip = OWN_ADDRESS;
    for (unsigned turn = 0; turn < 3 * turns; turn++) {
        *progress += turn % turns == 0;
        programs_count_time(NULL, &world_registers, ABI_WATCH_NS_MIN); /* the host was away */
        assert_true(world_registers.rip == OWN_ADDRESS);
    }
    programs_count_time(NULL, &world_registers, WATCH_TURN_NS_MAX);
    assert_true(world_stalled_ns == ABI_WATCH_NS_MIN);
    assert_true(world_registers.rip == world_registers.fault_handler);
    assert_true(told()->vector == ABI_FAULT_WATCHDOG && told()->error == ABI_FAULT_OWN);
}

static struct abi_watch *watch_and_tick(void)
{
    const uint64_t at = ABI_WORLD_BASE + (DATA + 1) * ABI_PAGE_BYTES;
    struct abi_watch *watch = programs_world_page(DATA + 1);
    assert_true(call(ABI_CALL_WATCH, at, ABI_WATCH_NS_MIN, 0) == 0);
    assert_true(call(ABI_CALL_TICK, OWN_ADDRESS + 64, ABI_TICK_NS_MIN, at + sizeof *watch) == 0);
    return watch;
}

TEST(test_programs_own_code_learns_that_a_tick_waits_for_it, set_up, tear_down)
{
    const struct abi_watch *watch = watch_and_tick();
    world_registers.rip = OWN_ADDRESS;
    programs_count_time(NULL, &world_registers, ABI_TICK_NS_MIN - 1);
    assert_int_equal(watch->tick_is_due, 0);
    programs_count_time(NULL, &world_registers, 1);
    assert_int_equal(watch->tick_is_due, 1);
    assert_true(world_registers.rip == OWN_ADDRESS);
    assert_true(programs_tick_due_ns(&world_registers, 0) == TICK_RETRY_NS);
    world_registers.tick_ns = world_registers.tick_used_ns = 10000000;
    assert_true(programs_tick_due_ns(&world_registers, 0) == 1000000);
}

static bool ticks(void)
{
    world_registers.keys = 0; /* as in a handler */
    (void)leave();
    programs_count_time(NULL, &world_registers, ABI_TICK_NS_MIN);
    return world_registers.rip == world_registers.tick_handler;
}

TEST(test_programs_are_not_ticked_before_a_deadline_or_a_frame, set_up, tear_down)
{
    struct abi_watch *watch = watch_and_tick();
    struct abi_receive_info *receive =
        programs_world_page((ABI_RECEIVE_INFO_ADDRESS - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
    watch->quiet_until_ns = call(ABI_PROGRAM_CLOCK, 0, 0, 0);
    assert_true(ticks());
    watch->quiet_until_ns++;
    assert_false(ticks());
    receive->produced++;
    assert_true(ticks());
}

TEST(test_programs_frame_brings_the_tick_forward, set_up, tear_down)
{
    (void)watch_and_tick();
    (void)leave();
    programs_heed_frames(NULL, &world_registers);
    assert_true(world_registers.rip != world_registers.tick_handler);
    world_has_overdue_frame = true;
    programs_heed_frames(NULL, &world_registers);
    world_has_overdue_frame = false;
    assert_true(world_registers.rip == world_registers.tick_handler);
    assert_int_equal(world_registers.tick_used_ns, 0);
}

TEST(test_programs_new_history_begins_with_one_tick, set_up, tear_down)
{
    struct abi_watch *watch = watch_and_tick();
    struct abi_info *info =
        programs_world_page((ABI_INFO_ADDRESS - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
    watch->quiet_until_ns = UINT64_MAX;
    (void)leave();
    programs_heed_history(NULL, &world_registers);
    assert_true(world_registers.rip != world_registers.tick_handler);
    info->history++;
    programs_heed_history(NULL, &world_registers);
    assert_true(world_registers.rip == world_registers.tick_handler);
    world_registers.rip = 0x400000;
    (void)leave();
    programs_heed_history(NULL, &world_registers);
    assert_true(world_registers.rip != world_registers.tick_handler);
}

/* Whether that page is there, and has been written to, is nothing that a program may find out. */
TEST(test_programs_touching_the_worlds_memory_are_told_of_with_closed_keys, set_up, tear_down)
{
    const uint64_t address = ABI_WORLD_BASE + (DATA + 1) * ABI_PAGE_BYTES;
    const struct user_exit exit = {
        .vector = TRAP_VECTOR_PAGE_FAULT, .error = FAULT_USER | FAULT_WRITE, .address = address};
    assert_false(programs_handle(NULL, &world_registers, &exit)); /* as in any world */
    (void)leave();
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == world_registers.fault_handler);
    assert_true(world_registers.keys == 0 && told()->address == address);
}

TEST(test_programs_that_stray_into_own_code_are_still_programs, set_up, tear_down)
{
    const struct user_exit exit = {.vector = 6};
    (void)leave();
    world_registers.rip = OWN_ADDRESS;
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == world_registers.fault_handler && world_registers.rcx == 0);
    (void)leave();
    world_registers.rip = OWN_ADDRESS;
    assert_true(call(ABI_CALL_SPACE, 0, 0, 0) == world_registers.rax);
    assert_true(world_registers.rip == world_registers.foreign_handler);
    assert_true(world_registers.rcx == 0 && world_registers.space != 0);
}

/* --- Instructions --- */

TEST(test_programs_counter_is_the_worlds_clock, set_up, tear_down)
{
    static const uint8_t rdtsc[] = {0x0f, 0x31}, rdtscp[] = {0x0f, 0x01, 0xf9};
    const struct user_exit exit = {.vector = TRAP_VECTOR_PROTECTION};
    programs_world_map(ROOT, 0x400000, DATA, 0, &tables);
    programs_world_map(ROOT, 0x401000, DATA + 1, 0, &tables);
    memcpy(programs_world_page(DATA), rdtsc, sizeof rdtsc);
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == 0x400002);
    assert_true(world_registers.rax == 0x34567890 && world_registers.rdx == 0x12);
    /* The other one lies across two pages. */
    ((uint8_t *)programs_world_page(DATA))[4095] = rdtscp[0];
    memcpy(programs_world_page(DATA + 1), rdtscp + 1, 2);
    world_registers.rip = 0x400fff;
    world_registers.rcx = 5;
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == 0x401002 && world_registers.rcx == 0);
}

/* QEMU 7.2 reads the stack with the kernel's rights there, also one that is well mapped. */
TEST(test_programs_return_within_ring_3_comes_to_its_end, set_up, tear_down)
{
    static const uint8_t iretq[] = {0x48, 0xcf};
    const uint64_t frame[5] = {0x401234, 0x23, 0x246, 0x7000, 0x1b};
    const struct user_exit exit = {
        .vector = TRAP_VECTOR_PAGE_FAULT, .error = FAULT_PRESENT, .address = HIGH + 64};
    programs_world_map(ROOT, 0x400000, DATA, 0, &tables);
    programs_world_map(ROOT, HIGH, DATA + 1, ABI_ENTRY_WRITABLE, &tables);
    memcpy(programs_world_page(DATA), iretq, sizeof iretq);
    memcpy((uint8_t *)programs_world_page(DATA + 1) + 64, frame, sizeof frame);
    assert_non_null(programs_world_touch(HIGH, ACCESS_WRITE));
    world_registers.rsp = HIGH + 64;
    assert_true(programs_handle(NULL, &world_registers, &exit));
    assert_true(world_registers.rip == frame[0] && world_registers.rflags == frame[2]);
    assert_true(world_registers.rsp == frame[3]);
}

/* --- Calls and time --- */

TEST(test_programs_calls_refuse_what_is_no_address_or_time, set_up, tear_down)
{
    const uint64_t invalid = (uint64_t)-ABI_EINVAL;
    assert_true(call(ABI_CALL_FOREIGN, 1ull << 47, 0, 0) == invalid);
    assert_true(call(ABI_CALL_FOREIGN, OWN_ADDRESS, 2, 1) == invalid);
    assert_true(call(ABI_CALL_TICK, OWN_ADDRESS, ABI_TICK_NS_MIN - 1, 0) == invalid);
    assert_true(call(ABI_CALL_TICK, OWN_ADDRESS, UINT64_MAX, 0) == invalid);
    assert_true(call(ABI_CALL_TICK, OWN_ADDRESS, ABI_TICK_NS_MIN, 4) == invalid);
    assert_true(call(ABI_CALL_FAULT, OWN_ADDRESS, 1, 0) == invalid);
    assert_true(call(ABI_CALL_SPACE, ABI_WORLD_BASE, 0, 0) == invalid);
    assert_true(call(ABI_CALL_SPACE, ABI_WORLD_BASE + DATA * ABI_PAGE_BYTES + 8, 0, 0) == invalid);
    assert_true(call(ABI_CALL_FORGET, HIGH, UINT64_MAX - 4095, 0) == invalid);
    assert_true(call(ABI_CALL_FORGET, HIGH + 1, ABI_PAGE_BYTES, 0) == invalid);
    assert_true(call(ABI_CALL_SPACE, 0, 0, 0) == 0);
    assert_true(call(ABI_CALL_FORGET, HIGH, ABI_PAGE_BYTES, 0) == invalid);
}

TEST(test_programs_tick_comes_outside_of_own_code_once_it_is_due, set_up, tear_down)
{
    assert_true(programs_tick_due_ns(&world_registers, 5) == UINT64_MAX);
    assert_true(call(ABI_CALL_TICK, OWN_ADDRESS, 1000000, world_registers.tick_at) == 0);
    assert_true(programs_tick_due_ns(&world_registers, 5) == 1000005);
    programs_count_time(NULL, &world_registers, 999999);
    assert_true(world_registers.rip == 0x400000);
    world_registers.rip = OWN_ADDRESS + 8;
    programs_count_time(NULL, &world_registers, 5);
    assert_true(world_registers.rip == OWN_ADDRESS + 8);
    assert_true(programs_tick_due_ns(&world_registers, 5) == 5 + TICK_RETRY_NS);
    world_registers.rip = 0x400000;
    programs_count_time(NULL, &world_registers, 0);
    assert_true(world_registers.rip == OWN_ADDRESS && world_registers.rcx == 0x400000);
    assert_true(world_registers.tick_used_ns == 0);
}

/* As a record from a disk or a peer may have it. */
TEST(test_programs_tick_of_any_number_ends_the_turn_in_time, set_up, tear_down)
{
    world_registers.tick_handler = OWN_ADDRESS;
    world_registers.tick_ns = UINT64_MAX;
    assert_true(programs_tick_due_ns(&world_registers, 1000) == 1000 + ABI_TICK_NS_MAX);
    world_registers.tick_used_ns = UINT64_MAX;
    assert_true(programs_tick_due_ns(&world_registers, 1000) == 1000 + TICK_RETRY_NS);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
