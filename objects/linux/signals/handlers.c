/* Signal frames on the user stack, and sigreturn(2). */
#include <asm-generic/errno.h>
#include <linux/signal.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/fpu.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"

#define RED_ZONE_BYTES 128

/* What the processor keeps of its large registers: as entry.S has it, just below the others. */
#define FPU_BYTES 2784
#define FPU_BYTES_SAVED 2688 /* with AVX-512 */
#define FPU_BYTES_OLD 512    /* by fxsave */
#define MXCSR 24             /* where these stand in it */
#define ENABLED_PARTS 464
#define PARTS 512
#define PARTS_END 576

/* As Linux has them on x86-64; programs read and change `machine`. */
struct machine_context {
    uint64_t r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip;
    uint64_t flags;
    uint16_t cs, gs, fs, ss;
    uint64_t error, trap, old_mask, address;
    uint64_t fpu;
    uint64_t reserved[8];
};

struct signal_frame {
    uint64_t returns_to;
    uint64_t context_flags, link;
    struct alternate_stack stack;
    struct machine_context machine;
    uint64_t blocked;
    struct signal_info info;
};

_Static_assert(sizeof(struct machine_context) == 256, "struct sigcontext");

/* --- Registers -------------------------------------------------------------------------------- */

/* The x87 control word 0x37f and MXCSR 0x1f80; all else is zero. */
static const _Alignas(64) uint8_t initial[FPU_BYTES] = {0x7f, 0x03, [MXCSR] = 0x80, 0x1f};

/* NULL: the task has not begun yet. */
static uint8_t *fpu_of(struct registers *registers)
{
    return registers != &task_current()->initial_registers ? (uint8_t *)registers - FPU_BYTES
                                                           : NULL;
}

void fpu_reset(struct registers *registers)
{
    uint8_t *fpu = fpu_of(registers);
    if (fpu != NULL)
        memcpy(fpu, initial, PARTS_END);
    else if (entry_xsave != 0)
        __asm__ volatile("xrstor64 %0" : : "m"(initial), "a"(0xe7), "d"(0));
    else
        __asm__ volatile("fxrstor64 %0" : : "m"(initial));
}

uint64_t fpu_control_of(struct registers *registers)
{
    uint16_t x87, sse;
    memcpy(&x87, fpu_of(registers), sizeof x87);
    memcpy(&sse, fpu_of(registers) + MXCSR, sizeof sse);
    return 1ull << 32 | (uint64_t)sse << 16 | x87;
}

void fpu_load_control(uint64_t control)
{
    const uint16_t x87 = (uint16_t)control;
    const uint32_t sse = (uint16_t)(control >> 16);
    if (control != 0)
        __asm__ volatile("fldcw %0\n\tldmxcsr %1" : : "m"(x87), "m"(sse));
}

/* The parts that the processor keeps, as bits. */
static uint64_t fpu_parts(void)
{
    uint32_t low, high;
    __asm__("xgetbv" : "=a"(low), "=d"(high) : "c"(0));
    return low & 0xe7;
}

/* So much of it is written; behind that anything may stand. */
static size_t fpu_bytes(void)
{
    uint64_t parts = entry_xsave != 0 ? fpu_parts() : 0;
    return parts == 0            ? FPU_BYTES_OLD
           : (parts & 0xe0) != 0 ? FPU_BYTES
           : (parts & 4) != 0    ? 832
                                 : PARTS_END;
}

/* The processor leaves gaps when it saves its registers. They hold what earlier tasks have left on
 * this stack. */
static void clear_gaps(uint8_t *fpu)
{
    enum { X87 = 32, X87_BYTES = 10, SSE = 160, SSE_END = 416, AVX_END = 832, MASKS = 1088 };
    memset(fpu + 5, 0, 3); /* QEMU may not store the last opcode */
    for (unsigned at = X87; at < SSE; at += 16)
        memset(fpu + at + X87_BYTES, 0, 16 - X87_BYTES);
    memset(fpu + SSE_END, 0, PARTS - SSE_END);
    memset(fpu + AVX_END, 0, MASKS - AVX_END);
    memset(fpu + FPU_BYTES_SAVED, 0, FPU_BYTES - FPU_BYTES_SAVED);
}

/* What the program may have written there must not make the processor fault. */
bool fpu_set(struct task *task, const uint8_t image[FPU_BYTES])
{
    if (task->registers == &task->initial_registers || image[MXCSR + 2] != 0 ||
        image[MXCSR + 3] != 0)
        return false;
    uint8_t *fpu = (uint8_t *)task->registers - FPU_BYTES;
    uint64_t parts;
    memcpy(&parts, image + PARTS, sizeof parts);
    parts &= entry_xsave != 0 ? fpu_parts() : 0;
    memcpy(fpu, image, FPU_BYTES);
    memset(fpu + PARTS, 0, PARTS_END - PARTS);
    memcpy(fpu + PARTS, &parts, sizeof parts);
    return true;
}

