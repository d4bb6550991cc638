/* A world that runs two programs beside its own code, each in an address space of its own, and says ten
 * times a second how far they are. Compiled without SSE: those registers are the programs'. */
#include "objects/core/abi_calls.h"

enum { PROGRAMS = 2, PAGE = 4096, DATA_PAGES = 65, LINE_BYTES = 120, GETPID = 39 };

#define TICK_NS 2000000ull
#define LINE_NS 100000000ull
#define PROGRAM_ADDRESS 0x400000ull
#define DATA_ADDRESS 0x7f0000000000ull

/* In the order of entry.S. */
struct registers {
    uint64_t r15, r14, r13, r12, r11, r10, r9, r8, rdi, rsi, rbp, rbx, rdx, rcx, rax;
    uint64_t rip, cs, flags, rsp, ss;
};

struct program {
    _Alignas(16) uint8_t fpu[512];
    struct registers registers;
    uint64_t fs, space;
    const volatile uint64_t *count;
};

void world_main(void);
void on_call(struct registers *registers);
void on_tick(struct registers *registers);
void on_fault(struct registers *registers);
extern const char enter_call[], enter_tick[], enter_fault[], go_on[], own_code[], own_code_end[];
extern const uint8_t program[], program_end[];
extern uint64_t tick[2];
extern volatile struct abi_fault fault;

uint64_t tick[2];
volatile struct abi_fault fault;

static struct program programs[PROGRAMS];
static unsigned running;
static uint64_t pages_taken = 256; /* of the heap: the first ones stay free */
static uint64_t lines, line_ns, ticks, faults, wrong;

/* --- What it says --- */

static char *put(char *at, const char *word, uint64_t number)
{
    char digits[24];
    unsigned count = 0;
    while (*word != 0) {
        *at++ = *word++;
    }
    do {
        digits[count++] = (char)('0' + number % 10);
        number /= 10;
    } while (number != 0);
    while (count > 0) {
        *at++ = digits[--count];
    }
    return at;
}

static void say(void)
{
    char line[LINE_BYTES], *end = put(line, "two programs: line ", ++lines);
    end = put(end, " counts ", *programs[0].count);
    end = put(end, " ", *programs[1].count);
    end = put(end, " ticks ", ticks);
    end = put(end, " faults ", faults);
    end = put(end, " wrong ", wrong);
    *end++ = '\n';
    volatile struct abi_ring_state *state = abi_ring_state();
    volatile char *ring = (volatile char *)ABI_CONSOLE_ADDRESS;
    uint32_t produced = state->console_produced;
    for (const char *at = line; at < end; at++) {
        ring[produced++ % ABI_CONSOLE_BYTES] = *at;
    }
    state->console_produced = produced;
}

/* --- Address spaces --- */

static uint64_t take_page(void)
{
    return abi_info()->heap_base + pages_taken++ * PAGE;
}

/* Programs' data stand at the end of the heap, however large the world is. */
static uint64_t take_last_page(void)
{
    static uint64_t taken;
    return abi_info()->heap_base + abi_info()->heap_bytes - ++taken * PAGE;
}

static void map(uint64_t space, uint64_t address, uint64_t page, uint64_t rights)
{
    uint64_t *table = (uint64_t *)space;
    for (int shift = 39; shift > 12; shift -= 9) {
        uint64_t *entry = &table[address >> shift & 511];
        if (*entry == 0) {
            *entry = (take_page() - ABI_WORLD_BASE) | ABI_ENTRY_PRESENT;
        }
        table = (uint64_t *)(ABI_WORLD_BASE + (*entry & ABI_ENTRY_PLACE));
    }
    table[address >> 12 & 511] = (page - ABI_WORLD_BASE) | ABI_ENTRY_PRESENT | rights;
}

/* Its code, and the page with its count; the other pages come when it touches them. */
static void make_program(struct program *made)
{
    uint64_t code = take_page(), count = take_page();
    volatile uint8_t *to = (volatile uint8_t *)code;
    for (const uint8_t *from = program; from < program_end; from++) {
        *to++ = *from;
    }
    made->space = take_page();
    made->count = (const volatile uint64_t *)count;
    map(made->space, PROGRAM_ADDRESS, code, 0);
    map(made->space, DATA_ADDRESS, count, ABI_ENTRY_WRITABLE | ABI_ENTRY_NO_EXECUTE);
    __asm__ volatile("fxsave64 %0" : "=m"(made->fpu));
    made->registers =
        (struct registers){.rdi = DATA_ADDRESS, .rip = PROGRAM_ADDRESS, .flags = 0x202};
    __asm__ volatile("movq %%cs, %0; movq %%ss, %1"
                     : "=r"(made->registers.cs), "=r"(made->registers.ss));
}

/* --- Handlers --- */

void on_call(struct registers *registers)
{
    wrong += registers->rax != GETPID;
    registers->rax = 4242;
}

void on_tick(struct registers *registers)
{
    struct program *from = &programs[running], *to = &programs[running = 1 - running];
    ticks++;
    __asm__ volatile("fxsave64 %0; rdfsbase %1" : "=m"(from->fpu), "=r"(from->fs));
    from->registers = *registers;
    *registers = to->registers;
    __asm__ volatile("fxrstor64 %0; wrfsbase %1" : : "m"(to->fpu), "r"(to->fs));
    abi_require(ABI_CALL_SPACE, to->space, 0, 0);
    if (abi_clock() - line_ns > LINE_NS) {
        line_ns = abi_clock();
        say();
    }
}

void on_fault(struct registers *registers)
{
    uint64_t address = fault.address;
    (void)registers;
    fault.open = 0;
    faults++;
    if (address >= DATA_ADDRESS && address < DATA_ADDRESS + DATA_PAGES * PAGE) {
        map(programs[running].space, address, take_last_page(),
            ABI_ENTRY_WRITABLE | ABI_ENTRY_NO_EXECUTE);
    } else {
        static const char message[] = "a program went astray";
        abi_require(ABI_CALL_EXIT, 1, (uint64_t)message, sizeof message - 1);
    }
}

_Noreturn void abi_call_refused(enum abi_call number, int64_t result)
{
    static const char message[] = "the kernel refuses a call";
    (void)number, (void)result;
    while (abi_call(ABI_CALL_EXIT, 2, (uint64_t)message, sizeof message - 1) >= 0) {
    }
    __builtin_trap();
}

void world_main(void)
{
    make_program(&programs[0]);
    make_program(&programs[1]);
    abi_require(ABI_CALL_FOREIGN, (uint64_t)enter_call, (uint64_t)own_code, (uint64_t)own_code_end);
    abi_require(ABI_CALL_TICK, (uint64_t)enter_tick, TICK_NS, (uint64_t)tick);
    abi_require(ABI_CALL_FAULT, (uint64_t)enter_fault, (uint64_t)&fault, 0);
    abi_require(ABI_CALL_SPACE, programs[0].space, 0, 0);
    __asm__ volatile("movq %0, %%rsp; jmp go_on" : : "r"(&programs[0].registers) : "memory");
    __builtin_unreachable();
}
