/* Handles CPU faults of programs (demand paging, or a signal) and of the Linux layer. */
#include <stdio.h>

#include "include/abi/defects.h"
#include "include/abi/overlap.h"
#include "include/abi/paging.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/vdso.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/core.h"

#define DEBUG_TRAP 1
#define PROTECTION_FAULT 13
#define PAGE_FAULT 14
#define X87_FAULT 16
#define SSE_FAULT 19
#define FAULT_WRITES 2 /* in its error code */
#define FAULT_BY_USER 4
#define FAULT_EXECUTES 16

/* From now on there may be another one. */
static struct abi_fault fault_take(void)
{
    struct abi_fault fault = entry_fault_words;
    entry_fault_words.open = 0;
    fault.error &= ~ABI_FAULT_OWN;
    return fault;
}

static bool fault_in_page(const struct abi_fault *fault)
{
    return fault->vector == PAGE_FAULT && space_entered() != NULL &&
           space_fault(space_entered(), fault->address, (fault->error & FAULT_WRITES) != 0,
                       (fault->error & FAULT_EXECUTES) != 0);
}

/* A missing page of a program is brought, and not each node maps ABI_FLUSH_PAGE. Any other fault
 * is a defect. */
void entry_on_own_fault(struct registers *registers)
{
    const struct abi_fault fault = fault_take();
    char line[80];
    if (registers->rip == (uint64_t)&kernel_probe_first &&
        (fault.vector == ABI_FAULT_MISS || fault.vector == ABI_FAULT_LOST)) {
        registers->rip = (uint64_t)&kernel_probe_end;
        registers->rax = fault.vector;
        return;
    }
    if (fault.vector == ABI_FAULT_WATCHDOG) {
        (void)snprintf(line, sizeof line, "it does not return, at %lx", registers->rip);
        world_overdue(line);
        return;
    }
    if (fault.address == ABI_FLUSH_PAGE && entry_keys == ENTRY_RETURNS_ISOLATED) {
        entry_keys = ENTRY_RETURNS_BY_KERNEL;
        registers->rip = (uint64_t)entry_go;
        return;
    }
    if ((fault.error & FAULT_EXECUTES) == 0 && !abi_overlaps(fault.address, 1) &&
        fault_in_page(&fault))
        return;
    if (fault.vector == PAGE_FAULT)
        (void)snprintf(line, sizeof line, "the Linux layer touched %lx at %lx", fault.address,
                       registers->rip);
    else
        (void)snprintf(line, sizeof line, "exception %lu in the Linux layer at %lx", fault.vector,
                       registers->rip);
    world_defect(line);
}

/* Old programs ask for the time at these addresses, and for the processor. */
#define OLD_CALLS 0xffffffffff600000ull
enum { OLD_TIME_OF_DAY = 0, OLD_TIME = 0x400, OLD_PROCESSOR = 0x800 };

static bool answer_old_call(uint64_t call, uint64_t first, uint64_t second, uint64_t *result)
{
    uint64_t wall_ns = (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0), s = wall_ns / 1000000000u;
    const uint64_t time[2] = {s, wall_ns % 1000000000u / 1000};
    const uint32_t none[2] = {0};
    *result = call == OLD_TIME ? s : 0;
    switch (call) {
    case OLD_TIME_OF_DAY:
        return (first == 0 || program_give(first, time, sizeof time)) &&
               (second == 0 || program_give(second, none, sizeof none));
    case OLD_TIME:
        return first == 0 || program_give(first, &s, sizeof s);
    default:
        return linux_getcpu(first, second) == 0;
    }
}

static bool old_call(struct registers *registers, const struct abi_fault *fault)
{
    uint64_t at = registers->rip - OLD_CALLS, back, result;
    bool is_old = at == OLD_TIME_OF_DAY || at == OLD_TIME || at == OLD_PROCESSOR;
    if ((!is_old && (fault->error & FAULT_EXECUTES) == 0) ||
        !program_take(&back, registers->rsp, sizeof back))
        return false;
    if (!(is_old ? answer_old_call(at, registers->rdi, registers->rsi, &result)
                 : vdso_answer_jump(fault->address, registers, &result)))
        return false;
    registers->rip = back;
    registers->rsp += sizeof back;
    registers->rax = result;
    return true;
}

