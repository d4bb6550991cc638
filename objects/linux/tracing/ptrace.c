/* The requests of ptrace(2). */
#include <asm-generic/errno.h>
#include <linux/audit.h>
#include <linux/elf.h>
#include <linux/ptrace.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/calls.h"
#include "objects/linux/tracing/regsets.h"
#include "objects/linux/tracing/tracee.h"

#define OPTIONS ((uint64_t)PTRACE_O_MASK & ~(uint64_t)PTRACE_O_SUSPEND_SECCOMP)
#define ERRNO_MAX 4095
/* In struct user. */
#define USER_DEBUG_REGISTERS 848
#define USER_BYTES 928

static int64_t give(uint64_t to, const void *from, size_t bytes)
{
    return program_give(to, from, bytes) ? 0 : -EFAULT;
}

/* --- Attaching -------------------------------------------------------------------------------- */

/* The privilege is that of who asks, now: a tracer that gains some later lends none of it. */
static bool is_privileged(void)
{
    return credentials_capable(credentials_current(), CAP_SYS_PTRACE);
}

static int64_t trace_me(void)
{
    struct task *task = task_current(), *tracer = task_of(task->process->parent_task);
    const struct process *parent = process_of(task->process->parent);
    if (tracee_tracer_id(task) != 0)
        return -EPERM;
    if (parent == NULL || parent->first == NULL) /* as on Linux, when the parent is ending */
        return 0;
    if (tracer == NULL || tracer->process != parent)
        tracer = parent->first;
    if (!credentials_capable(&tracer->cred, CAP_SYS_PTRACE) &&
        (task->cred.permitted & ~tracer->cred.permitted) != 0)
        return -EPERM;
    return tracee_attach(task, tracer, is_privileged()) == NULL ? -ENOMEM : 0;
}

/* The yield of a real-time tracer does not let a lower tracee run. */
static void await_stop(int id)
{
    enum { POLL_NS = 1000000 };
    thread_yield();
    while (thread_current()->priority != 0 && !threads_rest && !signal_is_due(task_current())) {
        const struct task *task = task_of(id);
        if (task == NULL || !task->process->stopped || tracee_is_stopped(task))
            return;
        (void)thread_park(task_current(), abi_clock() + POLL_NS);
    }
}

static int64_t attach(int id, bool seizes, uint64_t address, uint64_t options)
{
    struct task *task = task_of(id);
    if (task == NULL)
        return process_of(id) == NULL ? -ESRCH : -EPERM;
    if (seizes && (address != 0 || (options & ~OPTIONS) != 0))
        return -EIO;
    if (task->process == process_current() || tracee_tracer_id(task) != 0 ||
        !process_may_access(task->process, REAL))
        return -EPERM;
    struct tracee *tracee = tracee_attach(task, task_current(), is_privileged());
    if (tracee == NULL)
        return -ENOMEM;
    tracee->is_seized = seizes;
    if (seizes)
        tracee->options = (uint32_t)options;
    else
        signal_send(task->process, task, SIGSTOP);
    if (task->process->stopped) /* it is in a ptrace stop when the call returns */
        await_stop(id);
    return 0;
}

/* --- Memory and registers --------------------------------------------------------------------- */

/* A tracee that has become non-dumpable keeps its memory from an ordinary tracer. */
static bool copy_word(const struct tracee *tracee, uint64_t at, uint64_t *word, bool writes)
{
    const struct task *task = tracee->task;
    /* After an execve(2) that failed late, only the process has the new program's flag. */
    const bool hides = task->cred.not_dumpable || task->process->cred.not_dumpable;
    return (!hides || tracee->is_privileged || is_privileged()) &&
           process_copy_by_force(task->process, at, word, sizeof *word, writes) == sizeof *word;
}

/* There are no debug registers: they read as 0, and take only that. */
static int64_t move_user_word(struct task *task, uint64_t offset, uint64_t data, bool writes)
{
    uint64_t words[USER_BYTES / sizeof data] = {0};
    const uint64_t index = offset / sizeof data;
    if (offset % sizeof data != 0 || offset >= USER_BYTES)
        return -EIO;
    (void)regset_get(task, NT_PRSTATUS, words);
    if (!writes)
        return give(data, &words[index], sizeof data);
    if (offset >= USER_DEBUG_REGISTERS)
        return data == 0 ? 0 : -ENOSPC;
    words[index] = data;
    return index < REGSET_GENERAL_WORDS ? regset_set(task, NT_PRSTATUS, words) : -EIO;
}

