/* Task creation, context switches, sleep and exit. */
#include "objects/linux/process/task.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/core/table.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/fpu.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/nice.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/process/shares.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/turns.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/tracing/seccomp.h"
#include "objects/linux/tracing/stops.h"
#include "objects/linux/tracing/tracee.h"

static struct task tasks[THREADS_PROGRAM_STATIC];
STATE_VARIABLE(struct added_task * [THREADS_PROGRAM_MAX - THREADS_PROGRAM_STATIC], added_tasks);
STATE_VARIABLE(uint16_t[2 * THREADS_PROGRAM_MAX], task_hints); /* indexes, by id */
static unsigned tasks_used;                                    /* no task stands behind so many */
static uint64_t loaded_fs, loaded_gs;                          /* in the processor */
static uint64_t entered_ns;                                    /* the current task began to run */

static struct task *task_at(unsigned index)
{
    return index < THREADS_PROGRAM_STATIC
               ? &tasks[index]
               : &STATE(added_tasks)[index - THREADS_PROGRAM_STATIC]->task;
}

struct task *task_current(void)
{
    const struct thread *thread = thread_current();
    return thread == NULL ? NULL : thread->language_state;
}

struct process *process_current(void)
{
    const struct task *task = task_current();
    return task == NULL ? NULL : task->process;
}

struct task *tasks_next(const struct task *previous)
{
    for (unsigned i = previous == NULL ? 0 : task_index(previous) + 1; i < tasks_used; i++) {
        if (task_at(i)->thread != NULL)
            return task_at(i);
    }
    return NULL;
}

unsigned task_index(const struct task *task)
{
    return TABLE_INDEX(tasks, task);
}

struct task *task_of(int id)
{
    uint16_t *hint = &STATE(task_hints)[(unsigned)id % (2 * THREADS_PROGRAM_MAX)];
    const bool is_long = tasks_used > IDS_SEARCHED_MAX;
    if (is_long && task_at(*hint)->thread != NULL && task_at(*hint)->id == id)
        return task_at(*hint);
    for (unsigned i = 0; i < tasks_used && id > 0; i++) {
        if (task_at(i)->thread == NULL || task_at(i)->id != id)
            continue;
        if (is_long)
            *hint = (uint16_t)i;
        return task_at(i);
    }
    return NULL;
}

/* --- Turns ------------------------------------------------------------------------------------ */

static void begin_turn(struct task *task, uint64_t now_ns)
{
    const struct thread *thread = task->thread;
    lending_enter(task);
    entered_ns = now_ns;
    if (thread->priority != 0) {
        throttle_begin_realtime_turn(task, entered_ns);
        turns_begin(thread, entered_ns, realtime_slice_ns(task));
    } else {
        turns_begin(thread, entered_ns, throttle_is_paced(task) ? TURN_BRIEF_NS : ABI_NEVER);
    }
    space_enter(task->process->space);
    task_load_bases(task);
}

/* Called by the scheduler before a thread runs. */
void task_enter(struct thread *thread, uint64_t now_ns)
{
    entry_stack = ((uint64_t)thread->stack + thread->stack_bytes) & ~63ull;
    shares_note_turn(thread);
    load_note_turn();
    if (thread->language_state != NULL)
        begin_turn(thread->language_state, now_ns);
}

void task_load_bases(const struct task *task)
{
    if (task->fs_base != loaded_fs) {
        loaded_fs = task->fs_base;
        __asm__ volatile("wrfsbase %0" : : "r"(loaded_fs));
    }
    if (task->gs_base != loaded_gs) {
        loaded_gs = task->gs_base;
        __asm__ volatile("wrgsbase %0" : : "r"(loaded_gs));
    }
}

void task_save_bases(struct task *task)
{
    uint64_t fs_base, gs_base;
    __asm__ volatile("rdfsbase %0\n\trdgsbase %1" : "=r"(fs_base), "=r"(gs_base));
    if (fs_base != loaded_fs)
        task->fs_base = loaded_fs = fs_base;
    if (gs_base != loaded_gs)
        task->gs_base = loaded_gs = gs_base;
}

void task_leave(struct thread *thread, uint64_t now_ns)
{
    struct task *task = thread->language_state;
    if (thread->state == THREAD_FREE)
        budget_release_stack(thread);
    if (task == NULL)
        return;
    task_save_bases(task);
    turns_end(thread, now_ns - entered_ns);
    if (thread->priority != 0)
        realtime_end_turn(task, now_ns - entered_ns);
    nice_end_turn(task, now_ns - entered_ns);
    throttle_end_turn(task, now_ns - entered_ns, now_ns);
    task->cpu_ns += now_ns - entered_ns;
    entered_ns = now_ns;
    usage_end_turn(task);
    timers_note_computing(task->process);
}

