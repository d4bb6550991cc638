#include "objects/world/defects.h"

#include <stdio.h>
#include <string.h>

#include "include/abi/defects.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/syscalls/calls.h"
#include "objects/network/at_work.h"
#include "objects/world/health.h"

/* No system call comes near this, also under emulation on an overloaded host. */
#define WATCHDOG_NS 10000000000ull
/* An undone process may start again only when a client has retransmitted its request. */
#define AWAITED_NS 30000000000ull
#define STRIKES_NS 60000000000ull

enum { STRIKES_MAX = 3, NAME_BYTES = 16, REASON_BYTES = 120 };

/* What outlives an undo. Only `strikes` and `first_strike_ns` are read after a live update. */
struct defect_note {
    uint32_t strikes; /* defects without a known cause since first_strike_ns */
    int process;      /* 0: none was at work */
    uint64_t first_strike_ns;
    uint64_t clock_ns, born_ns;
    uint64_t call; /* as in struct call_record */
    struct packet_at_work packet;
    char name[NAME_BYTES];
    char reason[REASON_BYTES];
};

static_assert(sizeof(struct defect_note) <= ABI_UNDO_NOTE_BYTES, "the note fits");

STATE_VARIABLE(uint64_t, undos_reported);
STATE_VARIABLE(uint32_t, abandoned_thread); /* its number */

static const struct abi_undo *last_undo(void)
{
    __asm__ volatile("" ::: "memory"); /* the kernel writes it */
    return (const struct abi_undo *)ABI_UNDO_ADDRESS;
}

static const struct defect_note *last_note(void)
{
    return (const struct defect_note *)(const void *)last_undo()->note;
}

void defects_start(void)
{
    entry_undos_seen = STATE(undos_reported) = last_undo()->count;
    abi_require(ABI_CALL_WATCH, (uint64_t)&entry_watch, WATCHDOG_NS, 0);
}

/* The reason stands last, where the kernel's bound may cut it. */
static void report(const struct defect_note *note, const char *outcome)
{
    char text[2 * ABI_REPORT_BYTES_MAX];
    if (note->process == 0)
        (void)snprintf(text, sizeof text, "a defect outside of system calls; %s: %s", outcome,
                       note->reason);
    else
        (void)snprintf(text, sizeof text, "a defect in %s of process %d (%s); %s: %s",
                       note->call == 0 ? "a fault or signal" : calls_name(note->call - 1),
                       note->process, note->name, outcome, note->reason);
    text[ABI_REPORT_BYTES_MAX] = '\0';
    abi_log_event(ABI_CALL_REPORT, text, 0);
}

/* --- When the defect shows -------------------------------------------------------------------- */

static void describe(struct defect_note *note, const char *reason)
{
    const struct task *task = task_current();
    *note = (struct defect_note){.strikes = last_note()->strikes,
                                 .first_strike_ns = last_note()->first_strike_ns,
                                 .clock_ns = abi_clock()};
    (void)snprintf(note->reason, sizeof note->reason, "%s", reason);
    if (task != NULL) {
        note->process = task->process->id;
        note->born_ns = task->process->start_ns;
        note->call = task->record.call;
        memcpy(note->name, task->process->name, NAME_BYTES - 1);
        return;
    }
    note->packet = network_packet_at_work();
    if (note->packet.exists)
        return;
    if (note->strikes == 0 || note->clock_ns - note->first_strike_ns > STRIKES_NS) {
        note->strikes = 0;
        note->first_strike_ns = note->clock_ns;
    }
    note->strikes++;
}

static bool runs_on_stack_of_task(void)
{
    const struct thread *thread = thread_current();
    return task_current() != NULL &&
           (uintptr_t)__builtin_frame_address(0) - (uintptr_t)thread->stack < thread->stack_bytes;
}

/* Lists may still link records on the call's stack, so that stack is not used again. */
static _Noreturn void abandon_call(const struct defect_note *note)
{
    if (!runs_on_stack_of_task() || STATE(abandoned_thread) == thread_current()->number)
        world_stop(note->reason);
    STATE(abandoned_thread) = thread_current()->number;
    if (last_note()->process == note->process) /* those undos did not help */
        STATE(undos_reported) = last_undo()->count;
    report(note, "it was killed, and the world may be damaged");
    health_note_damage();
    uint8_t *stack = budget_take(thread_current()->stack_bytes);
    if (stack != NULL)
        thread_replace_stack(stack);
    threads_release(); /* the call may have been a fork */
    process_end(process_current(), SIGKILL);
    task_exit();
}

_Noreturn void world_defect(const char *reason)
{
    struct defect_note note;
    describe(&note, reason);
    if (note.process != 0 || note.packet.exists || note.strikes < STRIKES_MAX) {
        const int64_t refusal = abi_call(ABI_CALL_UNDO, (uint64_t)&note, sizeof note, 0);
        if (refusal != -ABI_EAGAIN)
            world_stop(reason);
    }
    abandon_call(&note);
}

/* Work outside of system calls may be long for a good reason, and nobody could be killed for it.
 * `status` reports it. */
void world_overdue(const char *reason)
{
    struct defect_note note;
    if (!runs_on_stack_of_task())
        return;
    describe(&note, reason);
    abandon_call(&note);
}

/* --- After the undo --------------------------------------------------------------------------- */

/* The epoch is closed soon, so that the next undo does not bring this defect back. */
static void close_case(void)
{
    entry_undos_seen = last_undo()->count;
    abi_require(ABI_CALL_COMMIT, 0, 0, 0);
}

/* A process that began in the undone epoch does not exist now. If it starts again, it is killed at
 * the same system call. */
static void follow_note(void)
{
    const struct defect_note *note = last_note();
    if (STATE(undos_reported) != last_undo()->count) {
        STATE(undos_reported) = last_undo()->count;
        report(note, note->process != 0 ? "it was undone and killed" : "it was undone");
    }
    struct process *process = note->process == 0 ? NULL : process_of(note->process);
    if (process != NULL && process->start_ns == note->born_ns) {
        if (process->tasks > 0)
            process_end(process, SIGKILL);
        close_case();
    } else if (note->process == 0 && thread_current() == NULL) {
        network_reject_packet(&note->packet);
        close_case();
    } else if (abi_clock() - note->clock_ns > AWAITED_NS) {
        close_case();
    }
}

void defects_poll(void)
{
    if (entry_was_undone())
        follow_note();
}

bool defects_forbid_call(uint64_t number)
{
    const struct defect_note *note = last_note();
    struct process *process = process_current();
    follow_note();
    if (process->id != note->process)
        return false;
    if (number + 1 == note->call && strncmp(process->name, note->name, NAME_BYTES - 1) == 0) {
        process_end(process, SIGKILL);
        close_case();
    }
    return process->ending;
}
