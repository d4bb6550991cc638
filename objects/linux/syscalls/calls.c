/* Dispatches system calls. */
#include "objects/linux/syscalls/calls.h"

#include <asm-generic/errno.h>
#include <asm/unistd.h>
#include <stdio.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/turns.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/tracing/stops.h"

/* A task that asks again and again for what another one has to do first lets it run after so many
 * calls; the kernel's tick would come much later. */
#define CALLS_A_TURN 32

static uint32_t calls_made[CALLS]; /* not 0: it was made. A count would change a page each time */

bool calls_traced;

static void take_turns(void)
{
    static unsigned calls_in_turn;
    static const struct thread *last_caller;
    if (last_caller != thread_current())
        calls_in_turn = 0;
    last_caller = thread_current();
    const bool has_had_turn = ++calls_in_turn % CALLS_A_TURN == 0;
    if (entry_watch.tick_is_due || (has_had_turn && thread_yield_is_due()) || turns_is_over())
        throttle_yield();
}

const char *calls_name(uint64_t number)
{
    return number < CALLS && calls[number].name != NULL ? calls[number].name : "(unknown)";
}

static void trace(const struct task *task, uint64_t number, const struct registers *registers,
                  int64_t result)
{
    char line[200];
    (void)snprintf(line, sizeof line, "%d %s(%lx, %lx, %lx, %lx) = %ld", task->id,
                   calls_name(number), registers->rdi, registers->rsi, registers->rdx,
                   registers->r10, result);
    console_log(line);
}

static __attribute__((cold, noinline)) void report_missing(const struct task *task, uint64_t number)
{
    char line[360];
    (void)snprintf(line, sizeof line, "%s called %s (system call %lu), which is not implemented",
                   task->process->program, calls_name(number), number);
    console_log(line);
    kmsg_print(KERN_NOTICE, "%s", line);
}

static int64_t answer(linux_call *call, uint64_t number, const struct registers *registers)
{
    const int64_t error = paging_is_whole() ? 0 : prefault_call(number, registers);
    if (error != 0)
        return error;
    return call(registers->rdi, registers->rsi, registers->rdx, registers->r10, registers->r8,
                registers->r9);
}

/* The vDSO's calls come here if another core could not read the clock. */
static int64_t answer_missing(uint64_t number)
{
    if (number == ABI_PROGRAM_CLOCK || number == ABI_PROGRAM_WALL_CLOCK)
        return abi_call(number == ABI_PROGRAM_CLOCK ? ABI_CALL_CLOCK : ABI_CALL_WALL_CLOCK, 0, 0,
                        0);
    return -ENOSYS;
}

/* Once. task->record.again: new code wanted to take over, and did not; the call begins again. */
static int64_t make(struct task *task, uint64_t number, const struct registers *registers)
{
    linux_call *call = number < CALLS ? calls[number].answer : NULL;
    struct call_record *record = &task->record;
    if (!record->again)
        *record = (struct call_record){0};
    record->passed = 0;
    record->is_unwinding = false;
    record->call = number + 1;
    entry_note_progress();
    if (entry_was_undone() && syscall_hooks.undone(number))
        call = NULL;
    int64_t result = call == NULL ? answer_missing(number) : answer(call, number, registers);
    if (task->scratch != NULL)
        task_drop_scratch(task);
    files_release_held(task);
    dropping_finish();
    record->call = 0;
    record->again = record->is_unwinding && (result == -EINTR || is_restart_error(result));
    return result;
}

static bool waits_to_repeat(const struct task *task, struct registers *registers)
{
    if (!task->record.again)
        return false;
    thread_rest(registers, REST_CALL);
    return true;
}

/* Returns the call's number, or -1 if no signal can restart it. */
static int64_t carry_out(struct task *task, struct registers *registers)
{
    uint64_t number = registers->rax;
    if (number < CALLS && calls_made[number] == 0) {
        calls_made[number] = 1;
        if (calls[number].answer == NULL)
            report_missing(task, number);
    }
    throttle_note_call(task, number);
    usage_begin_call(task, number);
    int64_t result;
    do {
        result = make(task, number, registers);
    } while (waits_to_repeat(task, registers));
    task->resumed_ns = 0;
    usage_end_call(task, number, result);
    if (calls_traced)
        trace(task, number, registers, result);
    if (number == __NR_rt_sigreturn) /* to other registers, where rax is what they say */
        return -1;
    registers->rax = (uint64_t)result;
    return (int64_t)number;
}

/* By seccomp and by the tracer. A call that is made again was admitted before. */
static bool is_admitted(struct task *task, uint64_t number)
{
    if ((task->seccomp_mode == 0 && !task->is_traced) || task->record.again ||
        number == ABI_PROGRAM_CLOCK || number == ABI_PROGRAM_WALL_CLOCK)
        return true;
    entry_note_progress();
    return stops_admit_call(task);
}

void entry_on_call(struct registers *registers)
{
    struct task *task = task_current();
    task->registers = registers;
    const int64_t number = is_admitted(task, registers->rax) ? carry_out(task, registers) : -1;
    const int64_t result = (int64_t)registers->rax;
    take_turns();
    if (signal_is_due(task) || task->restores_sigmask || task->is_traced || number < 0 ||
        is_restart_error(result))
        signals_deliver(registers, number);
    task_rest(registers);
    balance_end_entry(task, registers);
}

void calls_report(void)
{
    char line[160];
    for (unsigned i = 0; i < CALLS; i++) {
        if (calls_made[i] == 0)
            continue;
        (void)snprintf(line, sizeof line, "call %u %s%s", i, calls_name(i),
                       calls[i].answer == NULL ? " (missing)" : "");
        console_log(line);
    }
}