uint64_t task_turn_ns(void)
{
    return abi_clock() - entered_ns;
}

uint64_t task_cpu_ns(const struct task *task)
{
    lending_charge(task);
    return task->cpu_ns + (task == task_current() ? task_turn_ns() : 0);
}

bool task_is_runnable(const struct task *task)
{
    return task->thread->state == THREAD_RUNNABLE || lending_has(task);
}

void entry_on_tick(struct registers *registers)
{
    struct task *task = task_current();
    task->registers = registers;
    if (balance_begin_tick(registers))
        return;
    throttle_yield(); /* also when nobody else waits: alarms and frames are looked at then */
    signals_deliver(registers, -1);
    task_rest(registers);
    balance_end_entry(task, registers);
    if (!timers_count_computing(task->process))
        turns_omit_ticks();
}

/* --- Waiting ---------------------------------------------------------------------------------- */

static int64_t wait(const void *what, uint64_t deadline_ns, bool (*is_over)(const struct task *))
{
    struct task *task = task_current();
    if (!is_over(task) && !threads_rest)
        (void)thread_park(what, deadline_wake_ns(deadline_ns));
    if (is_over(task))
        return -EINTR;
    task->record.is_unwinding = threads_rest;
    return task->record.is_unwinding ? -EINTR : 0;
}

int64_t task_wait(const void *what, uint64_t deadline_ns)
{
    return wait(what, deadline_ns, signal_is_due);
}

int64_t task_wait_killable(const void *what)
{
    return wait(what, ABI_NEVER, task_is_ending);
}

int64_t task_part(int64_t done, int64_t error)
{
    return done > 0 && !task_current()->record.is_unwinding ? done : error;
}

void task_rest(struct registers *registers)
{
    if (!threads_rest)
        return;
    thread_rest(registers, REST_PROGRAM);
    signals_deliver(registers, -1);
}

void task_hold(const void *what, enum rest how)
{
    struct task *task = task_current();
    if (threads_rest)
        thread_rest(task->registers == &task->initial_registers ? NULL : task->registers, how);
    else
        (void)thread_park(what, ABI_NEVER);
}

void task_event(const void *what)
{
    threads_wake_all(what);
}

/* --- Memory of calls -------------------------------------------------------------------------- */

struct scratch {
    struct scratch *next;
    uint64_t memory[];
};

void *task_scratch(size_t bytes)
{
    struct scratch *scratch = malloc(sizeof *scratch + bytes);
    if (scratch == NULL)
        return NULL;
    scratch->next = task_current()->scratch;
    task_current()->scratch = scratch;
    return scratch->memory;
}

void task_drop_scratch(struct task *task)
{
    while (task->scratch != NULL) {
        struct scratch *scratch = task->scratch;
        task->scratch = scratch->next;
        free(scratch);
    }
}

/* --- Beginnings and ends ---------------------------------------------------------------------- */

static void task_begin(void *argument)
{
    struct task *task = argument;
    thread_current()->language_state = task;
    begin_turn(task, abi_clock());
    if (threads_rest)
        thread_rest(NULL, REST_PROGRAM);
    signals_deliver(&task->initial_registers, -1);
    fpu_reset(&task->initial_registers);
    fpu_load_control(task->fpu_control);
    entry_go(&task->initial_registers);
}

GATE(060, task_begin);

const struct task *task_of_thread(const struct thread *thread)
{
    return thread->entry == gate_task_begin ? thread->argument : NULL;
}

static unsigned places_to_leave(const struct task *maker)
{
    if (maker == NULL || maker->seat.session == NULL)
        return maker == NULL ? 0 : PLACES_KEPT;
    unsigned own = 0;
    for (unsigned i = 0; i < tasks_used; i++)
        own += task_at(i)->thread != NULL && task_at(i)->seat.session == maker->seat.session;
    return own < PLACES_OF_SESSION ? PLACES_KEPT_BY_SESSIONS : PLACES_KEPT_BY_LARGE_SESSIONS;
}

