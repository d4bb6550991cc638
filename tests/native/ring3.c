#include "tests/native/ring3.h"

#include <asm/hwcap2.h>
#include <asm/prctl.h>
#include <errno.h>
#include <linux/audit.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "include/abi/abi.h"
#include "include/abi/isolation.h"
#include "kernel/epitaph.h"
#include "kernel/memory/paging.h"
#include "kernel/trap.h"
#include "kernel/user/isolation.h"
#include "tests/native/carriers.h"
#include "tests/native/context.h"
#include "tests/native/cpu_model.h"
#include "tests/native/host.h"
#include "tests/native/interrupts.h"
#include "tests/native/layout.h"
#include "tests/native/tlb.h"

enum {
    SIGNAL_STACK_BYTES = 256 << 10,
    FXSAVE_USED_BYTES = 416, /* Linux takes an image without the rest for one without XSAVE */
    SA_RESTORER = 0x4000000,
    LINUX_CODE_SELECTOR = 0x33,
};

#define EACH_REGISTER(DO)                                                               \
    DO(rax, RAX), DO(rbx, RBX), DO(rcx, RCX), DO(rdx, RDX), DO(rsi, RSI), DO(rdi, RDI), \
        DO(rbp, RBP), DO(rsp, RSP), DO(r8, R8), DO(r9, R9), DO(r10, R10), DO(r11, R11), \
        DO(r12, R12), DO(r13, R13), DO(r14, R14), DO(r15, R15), DO(rip, RIP)
#define LOAD(name, NAME) general[REG_##NAME] = (greg_t)from->name
#define SAVE(name, NAME) .name = (uint64_t)general[REG_##NAME]

/* Of kernel/user/user.c. */
extern bool user_has_bases;
extern uint64_t user_own_first, user_own_end, user_foreign_handler;
void user_save(struct user_registers *registers, const struct trap_frame *frame);
void user_enter(struct user_registers *registers);

static PERSISTENT stack_t signal_stack;

static struct user_registers *running; /* NULL: the kernel runs */
static void *kernel;                   /* its context meanwhile */
static uint64_t fault_address;
static uint64_t fault_error; /* 0: the last trap was no page fault */

uint64_t ring3_fault_address(void)
{
    return fault_address;
}

/* A return from a signal does not load the ID flag, so it is set here. */
static void load_flags(greg_t *general, uint64_t flags)
{
    general[REG_EFL] = (greg_t)flags;
    __builtin_ia32_writeeflags_u64(flags & RFLAGS_IDENTIFICATION);
}

/* --- Traps that the kernel's C code does not see --- */

static bool emulate_cpuid(greg_t *general)
{
    const uint8_t *code = (const uint8_t *)general[REG_RIP];
    if (code[0] != 0x0f || code[1] != 0xa2) {
        return false;
    }
    const struct cpuid_result result =
        cpu_model_answer((uint32_t)general[REG_RAX], (uint32_t)general[REG_RCX]);
    general[REG_RAX] = result.eax;
    general[REG_RBX] = result.ebx;
    general[REG_RCX] = result.ecx;
    general[REG_RDX] = result.edx;
    general[REG_RIP] += 2;
    return true;
}

/* syscall_foreign in kernel/trap.S. */
static bool divert_to_handler(greg_t *general)
{
    if (general[REG_RAX] == ABI_PROGRAM_CLOCK || general[REG_RAX] == ABI_PROGRAM_WALL_CLOCK) {
        return false;
    }
    general[REG_RIP] = (greg_t)user_foreign_handler;
    load_flags(general, 0);
    isolation_switch.closed = false;
    return true;
}

/* syscall_leave in kernel/trap.S. */
static bool leave_to_program(greg_t *general)
{
    const uint64_t address = (uint64_t)general[REG_RDI];
    if (general[REG_RAX] != ABI_CALL_LEAVE || general[REG_RSI] != ABI_FLUSH_PAGE ||
        !isolation_switch.is_fast || isolation_switch.closed ||
        address - ABI_WORLD_BASE > isolation_switch.offset_max ||
        address % PAGE_BYTES + sizeof(struct abi_program) > PAGE_BYTES) {
        return false;
    }
    const struct abi_program *from = tlb_translate(address);
    if (from == NULL || from->rip >= ABI_PROGRAMS_END) {
        return false;
    }
    EACH_REGISTER(LOAD);
    load_flags(general, from->flags & RFLAGS_OF_LINUX);
    isolation_switch.closed = true;
    return true;
}

/* True: ring 3 continues at once. */
static bool handle_fast(uint64_t vector, greg_t *general)
{
    const uint64_t rip = (uint64_t)general[REG_RIP];
    if (vector == TRAP_VECTOR_SYSCALL) {
        return rip >= user_own_first && rip < user_own_end ? leave_to_program(general)
                                                           : divert_to_handler(general);
    }
    if (vector == TRAP_VECTOR_PAGE_FAULT) {
        return tlb_fill((uint64_t)general[REG_CR2], (uint64_t)general[REG_ERR]);
    }
    return vector == TRAP_VECTOR_PROTECTION && tlb_translate(rip) != NULL && emulate_cpuid(general);
}