size_t fpu_get(const struct task *task, uint8_t image[FPU_BYTES])
{
    const uint64_t parts = entry_xsave != 0 ? fpu_parts() : 0;
    const bool has_begun = task->registers != NULL && task->registers != &task->initial_registers;
    memcpy(image, initial, FPU_BYTES);
    if (has_begun)
        memcpy(image, (const uint8_t *)task->registers - FPU_BYTES, fpu_bytes());
    clear_gaps(image);
    memcpy(image + ENABLED_PARTS, &parts, sizeof parts);
    return fpu_bytes() < FPU_BYTES_SAVED ? fpu_bytes() : FPU_BYTES_SAVED;
}

static bool take_fpu(struct task *task, uint64_t from)
{
    uint8_t image[FPU_BYTES] = {0};
    return program_take(image, from, fpu_bytes()) && fpu_set(task, image);
}

int fpu_exception_code(struct registers *registers, bool is_sse)
{
    /* By priority. Denormals count as an underflow. */
    static const uint8_t flags[] = {0x01, 0x04, 0x08, 0x12, 0x20},
                         codes[] = {FPE_FLTINV, FPE_FLTDIV, FPE_FLTOVF, FPE_FLTUND, FPE_FLTRES};
    uint16_t words[MXCSR / 2 + 1]; /* x87 control, x87 status, ..., MXCSR */
    memcpy(words, fpu_of(registers), sizeof words);
    int unmasked = is_sse ? words[MXCSR / 2] & ~(words[MXCSR / 2] >> 7) : words[1] & ~words[0];
    for (size_t i = 0; i < sizeof flags; i++) {
        if ((unmasked & flags[i]) != 0)
            return codes[i];
    }
    return codes[0];
}

static struct machine_context context_of(const struct registers *from)
{
    const struct abi_fault *fault = &task_current()->fault;
    return (struct machine_context){.r8 = from->r8,
                                    .r9 = from->r9,
                                    .r10 = from->r10,
                                    .r11 = from->r11,
                                    .r12 = from->r12,
                                    .r13 = from->r13,
                                    .r14 = from->r14,
                                    .r15 = from->r15,
                                    .rdi = from->rdi,
                                    .rsi = from->rsi,
                                    .rbp = from->rbp,
                                    .rbx = from->rbx,
                                    .rdx = from->rdx,
                                    .rax = from->rax,
                                    .rcx = from->rcx,
                                    .rsp = from->rsp,
                                    .rip = from->rip,
                                    .flags = from->flags,
                                    .cs = 0x33,
                                    .ss = 0x2b,
                                    .error = fault->error,
                                    .trap = fault->vector,
                                    .address = fault->address};
}

static struct registers registers_of(const struct machine_context *machine)
{
    return (struct registers){.r8 = machine->r8,
                              .r9 = machine->r9,
                              .r10 = machine->r10,
                              .r11 = machine->r11,
                              .r12 = machine->r12,
                              .r13 = machine->r13,
                              .r14 = machine->r14,
                              .r15 = machine->r15,
                              .rdi = machine->rdi,
                              .rsi = machine->rsi,
                              .rbp = machine->rbp,
                              .rbx = machine->rbx,
                              .rdx = machine->rdx,
                              .rax = machine->rax,
                              .rcx = machine->rcx,
                              .rsp = machine->rsp,
                              .rip = machine->rip,
                              .flags = (machine->flags & FLAGS_OF_PROGRAMS) | FLAGS_ALWAYS,
                              .whole = 1};
}

/* --- Handlers --------------------------------------------------------------------------------- */

static bool is_on(const struct alternate_stack *stack, uint64_t rsp)
{
    return stack->bytes > 0 && ((uint32_t)stack->flags & SS_AUTODISARM) == 0 && rsp > stack->base &&
           rsp - stack->base <= stack->bytes;
}

/* Where the frame begins. 0: it would go past the alternate stack. */
static uint64_t place_frame(const struct registers *registers, const struct signal_action *action,
                            uint64_t *fpu)
{
    const struct alternate_stack *other = &task_current()->sigaltstack;
    bool was_on = is_on(other, registers->rsp);
    bool changes = (action->flags & SA_ONSTACK) != 0 && other->bytes > 0 && !was_on;
    uint64_t top = changes ? other->base + other->bytes : registers->rsp - RED_ZONE_BYTES;
    *fpu = (top - FPU_BYTES) & ~63ull;
    /* A handler begins as a called function does: 16 bytes before an aligned address stand 8. */
    uint64_t frame = ((*fpu - sizeof(struct signal_frame)) & ~15ull) - 8;
    return (changes || was_on) && (frame >= top || frame < other->base) ? 0 : frame;
}

/* Runtimes that read or change the AVX state in a frame find it by these words (struct
 * _fpx_sw_bytes). Returns the size with them. */