/* NULL: the table cannot grow. */
static struct task *free_slot(void)
{
    for (unsigned i = 0; i < tasks_used; i++) {
        if (task_at(i)->thread == NULL)
            return task_at(i);
    }
    if (tasks_used == THREADS_PROGRAM_MAX)
        return NULL;
    if (tasks_used >= THREADS_PROGRAM_STATIC) {
        struct added_task *added = table_new_entry(tasks_used, sizeof *added);
        if (added == NULL)
            return NULL;
        STATE(added_tasks)[tasks_used - THREADS_PROGRAM_STATIC] = added;
    }
    return task_at(tasks_used++);
}

struct task *task_new(struct process *process, const struct registers *begins)
{
    unsigned kept = places_to_leave(task_current());
    budget_add_stacks(kept + 1);
    struct task *task = threads_left(THREAD_PROGRAM) <= kept ? NULL : free_slot();
    if (task == NULL)
        return NULL;
    struct thread *thread = thread_create(THREAD_PROGRAM, gate_task_begin, task, NULL);
    if (thread == NULL)
        return NULL;
    *task = (struct task){.thread = thread, .process = process, .initial_registers = *begins};
    task->id = process->tasks == 0 ? process->id : process_new_id();
    task->cred = process->tasks == 0 ? process->cred : task_current()->cred;
    task->memory_policy = task_current() == NULL ? 0 : task_current()->memory_policy;
    memcpy(task->name, process->name, sizeof task->name);
    struct task **last = &process->first;
    while (*last != NULL)
        last = &(*last)->next;
    *last = task;
    process->tasks++;
    usage_begin_task(task);
    nice_begin_task(task);
    throttle_begin_task(task);
    return task;
}

/* Its children may want a signal then. */
static void notify_children(const struct task *task)
{
    for (struct process *child = processes_next(NULL); child != NULL;
         child = processes_next(child)) {
        if (child->pdeath_signal != 0 && child->parent == task->process->id &&
            child->parent_task == task->id)
            signal_send(child, NULL, child->pdeath_signal);
    }
}

_Noreturn void task_exit_with(int status)
{
    struct task *task = task_current();
    if (task->process->tasks == 1 && !task->process->ending)
        task->process->status = status;
    if (task->is_traced) {
        tracee_of(task)->exit_status = status;
        task->ends = true; /* a live update may come during its last stop */
    }
    task_exit();
}

/* The caller of task_exit cannot continue, so the program does, in a signal handler. This leads
 * back to task_exit at most once. */
static __attribute__((noinline)) _Noreturn void resume_after_exit(struct task *task)
{
    task->record.call = 0;
    signals_deliver(task->registers, -1);
    entry_go(task->registers);
}

_Noreturn void task_exit(void)
{
    struct task *task = task_current();
    struct process *process = task->process;
    if (process_holds_objects(process) && syscall_hooks.survives())
        resume_after_exit(task);
    while (process->dumps_core)
        task_hold(&process->dumps_core, REST_PROGRAM);
    stops_before_exit(task);
    futexes_leave(task);
    pause_to_free_memory();
    files_close_for_exit();
    if (process->tasks == 1)
        dropping_finish();
    notify_children(task);
    task_drop_scratch(task);
    files_release_held(task);
    seccomp_release(task);
    tracees_note_exit(task);
    signals_drop(&task->pending);
    usage_end_task(task);
    process->cpu_ns += task_cpu_ns(task);
    struct task **link = &process->first;
    while (*link != task)
        link = &(*link)->next;
    *link = task->next;
    context_end_task(task);
    futexes_release_waiters(task); /* those that came while it paused */
    task_save_bases(task);         /* task_leave will not */
    task->thread->language_state = NULL;
    task->thread = NULL;
    if (--process->tasks == 0) {
        process->scheduling = task->scheduling;
        process_finish(process);
    } else {
        signals_find_taker(process, UINT64_MAX);
        task_event(process);
    }
    thread_exit();
}

int64_t task_stay_alone(void)
{
    struct task *self = task_current();
    struct process *process = self->process;
    if (task_is_ending(self))
        return -EINTR; /* another one has begun with this before */
    for (struct task *task = process->first; task != NULL; task = task->next) {
        if (task != self) {
            task->ends = true;
            thread_wake(task->thread);
        }
    }
    while (process->tasks > 1) {
        int64_t error = task_wait_killable(process);
        if (error != 0)
            return error;
    }
    futexes_leave(self);
    self->id = process->id;
    tracees_note_new_id(self);
    task_event(process); /* for a pidfd of its former id */
    return 0;
}