static bool is_behind_int1(const struct registers *registers)
{
    uint8_t opcode;
    return program_take(&opcode, registers->rip - 1, sizeof opcode) && opcode == 0xf1;
}

static struct signal_info fault_info(const struct abi_fault *fault, struct registers *registers)
{
    static const struct {
        uint8_t number, code;
    } faults[32] = {[0] = {SIGFPE, FPE_INTDIV},  [DEBUG_TRAP] = {SIGTRAP, TRAP_TRACE},
                    [3] = {SIGTRAP, SI_KERNEL},  [4] = {SIGSEGV, SI_KERNEL},
                    [6] = {SIGILL, ILL_ILLOPN},  [12] = {SIGBUS, SI_KERNEL},
                    [13] = {SIGSEGV, SI_KERNEL}, [X87_FAULT] = {SIGFPE, 0},
                    [17] = {SIGBUS, BUS_ADRALN}, [SSE_FAULT] = {SIGFPE, 0}};
    if (fault->vector == ABI_FAULT_LOST)
        return (struct signal_info){
            .number = SIGBUS, .code = BUS_ADRERR, .words = {fault->address}};
    uint64_t trap = fault->vector & 31;
    struct signal_info info = {.number = faults[trap].number == 0 ? SIGSEGV : faults[trap].number,
                               .code = faults[trap].code,
                               .words = {fault->address}};
    if (trap == DEBUG_TRAP || info.number == SIGFPE || info.number == SIGILL)
        info.words[0] = registers->rip;
    if (trap == DEBUG_TRAP && (registers->flags & FLAG_TRAP) == 0 && is_behind_int1(registers))
        info.code = TRAP_BRKPT;
    if (trap == X87_FAULT || trap == SSE_FAULT)
        info.code = fpu_exception_code(registers, trap == SSE_FAULT);
    if (trap == PAGE_FAULT) {
        const struct region *region = space_region(task_current()->process->space, fault->address);
        bool mapped = region != NULL && region->first <= fault->address;
        bool beyond = mapped && region->inode != NULL && space_is_beyond(region, fault->address);
        info.number = beyond ? SIGBUS : SIGSEGV;
        info.code = beyond ? BUS_ADRERR : mapped ? SEGV_ACCERR : SEGV_MAPERR;
    }
    return info;
}

static void log_end(const struct process *process, int number, const struct registers *registers,
                    const struct abi_fault *fault)
{
    char line[400];
    (void)snprintf(line, sizeof line, "process %d, %s: signal %d at %lx, address %lx, stack %lx",
                   process->id, process->program, number, registers->rip, fault->address,
                   registers->rsp);
    console_log(line);
    const struct task *task = task_current();
    if (process->ending)
        return; /* the OOM killer has refused the page */
    if (fault->vector == PAGE_FAULT && number == SIGSEGV)
        kmsg_print(KERN_INFO, "%s[%d]: segfault at %lx ip %016lx sp %016lx error %lx", task->name,
                   task->id, fault->address, registers->rip, registers->rsp, fault->error);
    else
        kmsg_print(KERN_INFO, "traps: %s[%d] trap %lu ip:%lx sp:%lx error:%lx", task->name,
                   task->id, fault->vector, registers->rip, registers->rsp, fault->error);
}

STATE_VARIABLE(int, advised_process);

