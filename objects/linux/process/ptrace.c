/* ptrace: a program that stops at each signal, and another one that looks at it then. Steps and
 * stops at calls are for later. */
#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <linux/elf.h>
#include <linux/ptrace.h>
#include <linux/uio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/memory/program_memory.h"

enum { LAST_SIGNAL = 64 };

/* As tracers read them. */
struct told_registers {
    uint64_t r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi, call, rip, cs,
        flags, rsp, ss, fs_base, gs_base, ds, es, fs, gs;
};

int trace_signal(struct registers *registers, int number)
{
    struct task *task = task_current();
    struct process *process = task->process;
    task->registers = registers;
    process->traced = task;
    process->trace_signal = number;
    process_stop(process, number);
    while (process->stopped && !process->ending)
        (void)thread_park(&process->stopped, ABI_NEVER);
    process->traced = NULL;
    return process->trace_signal;
}

static void tell_registers(const struct task *task, struct told_registers *told)
{
    const struct registers *now = task->registers;
    *told = (struct told_registers){.r15 = now->r15,
                                    .r14 = now->r14,
                                    .r13 = now->r13,
                                    .r12 = now->r12,
                                    .rbp = now->rbp,
                                    .rbx = now->rbx,
                                    .r11 = now->r11,
                                    .r10 = now->r10,
                                    .r9 = now->r9,
                                    .r8 = now->r8,
                                    .rax = now->rax,
                                    .rcx = now->rcx,
                                    .rdx = now->rdx,
                                    .rsi = now->rsi,
                                    .rdi = now->rdi,
                                    .rip = now->rip,
                                    .rsp = now->rsp,
                                    .flags = now->flags,
                                    .call = UINT64_MAX,
                                    .cs = 0x33,
                                    .ss = 0x2b,
                                    .fs_base = task->fs_base,
                                    .gs_base = task->gs_base};
}

static void take_registers(struct task *task, const struct told_registers *told)
{
    *task->registers = (struct registers){.r15 = told->r15,
                                          .r14 = told->r14,
                                          .r13 = told->r13,
                                          .r12 = told->r12,
                                          .rbp = told->rbp,
                                          .rbx = told->rbx,
                                          .r11 = told->r11,
                                          .r10 = told->r10,
                                          .r9 = told->r9,
                                          .r8 = told->r8,
                                          .rax = told->rax,
                                          .rcx = told->rcx,
                                          .rdx = told->rdx,
                                          .rsi = told->rsi,
                                          .rdi = told->rdi,
                                          .rip = told->rip,
                                          .rsp = told->rsp,
                                          .flags = (told->flags & 0xcd5) | 0x202,
                                          .whole = 1};
}

static int64_t move_set(struct task *task, uint64_t kind, uint64_t at, bool takes)
{
    struct told_registers registers;
    struct iovec piece;
    if (!program_take(&piece, at, sizeof piece))
        return -EFAULT;
    if (kind != NT_PRSTATUS)
        return -EINVAL;
    size_t bytes = piece.iov_len < sizeof registers ? piece.iov_len : sizeof registers;
    uint64_t place = (uint64_t)piece.iov_base;
    tell_registers(task, &registers);
    if (!(takes ? program_take(&registers, place, bytes) : program_give(place, &registers, bytes)))
        return -EFAULT;
    if (takes)
        take_registers(task, &registers);
    piece.iov_len = bytes;
    return program_give(at, &piece, sizeof piece) ? 0 : -EFAULT;
}

/* The privilege is that of who asks, now: a tracer that gains some later lends none of it. */
static void set_tracer(struct process *process, int tracer)
{
    process->tracer = tracer;
    process->tracer_is_privileged = identity_can(identity_current(), CAP_SYS_PTRACE);
}

static int64_t trace_me(void)
{
    struct process *process = process_current();
    const struct process *parent = process_of(process->parent);
    if (process->tracer != 0 ||
        (parent != NULL && !identity_can(&parent->identity, CAP_SYS_PTRACE) &&
         (identity_current()->permitted & ~parent->identity.permitted) != 0))
        return -EPERM;
    set_tracer(process, process->parent);
    return 0;
}

/* A tracee that has become non-dumpable keeps its memory from an ordinary tracer. */
static bool copy_word(const struct task *task, uint64_t at, uint64_t *word, bool writes)
{
    bool may = !task->identity.hides || task->process->tracer_is_privileged ||
               identity_can(identity_current(), CAP_SYS_PTRACE);
    return may && process_copy(task->process, at, word, sizeof *word, writes) == sizeof *word;
}

static int64_t begin(struct process *process, bool stops)
{
    if (process == NULL || process->ended)
        return -ESRCH;
    if (process == process_current() || process->tracer != 0 || !process_may_access(process, REAL))
        return -EPERM;
    set_tracer(process, process_current()->id);
    if (stops)
        signal_send(process, NULL, SIGSTOP);
    return 0;
}

static int64_t go_on(struct process *process, uint64_t signal)
{
    if (signal > LAST_SIGNAL)
        return -EIO;
    process->trace_signal = (int)signal;
    process->stop_status = 0;
    process->stopped = false;
    task_event(&process->stopped);
    return 0;
}

int64_t linux_ptrace(uint64_t request, int id, uint64_t at, uint64_t data)
{
    struct process *process = process_of(id);
    if (request == PTRACE_TRACEME)
        return trace_me();
    if (request == PTRACE_ATTACH || request == PTRACE_SEIZE)
        return begin(process, request == PTRACE_ATTACH);
    if (process == NULL || process->tracer != process_current()->id)
        return -ESRCH;
    if (request == PTRACE_KILL) {
        signal_send(process, NULL, SIGKILL);
        return 0;
    }
    struct task *task = process->traced;
    struct told_registers registers;
    uint64_t word = data;
    if (task == NULL)
        return -ESRCH;
    switch (request) {
    case PTRACE_PEEKTEXT:
    case PTRACE_PEEKDATA:
        if (!copy_word(task, at, &word, false))
            return -EIO;
        return program_give(data, &word, sizeof word) ? 0 : -EFAULT;
    case PTRACE_POKETEXT:
    case PTRACE_POKEDATA:
        return copy_word(task, at, &word, true) ? 0 : -EIO;
    case PTRACE_GETREGS:
        tell_registers(task, &registers);
        return program_give(data, &registers, sizeof registers) ? 0 : -EFAULT;
    case PTRACE_SETREGS:
        if (!program_take(&registers, data, sizeof registers))
            return -EFAULT;
        take_registers(task, &registers);
        return 0;
    case PTRACE_GETREGSET:
    case PTRACE_SETREGSET:
        return move_set(task, at, data, request == PTRACE_SETREGSET);
    case PTRACE_SETOPTIONS:
        return 0;
    case PTRACE_DETACH:
        process->tracer = 0;
        return go_on(process, data);
    case PTRACE_CONT:
        return go_on(process, data);
    default:
        return -EIO;
    }
}
