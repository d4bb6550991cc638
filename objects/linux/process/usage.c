#include "objects/linux/process/usage.h"

#include <asm-generic/errno.h>
#include <asm/unistd.h>
#include <linux/resource.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/time/clock.h"

/* Timing a call costs two kernel calls, so of the fast ones only one in 2^SAMPLE_BITS is timed. */
#define SAMPLE_BITS 6
#define FAST_NS 200000
/* A snapshot in the middle of a sample must not count many times. */
#define OWED_NS_MAX TURN_NS

/* What struct task has no room for. */
struct task_account {
    uint64_t charged_ns; /* of its CPU time */
    uint64_t system_ns;  /* of that */
    uint64_t owed_ns;    /* system time beyond that, which is taken from later CPU time */
    uint64_t timed_from_ns;
    uint32_t weight; /* for how many calls the current one stands; 0: it is not timed */
    uint32_t random;
    uint64_t faults, waits, read_bytes, written_bytes;
    uint64_t reserved;
};

/* Likewise for struct process. That has the CPU times from which user_ns follows. */
struct process_account {
    struct usage ended_tasks, children;
    struct usage_peaks peaks;
    uint32_t program; /* of the peaks */
    uint64_t suspended_ns;
    uint64_t reserved;
};

STATE_HOT_VARIABLE(struct task_account[THREADS_PROGRAM_STATIC], task_accounts);
STATE_VARIABLE(struct process_account[PROCESSES_STATIC], process_accounts);
STATE_VARIABLE(bool[CALLS], call_was_fast);

static struct task_account *account_of_task(const struct task *task)
{
    return TASK_ENTRY(STATE(task_accounts), task, account);
}

static struct process_account *account_of(const struct process *process)
{
    return PROCESS_ENTRY(STATE(process_accounts), process, account);
}

