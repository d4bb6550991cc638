/* RING: whatever stands in a register block, ring 3 is entered with nothing that the processor refuses or that gives it a right. The entry
 * itself (kernel/user/user.S) is played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "kernel/user/user.c" /* metal code is in no host library */
#include "kernel/user/user_state.c"

/* What the entry was given, and what the trap that ends the stay leaves behind. */
static struct user_registers entered;
static uint64_t trap_vector;
static unsigned interrupts_handled;

static unsigned settled, entered_unsettled;
static uint64_t space_settled;
static uint32_t abi = ABI_VERSION_OLDEST;

void isolation_enter(const struct user_registers *registers, bool has_programs)
{
    space_settled = has_programs ? registers->space : 0;
    settled++;
}

bool isolation_leave(void)
{
    return entered.keys != 0;
}

static bool bases_allowed;

void trap_allow_bases(bool allowed)
{
    bases_allowed = allowed;
}

void trap_allow_avx(bool allowed)
{
    assert_int_equal(allowed, abi == ABI_VERSION_AVX);
}

void user_enter(struct user_registers *registers)
{
    entered_unsettled += settled == 0;
    settled = 0;
    entered = *registers;
    last_exit = (struct user_exit){.vector = trap_vector};
}

void trap_interrupt(unsigned vector)
{
    assert_int_equal(vector, trap_vector);
    interrupts_handled++;
}

static struct user_registers block __attribute__((aligned(64)));

static uint32_t mxcsr_of(const struct user_registers *registers)
{
    uint32_t mxcsr;
    memcpy(&mxcsr, registers->fpu + FPU_MXCSR, sizeof mxcsr);
    return mxcsr;
}

static void assert_harmless(const struct user_registers *registers)
{
    const uint64_t of_linux = RFLAGS_ALIGNMENT_CHECK | RFLAGS_IDENTIFICATION;
    const uint64_t trap = abi >= ABI_VERSION_PROGRAMS && user_is_foreign(registers) ? 0 : RFLAGS_TRAP;
    const uint64_t privileged = (trap | RFLAGS_NESTED_TASK | 3ull << 12 | ~0ull << 16) & ~of_linux;
    assert_true((registers->rflags & privileged) == 0);
    assert_true((registers->rflags & RFLAGS_INTERRUPT) != 0);
    assert_true(registers->rip < 1ull << 47);
    if (abi >= ABI_VERSION_PROGRAMS) {
        assert_true(bases_allowed);
        assert_true(user_is_canonical(registers->fs_base) && user_is_canonical(registers->gs_base));
        assert_true(user_is_canonical(user_foreign_handler));
        assert_int_equal(mxcsr_of(registers) & ~0xffffu, 0);
        assert_true(registers->keys == 0 || registers->keys == USER_KEYS_CLOSED);
    } else {
        assert_false(bases_allowed);
        assert_true((registers->rflags & of_linux) == 0);
        assert_true(registers->rsp < 1ull << 47);
        assert_true(user_own_first == 0 && user_own_end == UINT64_MAX); /* each syscall is a call */
        assert_true(space_settled == 0);
        assert_int_equal(mxcsr_of(registers) & ~0xffbfu, 0);
    }
}

static void test_user_registers_random_block_is_made_harmless(void **state)
{
    (void)state;
    const char *given = getenv("EIDOLON_SEED");
    unsigned seed = given != NULL ? (unsigned)strtoul(given, NULL, 0) : 1;
    print_message("seed %u\n", seed);
    srand(seed);
    trap_vector = TRAP_VECTOR_SYSCALL;
    for (unsigned round = 0; round < 10000; round++) {
        abi = round % 2 == 0 ? ABI_VERSION_OLDEST : ABI_VERSION_PROGRAMS;
        uint8_t *bytes = (uint8_t *)&block;
        for (size_t i = 0; i < sizeof block; i++) {
            bytes[i] = (uint8_t)rand();
        }
        user_run(&block, abi);
        assert_harmless(&entered);
    }
    abi = ABI_VERSION_OLDEST;
}

static void test_user_registers_all_ones_are_made_harmless(void **state)
{
    (void)state;
    memset(&block, 0xff, sizeof block);
    user_run(&block, abi);
    assert_harmless(&entered);
}

static void test_user_registers_of_a_program_are_kept(void **state)
{
    (void)state;
    machine_registers_init((uint8_t *)&block, 0x10200000, 0x10300000);
    block.rax = 1;
    block.r15 = 2;
    block.rflags = RFLAGS_CARRY | RFLAGS_DIRECTION;
    block.fpu[200] = 3;
    user_run(&block, abi);
    assert_true(entered.rip == 0x10200000 && entered.rax == 1 && entered.r15 == 2 && entered.fpu[200] == 3);
    assert_true((entered.rflags & (RFLAGS_CARRY | RFLAGS_DIRECTION)) == (RFLAGS_CARRY | RFLAGS_DIRECTION));
}

