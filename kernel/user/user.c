#include "kernel/user/user.h"

#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "include/abi/abi.h"
#include "include/check.h"
#include "include/machine_cores.h"
#include "kernel/user/fpu_image.h"
#include "kernel/user/isolation.h"
#include "kernel/trap.h"
#include "replicate/node/node.h"
#include "replicate/world/image/world_record.h"

static_assert(sizeof(struct user_registers) == WORLD_REGISTERS_BYTES, "the block of the world record");
static_assert(offsetof(struct user_registers, cpu_features) == WORLD_REGISTERS_FEATURES_OFFSET, "the node writes it");

enum {
    MXCSR_LOADABLE = 0xffbf,     /* every bit that a processor without DAZ has; others make fxrstor fault */
    MXCSR_LOADABLE_DAZ = 0xffff, /* the same with DAZ, as each processor with FSGSBASE has it */
    SYSCALL_BYTES = 2,
};

void user_enter(struct user_registers *registers);
void user_save(struct user_registers *registers, const struct trap_frame *frame);

static struct user_exit last_exit;
struct machine_cores *user_cores;

/* For kernel/user/user.S and trap.S, as of the registers that run: do bases of segments belong to them, and which `syscall`
 * instructions are calls? Those that end in [first, end); others lead to the handler. */
bool user_has_bases, user_has_avx;
uint64_t user_own_first, user_own_end, user_foreign_handler;

/* Of ABI 1, or without a handler: all are calls. */
static void load_handlers(const struct user_registers *registers)
{
    bool foreign = user_has_bases && registers->foreign_handler != 0 && registers->foreign_handler < ABI_PROGRAMS_END;
    user_own_first = foreign ? registers->own_first + SYSCALL_BYTES : 0;
    user_own_end = foreign ? registers->own_end + SYSCALL_BYTES : UINT64_MAX;
    user_foreign_handler = foreign ? registers->foreign_handler : 0;
}

/* Instructions for bases and for AVX are there for the worlds alone that the kernel keeps them for. */
static void load_abi(uint32_t abi)
{
    bool bases = abi >= ABI_VERSION_PROGRAMS;
    if (bases != user_has_bases) {
        trap_allow_bases(bases);
        user_has_bases = bases;
    }
    bool avx = abi >= ABI_VERSION_AVX;
    if (avx != user_has_avx) {
        trap_allow_avx(avx);
        user_has_avx = avx;
    }
}

/* An older kernel may have run a program of an isolating world without noting that in `keys`. A world
 * that does not isolate also returns to its own code by ABI_CALL_LEAVE. */
static void sanitise_keys(struct user_registers *registers)
{
    bool closed = registers->keys != 0, in_own_code = user_is_in_own_code(registers);
    if (registers->isolated != 0) {
        closed = closed || !in_own_code;
    } else if (in_own_code && registers->rsp >= ABI_WORLD_BASE && registers->rsp < ABI_OWN_END) {
        closed = false;
    }
    registers->keys = closed && user_foreign_handler != 0 ? USER_KEYS_CLOSED : 0;
}

static void sanitise(struct user_registers *registers)
{
    registers->rflags = (registers->rflags & (user_has_bases ? RFLAGS_OF_LINUX : RFLAGS_OF_PROGRAM)) | RFLAGS_ALWAYS_ONE | RFLAGS_INTERRUPT;
    if (registers->rip >= ABI_PROGRAMS_END) {
        registers->rip = ABI_PROGRAMS_END; /* never mapped: the world faults there */
    }
    if (!user_has_bases && registers->rsp >= ABI_PROGRAMS_END) {
        registers->rsp = 0;
    }
    if (user_has_bases) { /* others make wrfsbase fault */
        registers->fs_base = user_is_canonical(registers->fs_base) ? registers->fs_base : 0;
        registers->gs_base = user_is_canonical(registers->gs_base) ? registers->gs_base : 0;
        sanitise_keys(registers);
        if ((registers->rflags & RFLAGS_TRAP) != 0 && !user_is_foreign(registers)) {
            registers->rflags &= ~(uint64_t)RFLAGS_TRAP; /* only programs are single-stepped */
        }
    }
    uint32_t mxcsr;
    memcpy(&mxcsr, registers->fpu + FPU_MXCSR, sizeof mxcsr);
    mxcsr &= user_has_bases ? MXCSR_LOADABLE_DAZ : MXCSR_LOADABLE;
    memcpy(registers->fpu + FPU_MXCSR, &mxcsr, sizeof mxcsr);
}