/* `buffer` is cut to the size of the set. */
static int64_t move_registers(struct task *task, uint32_t set, struct user_iovec *buffer,
                              bool writes)
{
    uint64_t words[REGSET_WORDS_MAX];
    const int64_t bytes = regset_get(task, set, words);
    if (bytes < 0)
        return bytes;
    if (buffer->bytes > (uint64_t)bytes)
        buffer->bytes = (uint64_t)bytes;
    if (!writes)
        return give(buffer->base, words, buffer->bytes);
    return program_take(words, buffer->base, buffer->bytes) ? regset_set(task, set, words)
                                                            : -EFAULT;
}

static int64_t move_regset(struct task *task, uint32_t set, uint64_t at, bool writes)
{
    struct user_iovec buffer;
    if (!program_take(&buffer, at, sizeof buffer))
        return -EFAULT;
    if (buffer.bytes % sizeof(uint64_t) != 0)
        return -EINVAL;
    const int64_t error = move_registers(task, set, &buffer, writes);
    return error != 0 ? error : give(at, &buffer, sizeof buffer);
}

static int64_t get_syscall_info(const struct tracee *tracee, uint64_t bytes_max, uint64_t to)
{
    const struct registers *now = tracee->task->registers;
    const uint64_t arguments[] = {now->rdi, now->rsi, now->rdx, now->r10, now->r8, now->r9};
    const bool is_marked = tracee->info.code != SIGTRAP; /* by PTRACE_O_TRACESYSGOOD */
    struct ptrace_syscall_info info;
    size_t bytes = offsetof(struct ptrace_syscall_info, entry);
    memset(&info, 0, sizeof info);
    info.arch = AUDIT_ARCH_X86_64;
    info.instruction_pointer = now->rip;
    info.stack_pointer = now->rsp;
    if (tracee->stop == STOP_SECCOMP || (tracee->stop == STOP_CALL_ENTRY && is_marked)) {
        const bool by_filter = tracee->stop == STOP_SECCOMP;
        info.op = by_filter ? PTRACE_SYSCALL_INFO_SECCOMP : PTRACE_SYSCALL_INFO_ENTRY;
        info.seccomp.nr = (__u64)task_call(tracee->task);
        memcpy(info.seccomp.args, arguments, sizeof arguments);
        info.seccomp.ret_data = (uint32_t)tracee->message;
        bytes += sizeof info.entry + (by_filter ? sizeof info.seccomp.ret_data : 0);
    } else if (tracee->stop == STOP_CALL_EXIT && is_marked) {
        info.op = PTRACE_SYSCALL_INFO_EXIT;
        info.exit.rval = (int64_t)now->rax;
        info.exit.is_error = now->rax >= (uint64_t)-ERRNO_MAX;
        bytes += sizeof info.exit.rval + sizeof info.exit.is_error;
    }
    return program_give(to, &info, bytes < bytes_max ? bytes : bytes_max) ? (int64_t)bytes
                                                                          : -EFAULT;
}

/* --- Signals ---------------------------------------------------------------------------------- */

static int64_t move_siginfo(struct tracee *tracee, uint64_t at, bool writes)
{
    struct signal_info info;
    if (tracee->stop == STOP_GROUP)
        return -EINVAL;
    if (!writes)
        return give(at, &tracee->info, sizeof info);
    if (!program_take(&info, at, sizeof info))
        return -EFAULT;
    tracee->info = info;
    return 0;
}

static int64_t peek_siginfo(const struct task *task, uint64_t at, uint64_t to)
{
    struct ptrace_peeksiginfo_args wanted;
    if (!program_take(&wanted, at, sizeof wanted))
        return -EFAULT;
    if ((wanted.flags & ~(uint32_t)PTRACE_PEEKSIGINFO_SHARED) != 0 || wanted.nr < 0)
        return -EINVAL;
    return signals_peek(wanted.flags != 0 ? &task->process->pending : &task->pending, wanted.off,
                        wanted.nr, to);
}

static int64_t move_mask(struct task *task, uint64_t bytes, uint64_t at, bool writes)
{
    uint64_t mask = task->restores_sigmask ? task->saved_sigmask : task->blocked;
    if (bytes != sizeof mask)
        return -EINVAL;
    if (!writes)
        return give(at, &mask, sizeof mask);
    if (!program_take(&mask, at, sizeof mask))
        return -EFAULT;
    task->blocked = mask & ~SIGNALS_ALWAYS;
    task->restores_sigmask = false;
    signals_find_taker(task->process, task->blocked);
    return 0;
}