/* --- Exit and entry --- */

static uint64_t vector_of(int number, const greg_t *general)
{
    if (number == SIGIO || number == SIGALRM) {
        return TRAP_VECTOR_FIRST + (uint64_t)number;
    }
    return number == SIGSYS ? TRAP_VECTOR_SYSCALL : (uint64_t)general[REG_TRAPNO];
}

static void trap_in_kernel(uint64_t vector, greg_t *general)
{
    if (vector != TRAP_VECTOR_PROTECTION || !emulate_cpuid(general)) {
        char text[80];
        (void)snprintf(text, sizeof text, "exception %lu in the kernel at %#llx, address %#llx",
                       vector, general[REG_RIP], general[REG_CR2]);
        epitaph_write_and_reset(text);
    }
}

static void return_to_kernel(uint64_t vector, const ucontext_t *context)
{
    const greg_t *general = context->uc_mcontext.gregs;
    struct trap_frame frame = {EACH_REGISTER(SAVE), .rflags = (uint64_t)general[REG_EFL],
                               .vector = vector, .error = (uint64_t)general[REG_ERR]};
    if (vector == TRAP_VECTOR_PAGE_FAULT) {
        fault_address = (uint64_t)general[REG_CR2];
        frame.error = (frame.error & (FAULT_WRITE | FAULT_FETCH)) | FAULT_USER |
                      (tlb_translate(fault_address) != NULL ? FAULT_PRESENT : 0);
        fault_error = frame.error;
    }
    memcpy(running->fpu, context->uc_mcontext.fpregs, FXSAVE_USED_BYTES);
    user_save(running, &frame);
    void *abandoned; /* the handler's mask stays in force: interrupts are blocked */
    context_switch(&abandoned, kernel);
}

static void on_signal(int number, siginfo_t *info, ucontext_t *context)
{
    greg_t *general = context->uc_mcontext.gregs;
    load_flags(general, (uint64_t)general[REG_EFL]); /* Linux leaves the alignment check on */
    uint64_t vector = vector_of(number, general);
    if (number == SIGSYS && info->si_arch != AUDIT_ARCH_X86_64) { /* int $0x80 */
        vector = TRAP_VECTOR_PROTECTION;
        general[REG_RIP] -= 2;
    }
    if (running == NULL) {
        trap_in_kernel(vector, general);
    } else if (!handle_fast(vector, general)) {
        return_to_kernel(vector, context);
    }
}

void user_enter(struct user_registers *registers)
{
    static _Alignas(64) struct _libc_fpstate fpu;
    static ucontext_t frame;
    const uint64_t space = user_has_bases ? registers->space : 0;
    if (space != 0) {
        carriers_switch(space);
    }
    tlb_settle(space != 0);
    if (fault_error != 0) { /* the access is about to be repeated: this saves a signal */
        (void)tlb_fill(fault_address, fault_error);
        fault_error = 0;
    }
    greg_t *general = frame.uc_mcontext.gregs;
    const struct user_registers *from = registers;
    EACH_REGISTER(LOAD);
    load_flags(general, registers->rflags);
    general[REG_CSGSFS] = LINUX_CODE_SELECTOR;
    frame.uc_mcontext.fpregs = memcpy(&fpu, registers->fpu, FXSAVE_USED_BYTES);
    frame.uc_stack = signal_stack;
    if (user_has_bases) {
        __asm__ volatile("wrfsbase %0; wrgsbase %1" ::"r"(from->fs_base), "r"(from->gs_base));
    }
    running = registers;
    context_load(&kernel, &frame);
    running = NULL;
}

/* --- Set-up --- */

static void require(long result, const char *feature)
{
    if (result < 0) {
        host_fail("this machine lacks %s (errno %ld)", feature, -result);
    }
}

void ring3_prepare_process(void)
{
    require(HOST(prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, native_start,
                 native_persistent - native_start),
            "syscall user dispatch, which came with Linux 5.11");
    require(HOST(arch_prctl, ARCH_SET_CPUID, 0), "the processor flag cpuid_fault");
}

void ring3_create(uint64_t hwcap2)
{
    static const int signals[] = {SIGSYS, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGIO, SIGALRM};
    require((hwcap2 & HWCAP2_FSGSBASE) != 0 ? 0 : -ENOTSUP, "the processor flag fsgsbase");
    ring3_prepare_process();
    signal_stack = (stack_t){.ss_sp = host_allocate(SIGNAL_STACK_BYTES, MAP_PRIVATE),
                             .ss_size = SIGNAL_STACK_BYTES};
    host_require(HOST(sigaltstack, &signal_stack), "set", "the signal stack");
    const struct {
        void (*handler)(int number, siginfo_t *info, ucontext_t *context);
        uint64_t flags;
        void (*restorer)(void);
        uint64_t mask;
    } action = {on_signal, SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTORER,
                context_return_from_signal, INTERRUPT_SIGNALS};
    for (size_t at = 0; at < sizeof signals / sizeof signals[0]; at++) {
        host_require(HOST(rt_sigaction, signals[at], &action, NULL, sizeof action.mask), "handle",
                     "a signal");
    }
}