/* Called by user_trapped with the kernel's stack and an FPU state of its own. */
void user_save(struct user_registers *registers, const struct trap_frame *frame)
{
    last_exit = (struct user_exit){frame->vector, frame->error, read_cr2()};
    registers->rax = frame->rax;
    registers->rbx = frame->rbx;
    registers->rcx = frame->rcx;
    registers->rdx = frame->rdx;
    registers->rsi = frame->rsi;
    registers->rdi = frame->rdi;
    registers->rbp = frame->rbp;
    registers->rsp = frame->rsp;
    registers->r8 = frame->r8;
    registers->r9 = frame->r9;
    registers->r10 = frame->r10;
    registers->r11 = frame->r11;
    registers->r12 = frame->r12;
    registers->r13 = frame->r13;
    registers->r14 = frame->r14;
    registers->r15 = frame->r15;
    registers->rip = frame->rip;
    registers->rflags = frame->rflags & (user_has_bases ? RFLAGS_OF_LINUX : RFLAGS_OF_PROGRAM);
    if (user_has_bases) {
        registers->fs_base = read_fs_base();
        registers->gs_base = read_gs_base();
    }
}

const char *user_lacks_for_programs(void)
{
    static const struct {
        unsigned bit;
        const char *name;
    } wanted[] = {{0, "fsgsbase"}, {7, "smep"}, {20, "smap"}};
    static char lacks[32];
    uint32_t features = cpuid(0, 0).eax >= 7 ? cpuid(7, 0).ebx : 0;
    size_t length = 0;
    for (unsigned at = 0; at < sizeof wanted / sizeof wanted[0]; at++) {
        if ((features >> wanted[at].bit & 1) == 0) {
            length += (size_t)snprintf(lacks + length, sizeof lacks - length, "%s%s", length > 0 ? "," : "", wanted[at].name);
        }
    }
    return length > 0 ? lacks : NULL;
}

bool user_has_cpu_v3(void)
{
    enum { FMA = 1 << 12, MOVBE = 1 << 22, XSAVE = 1 << 26, AVX = 1 << 28, F16C = 1 << 29 };
    enum { BMI1 = 1 << 3, AVX2 = 1 << 5, BMI2 = 1 << 8, LZCNT = 1 << 5 };
    return cpuid(0, 0).eax >= 7 && (~cpuid(1, 0).ecx & (FMA | MOVBE | XSAVE | AVX | F16C)) == 0 &&
           (~cpuid(7, 0).ebx & (BMI1 | AVX2 | BMI2)) == 0 &&
           (cpuid(0x80000001, 0).ecx & LZCNT) != 0;
}

struct user_exit user_run(struct user_registers *registers, uint32_t abi)
{
    CHECK((uintptr_t)registers % 16 == 0);
    load_abi(abi);
    load_handlers(registers);
    sanitise(registers);
    isolation_enter(registers, user_has_bases);
    if (user_cores == NULL) {
        user_enter(registers);
    } else {
        user_cores->unlock(user_cores);
        user_enter(registers);
        user_cores->lock(user_cores);
    }
    bool was_program = isolation_leave();
    if (user_has_bases) {
        registers->keys = was_program ? USER_KEYS_CLOSED : 0;
    }
    if (last_exit.vector >= TRAP_VECTOR_FIRST && last_exit.vector != TRAP_VECTOR_SYSCALL) {
        trap_interrupt((unsigned)last_exit.vector);
    }
    return last_exit;
}

void machine_registers_init(uint8_t bytes[1024], uint64_t entry, uint64_t stack)
{
    struct user_registers registers;
    memset(&registers, 0, sizeof registers);
    registers.rip = entry;
    registers.rsp = stack - 8; /* a function is entered by a call, which pushes eight bytes */
    uint16_t control = FPU_CONTROL_DEFAULT;
    uint32_t mxcsr = MXCSR_DEFAULT;
    memcpy(registers.fpu + FPU_CONTROL, &control, sizeof control);
    memcpy(registers.fpu + FPU_MXCSR, &mxcsr, sizeof mxcsr);
    memcpy(bytes, &registers, sizeof registers);
}