/* --- Requests --------------------------------------------------------------------------------- */

static int64_t inspect(struct tracee *tracee, uint64_t request, uint64_t at, uint64_t data)
{
    struct task *task = tracee->task;
    struct user_iovec whole = {data, UINT64_MAX};
    uint64_t word = data;
    switch (request) {
    case PTRACE_PEEKTEXT:
    case PTRACE_PEEKDATA:
        return copy_word(tracee, at, &word, false) ? give(data, &word, sizeof word) : -EIO;
    case PTRACE_POKETEXT:
    case PTRACE_POKEDATA:
        return copy_word(tracee, at, &word, true) ? 0 : -EIO;
    case PTRACE_PEEKUSR:
    case PTRACE_POKEUSR:
        return move_user_word(task, at, data, request == PTRACE_POKEUSR);
    case PTRACE_GETREGS:
    case PTRACE_SETREGS:
        return move_registers(task, NT_PRSTATUS, &whole, request == PTRACE_SETREGS);
    case PTRACE_GETFPREGS:
    case PTRACE_SETFPREGS:
        return move_registers(task, NT_PRFPREG, &whole, request == PTRACE_SETFPREGS);
    case PTRACE_GETREGSET:
    case PTRACE_SETREGSET:
        return move_regset(task, (uint32_t)at, data, request == PTRACE_SETREGSET);
    case PTRACE_ARCH_PRCTL:
        return task_control_bases(task, (int)data, at);
    case PTRACE_GETSIGINFO:
    case PTRACE_SETSIGINFO:
        return move_siginfo(tracee, data, request == PTRACE_SETSIGINFO);
    case PTRACE_PEEKSIGINFO:
        return peek_siginfo(task, at, data);
    case PTRACE_GETSIGMASK:
    case PTRACE_SETSIGMASK:
        return move_mask(task, at, data, request == PTRACE_SETSIGMASK);
    case PTRACE_GETEVENTMSG:
        return give(data, &tracee->message, sizeof tracee->message);
    case PTRACE_GET_SYSCALL_INFO:
        return get_syscall_info(tracee, at, data);
    default:
        return -EIO;
    }
}

static int64_t listen(struct tracee *tracee)
{
    if (tracee->status >> 16 != PTRACE_EVENT_STOP)
        return -EIO;
    tracee->listens = true;
    tracee->has_report = false;
    if (tracee->task->due_stops != 0)
        tracee_restart(tracee, tracee->restart, 0);
    return 0;
}

static int64_t control_stopped(struct tracee *tracee, uint64_t request, uint64_t at, uint64_t data)
{
    switch (request) {
    case PTRACE_OLDSETOPTIONS:
    case PTRACE_SETOPTIONS:
        if ((data & ~OPTIONS) != 0)
            return -EINVAL;
        tracee->options = (uint32_t)data;
        return 0;
    case PTRACE_LISTEN:
        return listen(tracee);
    case PTRACE_CONT:
    case PTRACE_SYSCALL:
    case PTRACE_SINGLESTEP:
    case PTRACE_SYSEMU:
    case PTRACE_SYSEMU_SINGLESTEP:
    case PTRACE_DETACH:
        if (data >= SIGNALS)
            return -EIO;
        if (request == PTRACE_DETACH)
            tracee_detach(tracee, (int)data);
        else
            tracee_restart(tracee, (uint32_t)request, (int)data);
        return 0;
    default:
        return inspect(tracee, request, at, data);
    }
}

int64_t linux_ptrace(uint64_t request, int id, uint64_t at, uint64_t data)
{
    if (request == PTRACE_TRACEME)
        return trace_me();
    id = pid_to_id(id);
    if (request == PTRACE_ATTACH || request == PTRACE_SEIZE)
        return attach(id, request == PTRACE_SEIZE, at, data);
    struct task *task = task_of(id);
    struct tracee *tracee = task == NULL ? NULL : tracee_of(task);
    if (tracee == NULL || tracee->tracer != task_current())
        return -ESRCH;
    if (request == PTRACE_KILL) {
        signal_send(task->process, NULL, SIGKILL);
        return 0;
    }
    if (request == PTRACE_INTERRUPT) {
        if (tracee->is_seized)
            tracee_ask_to_stop(task, DUE_INTERRUPT);
        return tracee->is_seized ? 0 : -EIO;
    }
    if (!tracee->is_stopped || tracee->listens ||
        (task_is_ending(task) && tracee->stop != STOP_EXIT))
        return -ESRCH;
    return control_stopped(tracee, request, at, data);
}