static size_t mark_xstate(uint8_t *fpu)
{
    enum { SW_BYTES = 464, FP_XSTATE_MAGIC1 = 0x46505853, FP_XSTATE_MAGIC2 = 0x46505845 };
    if (entry_xsave == 0)
        return fpu_bytes();
    const uint32_t bytes = fpu_bytes() < FPU_BYTES_SAVED ? (uint32_t)fpu_bytes() : FPU_BYTES_SAVED;
    const uint32_t last = FP_XSTATE_MAGIC2, marked_bytes = bytes + (uint32_t)sizeof last;
    const uint32_t words[] = {FP_XSTATE_MAGIC1, marked_bytes, (uint32_t)fpu_parts(), 0, bytes};
    memcpy(fpu + SW_BYTES, words, sizeof words);
    memcpy(fpu + bytes, &last, sizeof last);
    return marked_bytes;
}

bool handler_call(struct registers *registers, const struct signal_info *info)
{
    struct task *task = task_current();
    struct signal_action *action = &task->process->actions[info->number];
    uint64_t kept, at = place_frame(registers, action, &kept);
    uint8_t *fpu = fpu_of(registers);
    if (fpu != NULL)
        clear_gaps(fpu);
    struct signal_frame frame = {.returns_to = action->restorer,
                                 .stack = task->sigaltstack,
                                 .machine = context_of(registers),
                                 .blocked =
                                     task->restores_sigmask ? task->saved_sigmask : task->blocked,
                                 .info = *info};
    frame.machine.fpu = fpu != NULL ? kept : 0;
    frame.context_flags = fpu != NULL && entry_xsave != 0; /* UC_FP_XSTATE */
    frame.machine.old_mask = frame.blocked;
    frame.stack.flags |= frame.stack.bytes == 0 ? SS_DISABLE : 0;
    if (at == 0 || (fpu != NULL && !program_give(kept, fpu, mark_xstate(fpu))) ||
        !program_give(at, &frame, sizeof frame))
        return false;
    if (((uint32_t)task->sigaltstack.flags & SS_AUTODISARM) != 0)
        task->sigaltstack = (struct alternate_stack){.flags = 0};
    task->restores_sigmask = false;
    signals_block(task->blocked | action->blocked |
                  ((action->flags & SA_NODEFER) != 0 ? 0 : SIGNAL_BIT(info->number)));
    registers->rip = action->handler;
    registers->rsp = at;
    registers->rdi = (uint64_t)info->number;
    registers->rsi = at + offsetof(struct signal_frame, info);
    registers->rdx = at + offsetof(struct signal_frame, context_flags);
    registers->rax = 0;
    registers->flags &= ~(FLAG_TRAP | FLAG_DIRECTION);
    if (fpu != NULL)
        fpu_reset(registers);
    if ((action->flags & SA_RESETHAND) != 0)
        action->handler = HANDLER_DEFAULT;
    return true;
}

static int64_t set_alternate(struct task *task, struct alternate_stack wanted)
{
    uint32_t mode = (uint32_t)wanted.flags & ~SS_AUTODISARM;
    if (is_on(&task->sigaltstack, task->registers->rsp))
        return -EPERM;
    if (mode > SS_DISABLE)
        return -EINVAL;
    if (mode != SS_DISABLE && wanted.bytes < MINSIGSTKSZ)
        return -ENOMEM;
    wanted.flags = (int32_t)((uint32_t)wanted.flags & SS_AUTODISARM);
    task->sigaltstack = mode == SS_DISABLE ? (struct alternate_stack){.flags = 0} : wanted;
    return 0;
}

int64_t linux_rt_sigreturn(void)
{
    struct task *task = task_current();
    struct signal_frame frame;
    task_set_call(task, -1);
    if (!program_take(&frame, task->registers->rsp - sizeof frame.returns_to, sizeof frame) ||
        (frame.machine.fpu != 0 && !take_fpu(task, frame.machine.fpu))) {
        signal_force(&(struct signal_info){.number = SIGSEGV, .code = SI_KERNEL});
        return 0;
    }
    *task->registers = registers_of(&frame.machine);
    (void)set_alternate(task, frame.stack);
    signals_block(frame.blocked);
    return (int64_t)task->registers->rax;
}

int64_t linux_sigaltstack(uint64_t new, uint64_t old)
{
    struct task *task = task_current();
    struct alternate_stack before = task->sigaltstack, wanted;
    bool in_use = is_on(&before, task->registers->rsp);
    before.flags |= before.bytes == 0 ? SS_DISABLE : in_use ? SS_ONSTACK : 0;
    if (new != 0) {
        if (!program_take(&wanted, new, sizeof wanted))
            return -EFAULT;
        const int64_t error = set_alternate(task, wanted);
        if (error != 0)
            return error;
    }
    return old != 0 && !program_give(old, &before, sizeof before) ? -EFAULT : 0;
}
