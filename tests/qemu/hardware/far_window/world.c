/* A world of more than 512 GiB that uses pages all over both windows, and checks that its program
 * reaches none of them. It stops itself with "all is right by method N", or with what is wrong. */
#include "include/abi/paging.h"
#include "objects/core/abi_calls.h"

#define PAGE ABI_PAGE_BYTES
#define PROGRAM 0x400000ull

enum { SAMPLES = 600, PAGE_FAULT = 14 }; /* they need more tables than the kernel caches */

/* mov (%rdi), %rax; syscall */
#define PROGRAM_CODE 0x050f078b48ull

_Noreturn void world_start(void);
extern const char own_code[], own_code_end[], handler[];

/* Runs a program until its system call or fault, and returns its rax. */
uint64_t run(const volatile struct abi_program *program, uint64_t flush_page_or_other);
__asm__(".pushsection .text\n"
        "run: push %rbx; push %rbp; push %r12; push %r13; push %r14; push %r15\n"
        "    mov %rsp, saved_stack; mov $18, %eax; mov (%rsi), %cl; syscall; ud2\n"
        "handler: mov saved_stack, %rsp\n"
        "    pop %r15; pop %r14; pop %r13; pop %r12; pop %rbp; pop %rbx; ret\n"
        ".lcomm saved_stack, 8\n"
        ".popsection");
_Static_assert(ABI_CALL_LEAVE == 18, "in `run`");

static volatile struct abi_fault fault;

static _Noreturn void stop(const char *reason)
{
    uint64_t bytes = 0;
    while (((const volatile char *)reason)[bytes] != 0) {
        bytes++;
    }
    while (abi_call(ABI_CALL_EXIT, 0, (uint64_t)reason, bytes) != 0) {
    }
    __builtin_trap();
}

static void expect(bool is_right, const char *reason)
{
    if (!is_right) {
        stop(reason);
    }
}

static volatile uint64_t *sample(uint64_t number)
{
    const uint64_t stride = abi_info()->memory_bytes / PAGE / (SAMPLES + 1) * PAGE;
    return (volatile uint64_t *)abi_address_of((number + 1) * stride);
}

/* Takes three tables and the page from `next` on. Returns the page. */
static volatile uint64_t *map(uint64_t table, uint64_t address, uint64_t next)
{
    for (unsigned shift = 39; shift >= 12; shift -= 9, table = next, next += PAGE) {
        ((uint64_t *)table)[address >> shift & 511] = abi_place_of(next) | ABI_ENTRY_PRESENT;
    }
    return (volatile uint64_t *)table;
}

/* Both ways into the program and both ways back, with the page in the TLB. */
static void check_hidden(uint64_t number, volatile struct abi_program *program, uint64_t way)
{
    expect(*sample(number) == ~number, "a page has changed");
    program->rip = PROGRAM;
    program->rdi = PROGRAM;
    expect(run(program, way) == PROGRAM_CODE && fault.open == 0, "the program does not run");
    expect(*sample(number) == ~number, "a page has changed after a call");
    program->rdi = (uint64_t)sample(number);
    (void)run(program, way);
    expect(fault.open != 0 && fault.vector == PAGE_FAULT && fault.address == program->rdi,
           "the program has read the world's memory");
    fault.open = 0;
}

__attribute__((force_align_arg_pointer)) _Noreturn void world_start(void)
{
    static char right[] = "all is right by method N";
    const uint64_t root = abi_address_of(ABI_NEAR_BYTES), near = abi_address_of(5ull << 30);
    for (uint64_t number = 0; number < SAMPLES; number++) {
        *sample(number) = ~number;
    }
    *map(root, PROGRAM, root + PAGE) = PROGRAM_CODE;
    (void)map(root, (uint64_t)sample(SAMPLES - 1), root + 5 * PAGE); /* must have no effect */
    expect(abi_call(ABI_CALL_SPACE, root, 0, 0) == 0 &&
               abi_call(ABI_CALL_FAULT, (uint64_t)handler, (uint64_t)&fault, 0) == 0 &&
               abi_call(ABI_CALL_FOREIGN, (uint64_t)handler, (uint64_t)own_code,
                        (uint64_t)own_code_end) == 0,
           "a call was refused");
    right[sizeof right - 2] = (char)('0' + abi_call((enum abi_call)ABI_CALL_ISOLATE, 1, 0, 0));
    for (uint64_t number = 0; number < SAMPLES; number++) {
        check_hidden(number, (void *)near, ABI_FLUSH_PAGE);
        check_hidden(number, (void *)near, ABI_INFO_ADDRESS);
        check_hidden(number, (void *)(near - 64), ABI_FLUSH_PAGE); /* registers in two frames */
    }
    stop(right);
}