/* What a Linux program has set is there behind each interrupt, and on the next node. */
static void test_user_registers_of_a_linux_program_are_kept(void **state)
{
    (void)state;
    const uint32_t daz = 1 << 6;
    memset(&block, 0, sizeof block);
    abi = ABI_VERSION_PROGRAMS;
    block.rsp = 0xdeadbeefdeadbee0;
    block.fs_base = 0x7fffdeadb000;
    block.gs_base = 0xffff800000000000;
    block.rflags = RFLAGS_ALIGNMENT_CHECK | RFLAGS_IDENTIFICATION;
    block.space = ABI_IMAGE_BASE;
    memcpy(block.fpu + FPU_MXCSR, &daz, sizeof daz);
    user_run(&block, abi);
    abi = ABI_VERSION_OLDEST;
    assert_true(entered.rsp == block.rsp && entered.fs_base == block.fs_base && entered.gs_base == block.gs_base);
    assert_true((entered.rflags & (RFLAGS_ALIGNMENT_CHECK | RFLAGS_IDENTIFICATION)) == (RFLAGS_ALIGNMENT_CHECK | RFLAGS_IDENTIFICATION));
    assert_int_equal(mxcsr_of(&entered), daz);
    assert_true(space_settled == ABI_IMAGE_BASE);
}

static uint64_t keys_entered(uint64_t rip, uint64_t rsp)
{
    block.rip = rip;
    block.rsp = rsp;
    block.keys = USER_KEYS_CLOSED;
    user_run(&block, ABI_VERSION_PROGRAMS);
    return entered.keys;
}

static void begin_world(bool isolated)
{
    block = (struct user_registers){.foreign_handler = ABI_IMAGE_BASE,
                                    .own_first = ABI_IMAGE_BASE,
                                    .own_end = ABI_IMAGE_BASE + ABI_CODE_BYTES,
                                    .isolated = isolated};
}

/* A world of release 0.3 with protection keys also returns to its own code by ABI_CALL_LEAVE. */
static void test_user_registers_keys_are_closed_to_programs_alone(void **state)
{
    (void)state;
    begin_world(false);
    assert_int_equal(keys_entered(0x400000, 0x7fff00000000), USER_KEYS_CLOSED);
    /* It has strayed into the world's code. */
    assert_int_equal(keys_entered(ABI_IMAGE_BASE, 0x7fff00000000), USER_KEYS_CLOSED);
    assert_int_equal(keys_entered(ABI_IMAGE_BASE, ABI_IMAGE_BASE + ABI_CODE_BYTES), 0);
}

static void test_user_registers_of_an_isolating_world_never_open_for_a_program(void **state)
{
    (void)state;
    begin_world(true);
    assert_int_equal(keys_entered(ABI_IMAGE_BASE, ABI_IMAGE_BASE + ABI_CODE_BYTES),
                     USER_KEYS_CLOSED);
    block.keys = 0; /* as an older kernel leaves a program */
    block.rip = 0x400000;
    user_run(&block, ABI_VERSION_PROGRAMS);
    assert_int_equal(entered.keys, USER_KEYS_CLOSED);
}

static void test_user_registers_of_a_birth_have_the_stack_of_a_called_function(void **state)
{
    (void)state;
    machine_registers_init((uint8_t *)&block, 0x10200000, 0x10300000);
    user_run(&block, abi);
    assert_int_equal(entered.rsp % 16, 8);
    assert_int_equal(mxcsr_of(&entered), MXCSR_DEFAULT);
}

/* Rights that were taken away are gone from the TLB before the world runs again. */
static void test_user_run_rights_are_settled_before_each_entry(void **state)
{
    (void)state;
    entered_unsettled = 0;
    user_run(&block, abi);
    user_run(&block, abi);
    assert_int_equal(entered_unsettled, 0);
}

static void test_user_run_interrupt_is_handled_before_return(void **state)
{
    (void)state;
    trap_vector = TRAP_VECTOR_FIRST;
    interrupts_handled = 0;
    struct user_exit exit = user_run(&block, abi);
    assert_int_equal(exit.vector, TRAP_VECTOR_FIRST);
    assert_int_equal(interrupts_handled, 1);
}

static void test_user_run_call_and_fault_are_the_callers(void **state)
{
    (void)state;
    interrupts_handled = 0;
    trap_vector = TRAP_VECTOR_SYSCALL;
    user_run(&block, abi);
    trap_vector = TRAP_VECTOR_PAGE_FAULT;
    user_run(&block, abi);
    assert_int_equal(interrupts_handled, 0);
}

static void test_user_describe_fault_names_every_exception(void **state)
{
    (void)state;
    for (uint64_t vector = 0; vector < TRAP_VECTOR_FIRST; vector++) {
        char reason[FAULT_REASON_BYTES_MAX];
        struct user_exit exit = {.vector = vector, .error = ~0ull, .address = ~0ull};
        memset(&block, 0xff, sizeof block);
        user_describe_fault(&block, &exit, reason);
        assert_true(strlen(reason) > 20);
        assert_true(strlen(reason) < sizeof reason - 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_user_registers_random_block_is_made_harmless),
        cmocka_unit_test(test_user_registers_all_ones_are_made_harmless),
        cmocka_unit_test(test_user_registers_of_a_program_are_kept),
        cmocka_unit_test(test_user_registers_of_a_linux_program_are_kept),
        cmocka_unit_test(test_user_registers_keys_are_closed_to_programs_alone),
        cmocka_unit_test(test_user_registers_of_an_isolating_world_never_open_for_a_program),
        cmocka_unit_test(test_user_registers_of_a_birth_have_the_stack_of_a_called_function),
        cmocka_unit_test(test_user_run_rights_are_settled_before_each_entry),
        cmocka_unit_test(test_user_run_interrupt_is_handled_before_return),
        cmocka_unit_test(test_user_run_call_and_fault_are_the_callers),
        cmocka_unit_test(test_user_describe_fault_names_every_exception),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