/* Once for a process, which may handle SIGILL. AVX, FMA and BMI begin with a VEX prefix. */
static void advise_on_avx(const struct registers *registers)
{
    const struct task *task = task_current();
    uint8_t opcode;
    if (entry_xsave != 0 || STATE(advised_process) == task->process->id ||
        !program_take(&opcode, registers->rip, sizeof opcode) || (opcode != 0xc4 && opcode != 0xc5))
        return;
    STATE(advised_process) = task->process->id;
    kmsg_print(KERN_WARNING,
               "%s[%d] needs AVX or AVX2; run `eidolon resize DIR --cpu x86-64-v3`, then `eidolon "
               "world reboot DIR --cold`",
               task->name, task->id);
}

/* Whether the instruction is to be repeated, because a page was not resident or writers are
 * throttled. The task has waited then. A page fault that needs a lost page becomes ABI_FAULT_LOST. */
static bool await_page(struct registers *registers, struct abi_fault *fault)
{
    const bool is_miss = fault->vector == ABI_FAULT_MISS;
    struct probe probe = {0};
    if (!is_miss && (fault->vector != PAGE_FAULT || !paging_is_active()))
        return false;
    const uint64_t frame = prefault_probe_memory(&probe, fault->address, 1);
    if (probe.is_lost)
        fault->vector = ABI_FAULT_LOST;
    if (probe.is_lost || (!is_miss && probe.missing == 0))
        return false;
    task_current()->registers = registers;
    const bool is_spared =
        frame != 0 && (fault->error & FAULT_WRITES) != 0 && paging_spare_write(frame);
    if (!is_spared && !signal_is_due(task_current()))
        (void)paging_wait();
    return true;
}

static void raise_signal(struct registers *registers, const struct abi_fault *fault)
{
    struct task *task = task_current();
    struct process *process = task->process;
    task->fault = *fault;
    task->fault.vector = fault->vector == ABI_FAULT_LOST ? PAGE_FAULT : fault->vector;
    const struct signal_info info = fault_info(fault, registers);
    bool is_handled = process->actions[info.number].handler > HANDLER_IGNORE &&
                      (task->blocked & SIGNAL_BIT(info.number)) == 0;
    const bool ends = !is_handled && !task->is_traced;
    if (ends)
        log_end(process, info.number, registers, fault);
    if (info.number == SIGILL)
        advise_on_avx(registers);
    if (ends)
        core_end_process(&info);
    else
        signal_force(&info);
}

void entry_raise_step(struct registers *registers)
{
    if (!task_is_ending(task_current()))
        raise_signal(registers, &(struct abi_fault){.vector = DEBUG_TRAP});
}

void entry_handle_far_jump(struct registers *registers)
{
    const uint64_t rip = registers->rip;
    if (rip < PROGRAM_END || task_is_ending(task_current()))
        return;
    const bool is_canonical = rip >> 47 == 0 || ~rip >> 47 == 0;
    struct abi_fault fault = {.vector = PROTECTION_FAULT};
    if (is_canonical)
        fault = (struct abi_fault){
            .vector = PAGE_FAULT, .error = FAULT_BY_USER | FAULT_EXECUTES, .address = rip};
    if (!old_call(registers, &fault))
        raise_signal(registers, &fault);
}

void entry_on_fault(struct registers *registers)
{
    struct abi_fault fault = fault_take();
    entry_note_progress();
    if (entry_was_undone() && syscall_hooks.undone(UINT64_MAX))
        signals_deliver(registers, -1); /* which ends it */
    if (await_page(registers, &fault)) {
        signals_deliver(registers, -1);
        task_rest(registers);
        return;
    }
    usage_begin_call(task_current(), USAGE_FAULT);
    const bool is_brought = fault_in_page(&fault);
    usage_end_call(task_current(), USAGE_FAULT, 0);
    if (is_brought) {
        if (entry_watch.tick_is_due)
            entry_on_tick(registers);
        else
            balance_end_entry(task_current(), registers);
        return;
    }
    struct task *task = task_current();
    task->registers = registers;
    if (!task_is_ending(task) && !old_call(registers, &fault)) /* the OOM killer may end it */
        raise_signal(registers, &fault);
    signals_deliver(registers, -1);
    task_rest(registers);
    balance_end_entry(task_current(), registers);
}