static uint64_t greater(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

/* Splits the task's CPU time up to `cpu_ns`. */
static void charge(const struct task *task, uint64_t cpu_ns)
{
    struct task_account *account = account_of_task(task);
    if (cpu_ns <= account->charged_ns)
        return;
    const uint64_t ns = cpu_ns - account->charged_ns;
    const uint64_t owed_ns = account->owed_ns + ns * account->weight, system_ns = less(owed_ns, ns);
    account->charged_ns = cpu_ns;
    account->system_ns += system_ns;
    account->owed_ns = less(owed_ns - system_ns, OWED_NS_MAX);
    load_charge(task, ns - system_ns, system_ns);
    if (task == task_current())
        balance_earn(task_current(), ns - system_ns);
}

static void add(struct usage *sum, struct usage more)
{
    sum->user_ns += more.user_ns;
    sum->system_ns += more.system_ns;
    sum->faults += more.faults;
    sum->waits += more.waits;
    sum->preemptions += more.preemptions;
    sum->reads += more.reads;
    sum->writes += more.writes;
    sum->read_bytes += more.read_bytes;
    sum->written_bytes += more.written_bytes;
}

/* --- Figures ---------------------------------------------------------------------------------- */

struct usage usage_of_task(const struct task *task)
{
    const struct task_account *account = account_of_task(task);
    charge(task, task_cpu_ns(task));
    return (struct usage){.user_ns = account->charged_ns - account->system_ns,
                          .system_ns = account->system_ns,
                          .faults = account->faults,
                          .waits = account->waits,
                          .preemptions = task->ticks,
                          .reads = task->reads,
                          .writes = task->writes,
                          .read_bytes = account->read_bytes,
                          .written_bytes = account->written_bytes};
}

struct usage usage_of_process(const struct process *process)
{
    struct usage sum = account_of(process)->ended_tasks;
    sum.user_ns = process->cpu_ns - less(sum.system_ns, process->cpu_ns);
    for (const struct task *task = process->first; task != NULL; task = task->next)
        add(&sum, usage_of_task(task));
    return sum;
}

struct usage usage_of_children(const struct process *process)
{
    struct usage sum = account_of(process)->children;
    sum.user_ns = process->children_cpu_ns - less(sum.system_ns, process->children_cpu_ns);
    return sum;
}

struct usage usage_with_children(const struct process *process)
{
    struct usage sum = usage_of_process(process);
    add(&sum, usage_of_children(process));
    return sum;
}

struct usage_peaks usage_peaks_of(const struct process *process)
{
    const struct process_account *account = account_of(process);
    struct usage_peaks peaks = {0};
    if (account->program == process->exec_id)
        peaks = account->peaks;
    if (process->space != NULL) {
        peaks.resident_pages = greater(peaks.resident_pages, space_pages(process->space));
        peaks.mapped_bytes = greater(peaks.mapped_bytes, space_bytes(process->space));
    }
    return peaks;
}

uint64_t usage_start_ns(const struct process *process)
{
    return process->start_ns + account_of(process)->suspended_ns;
}

/* --- System calls ----------------------------------------------------------------------------- */

static uint64_t most_pages_of(const struct process *process)
{
    return greater(process->maxrss_pages, usage_peaks_of(process).resident_pages);
}

static bool give(struct usage usage, uint64_t pages, uint64_t at)
{
    const struct linux_time user = linux_time_of(usage.user_ns);
    const struct linux_time system = linux_time_of(usage.system_ns);
    const struct rusage reported = {.ru_utime = {user.s, user.ns / 1000},
                                    .ru_stime = {system.s, system.ns / 1000},
                                    .ru_maxrss = (long)(pages * PAGE_BYTES / 1024),
                                    .ru_minflt = (long)usage.faults,
                                    .ru_nvcsw = (long)usage.waits,
                                    .ru_nivcsw = (long)usage.preemptions};
    return program_give(at, &reported, sizeof reported);
}

bool usage_give_of_child(const struct process *child, uint64_t at)
{
    if (child == NULL)
        return at == 0 || give((struct usage){0}, 0, at);
    return at == 0 || give(usage_with_children(child),
                           greater(most_pages_of(child), child->children_maxrss_pages), at);
}

int64_t linux_getrusage(int who, uint64_t user_at)
{
    const struct process *process = process_current();
    if (who < RUSAGE_CHILDREN || who > RUSAGE_THREAD)
        return -EINVAL;
    if (who == RUSAGE_CHILDREN)
        return give(usage_of_children(process), process->children_maxrss_pages, user_at) ? 0
                                                                                         : -EFAULT;
    const struct usage usage =
        who == RUSAGE_SELF ? usage_of_process(process) : usage_of_task(task_current());
    return give(usage, most_pages_of(process), user_at) ? 0 : -EFAULT;
}

int64_t linux_times(uint64_t user_at)
{
    const struct usage own = usage_of_process(process_current());
    const struct usage children = usage_of_children(process_current());
    const uint64_t ticks[4] = {own.user_ns / NS_A_TICK, own.system_ns / NS_A_TICK,
                               children.user_ns / NS_A_TICK, children.system_ns / NS_A_TICK};
    if (user_at != 0 && !program_give(user_at, ticks, sizeof ticks))
        return -EFAULT;
    return (int64_t)(abi_clock() / NS_A_TICK);
}

/* --- Events ----------------------------------------------------------------------------------- */

void usage_begin_process(const struct process *process)
{
    *account_of(process) = (struct process_account){.suspended_ns = timelines_suspended_ns()};
}

void usage_begin_task(const struct task *task)
{
    *account_of_task(task) = (struct task_account){.random = (uint32_t)task->id};
    load_counters()->forks++;
    load_counters()->last_id = task->id;
}

static void note_peaks(struct process *process)
{
    struct process_account *account = account_of(process);
    const struct usage_peaks peaks = usage_peaks_of(process);
    if (account->program == process->exec_id &&
        peaks.resident_pages == account->peaks.resident_pages &&
        peaks.mapped_bytes == account->peaks.mapped_bytes)
        return; /* no page is written for nothing */
    account->program = process->exec_id;
    account->peaks = peaks;
    process->maxrss_pages = greater(process->maxrss_pages, peaks.resident_pages);
}

void usage_begin_call(const struct task *task, uint64_t number)
{
    struct task_account *account = account_of_task(task);
    const bool is_fast = STATE(call_was_fast)[number % CALLS];
    account->random = account->random * 1664525u + 1013904223u;
    if (is_fast && account->random >> (32 - SAMPLE_BITS) != 0)
        return;
    charge(task, task_cpu_ns(task));
    account->timed_from_ns = account->charged_ns;
    account->weight = is_fast ? 1u << SAMPLE_BITS : 1;
}

void usage_end_call(struct task *task, uint64_t number, int64_t result)
{
    enum { READS = 1, WRITES = 2, MAPS = 4 };
    static const uint8_t effects[CALLS] = {[__NR_read] = READS,
                                           [__NR_pread64] = READS,
                                           [__NR_readv] = READS,
                                           [__NR_preadv] = READS,
                                           [__NR_preadv2] = READS,
                                           [__NR_write] = WRITES,
                                           [__NR_pwrite64] = WRITES,
                                           [__NR_writev] = WRITES,
                                           [__NR_pwritev] = WRITES,
                                           [__NR_pwritev2] = WRITES,
                                           [__NR_sendfile] = READS | WRITES,
                                           [__NR_copy_file_range] = READS | WRITES,
                                           [__NR_mmap] = MAPS,
                                           [__NR_mremap] = MAPS,
                                           [__NR_brk] = MAPS,
                                           [__NR_shmat] = MAPS};
    struct task_account *account = account_of_task(task);
    const unsigned effect = number < CALLS ? effects[number] : 0;
    const uint64_t bytes = result > 0 ? (uint64_t)result : 0;
    if ((effect & READS) != 0) {
        task->reads++;
        account->read_bytes += bytes;
    }
    if ((effect & WRITES) != 0) {
        task->writes++;
        account->written_bytes += bytes;
    }
    if ((effect & MAPS) != 0)
        note_peaks(task->process);
    if (account->weight == 0)
        return;
    charge(task, task_cpu_ns(task));
    account->weight = 0;
    const bool is_fast = account->charged_ns - account->timed_from_ns < FAST_NS;
    if (STATE(call_was_fast)[number % CALLS] != is_fast)
        STATE(call_was_fast)[number % CALLS] = is_fast;
}

void usage_note_fault(void)
{
    const struct task *task = task_current();
    load_counters()->faults++;
    if (task == NULL)
        return;
    account_of_task(task)->faults++;
    note_peaks(task->process);
}

void usage_end_turn(struct task *task)
{
    charge(task, task->cpu_ns);
    task->ticks += task->thread->state == THREAD_RUNNABLE;
    account_of_task(task)->waits += task->thread->state == THREAD_PARKED && !lending_has(task);
}

void usage_update(const struct task *task)
{
    charge(task, task_cpu_ns(task));
}

void usage_charge_lent(struct task *task, uint64_t ns)
{
    task->cpu_ns += ns;
    account_of_task(task)->charged_ns += ns;
    load_charge_lent(task, ns);
}

void usage_end_task(const struct task *task)
{
    note_peaks(task->process);
    add(&account_of(task->process)->ended_tasks, usage_of_task(task));
}

void usage_reap(struct process *parent, const struct process *child)
{
    add(&account_of(parent)->children, usage_with_children(child));
    parent->children_cpu_ns += child->cpu_ns + child->children_cpu_ns;
    parent->children_maxrss_pages = greater(
        parent->children_maxrss_pages, greater(child->maxrss_pages, child->children_maxrss_pages));
}
