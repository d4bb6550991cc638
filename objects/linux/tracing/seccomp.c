#include "objects/linux/tracing/seccomp.h"

#include <asm-generic/errno.h>
#include <asm/unistd.h>
#include <linux/audit.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <stdlib.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/lib/bpf.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/calls.h"
#include "objects/linux/tracing/core.h"
#include "objects/linux/tracing/limits.h"

#define ERRNO_MAX 4095
#define WORDS_NR_AND_ARCH 3u /* of struct seccomp_data, as bits */
/* SPEC_ALLOW asks for no mitigation, and there is none. */
#define FILTER_FLAGS                                                                        \
    (SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_LOG | SECCOMP_FILTER_FLAG_SPEC_ALLOW | \
     SECCOMP_FILTER_FLAG_TSYNC_ESRCH)

struct seccomp_filter {
    struct seccomp_filter *previous;
    uint32_t references;  /* tasks, and later filters */
    uint32_t depth, cost; /* filters and instructions, with those of the previous ones */
    uint16_t count;
    bool logs;
    /* A bit for each call: this filter and the previous ones always allow it; it is in the log. */
    uint64_t allowed[CALLS / 64], logged[CALLS / 64];
    uint64_t reserved[2];
    struct sock_filter program[];
};

STATE_VARIABLE(struct seccomp_filter *[THREADS_PROGRAM_STATIC],
               seccomp_filters); /* by task_index */
STATE_VARIABLE(uint64_t, seccomp_bytes);

static struct seccomp_filter *filter_of(const struct task *task)
{
    return *TASK_ENTRY(STATE(seccomp_filters), task, filter);
}

static size_t filter_bytes(size_t count)
{
    return sizeof(struct seccomp_filter) + count * sizeof(struct sock_filter);
}

/* --- Judging ---------------------------------------------------------------------------------- */

/* The result with the most restrictive action; of equal ones, the newest filter's. */
static uint32_t run_filters(const struct task *task, int number, bool *logs)
{
    struct seccomp_filter *newest = filter_of(task);
    const unsigned call = (unsigned)number;
    if (call < CALLS && (newest->allowed[call / 64] >> call % 64 & 1) != 0)
        return SECCOMP_RET_ALLOW;
    const struct registers *now = task->registers;
    const struct seccomp_data data = {
        .nr = number,
        .arch = AUDIT_ARCH_X86_64,
        .instruction_pointer = now->rip,
        .args = {now->rdi, now->rsi, now->rdx, now->r10, now->r8, now->r9}};
    uint32_t result = SECCOMP_RET_ALLOW, words = 0;
    const struct bpf_input input = {.data = &data, .bytes = sizeof data, .words_read = &words};
    for (const struct seccomp_filter *filter = newest; filter != NULL; filter = filter->previous) {
        uint32_t own = bpf_run(filter->program, BPF_FOR_SECCOMP, &input);
        if ((int32_t)(own & SECCOMP_RET_ACTION_FULL) <
            (int32_t)(result & SECCOMP_RET_ACTION_FULL)) {
            result = own;
            *logs = filter->logs;
        }
    }
    if (result == SECCOMP_RET_ALLOW && call < CALLS && (words & ~WORDS_NR_AND_ARCH) == 0)
        newest->allowed[call / 64] |= 1ull << call % 64;
    return result;
}

/* Once for each filter and call, so that a loop does not flood the log. */
static void log_action(const struct task *task, int number, uint32_t action)
{
    const unsigned call = (unsigned)number % CALLS;
    uint64_t *word = &filter_of(task)->logged[call / 64];
    char line[400];
    if ((*word >> call % 64 & 1) != 0)
        return;
    *word |= 1ull << call % 64;
    (void)snprintf(line, sizeof line, "process %d, %s: seccomp action 0x%x for %s (system call %d)",
                   task->process->id, task->process->program, action,
                   subsystems.syscall_name((unsigned)number), number);
    console_log(line);
}

static struct signal_info sigsys_info(const struct task *task, int number, uint16_t data)
{
    return (struct signal_info){
        .number = SIGSYS,
        .error = data,
        .code = SYS_SECCOMP,
        .words = {task->registers->rip, (uint32_t)number | (uint64_t)AUDIT_ARCH_X86_64 << 32}};
}

enum seccomp_verdict seccomp_judge(struct task *task, int number, uint16_t *message)
{
    if (task->seccomp_mode == SECCOMP_MODE_STRICT && number != __NR_read && number != __NR_write &&
        number != __NR_exit && number != __NR_rt_sigreturn)
        task_exit_with(SIGKILL);
    if (task->seccomp_mode != SECCOMP_MODE_FILTER)
        return SECCOMP_ALLOWS;
    bool logs = false;
    const uint32_t result = run_filters(task, number, &logs);
    const uint32_t action = result & SECCOMP_RET_ACTION_FULL;
    const uint16_t data = *message = result & SECCOMP_RET_DATA;
    if (logs || action == SECCOMP_RET_LOG)
        log_action(task, number, action);
    if (action == SECCOMP_RET_ALLOW || action == SECCOMP_RET_LOG)
        return SECCOMP_ALLOWS;
    const struct signal_info info = sigsys_info(task, number, data);
    switch (action) {
    case SECCOMP_RET_TRACE:
        return SECCOMP_ASKS_TRACER;
    case SECCOMP_RET_USER_NOTIF: /* nobody listens */
        task->registers->rax = (uint64_t)-ENOSYS;
        return SECCOMP_REFUSES;
    case SECCOMP_RET_ERRNO:
        task->registers->rax = -(uint64_t)(data < ERRNO_MAX ? data : ERRNO_MAX);
        return SECCOMP_REFUSES;
    case SECCOMP_RET_TRAP:
        task->registers->rax = (uint32_t)number;
        signal_force(&info);
        return SECCOMP_REFUSES;
    default:
        log_action(task, number, action);
        if (action != SECCOMP_RET_KILL_THREAD || task->process->tasks == 1)
            core_end_process(&info);
        task_exit_with(SIGSYS);
    }
}

/* --- Sharing ---------------------------------------------------------------------------------- */

static void set_filter(const struct task *task, struct seccomp_filter *filter)
{
    struct seccomp_filter *old = filter_of(task);
    *TASK_ENTRY(STATE(seccomp_filters), task, filter) = filter;
    if (filter != NULL)
        filter->references++;
    while (old != NULL && --old->references == 0) {
        struct seccomp_filter *previous = old->previous;
        STATE(seccomp_bytes) -= filter_bytes(old->count);
        free(old);
        old = previous;
    }
}

void seccomp_inherit(struct task *child)
{
    child->seccomp_mode = task_current()->seccomp_mode;
    if (child->seccomp_mode == SECCOMP_MODE_FILTER)
        set_filter(child, filter_of(task_current()));
}

void seccomp_release(struct task *task)
{
    if (task->seccomp_mode == SECCOMP_MODE_FILTER)
        set_filter(task, NULL);
}

unsigned seccomp_filter_count(const struct task *task)
{
    return filter_of(task) == NULL ? 0 : filter_of(task)->depth;
}

/* --- Installing ------------------------------------------------------------------------------- */

/* A thread with a restriction that `task` lacks; 0: there is none. */
static int diverged_thread(const struct task *task)
{
    const struct seccomp_filter *found = NULL;
    for (const struct task *other = task->process->first; other != NULL; other = other->next) {
        const struct seccomp_filter *theirs = filter_of(other);
        if (theirs != found) {
            found = filter_of(task);
            while (found != NULL && found != theirs)
                found = found->previous;
        }
        if (theirs != found || other->seccomp_mode == SECCOMP_MODE_STRICT)
            return pid_of(other->id);
    }
    return 0;
}

static uint64_t weigh_filters(const struct process *process)
{
    uint64_t bytes = 0;
    for (const struct task *task = process->first; task != NULL; task = task->next) {
        uint64_t fraction = CENSUS_WHOLE;
        for (const struct seccomp_filter *filter = filter_of(task); filter != NULL;
             filter = filter->previous) {
            fraction /= filter->references;
            bytes += fraction * filter_bytes(filter->count);
        }
    }
    return bytes;
}

static uint64_t count_filter_bytes(uint32_t user)
{
    return census_sum(user, weigh_filters) / CENSUS_WHOLE;
}

/* Takes `filter` if it returns 0. */
static int64_t install(struct task *task, struct seccomp_filter *filter, uint32_t flags)
{
    const bool syncs = (flags & SECCOMP_FILTER_FLAG_TSYNC) != 0;
    struct seccomp_filter *previous = filter_of(task);
    const uint32_t cost = filter->count + (previous == NULL ? 0 : previous->cost);
    const uint64_t bytes = filter_bytes(filter->count);
    if (!bpf_check(filter->program, filter->count, BPF_FOR_SECCOMP))
        return -EINVAL;
    if (cost > SECCOMP_THREAD_INSTRUCTIONS_MAX ||
        !shortage_admits(SHORTAGE_SECCOMP_FILTERS, STATE(seccomp_bytes), bytes, SECCOMP_BYTES_MAX,
                         count_filter_bytes))
        return -ENOMEM;
    const int diverged = syncs ? diverged_thread(task) : 0;
    if (diverged != 0)
        return (flags & SECCOMP_FILTER_FLAG_TSYNC_ESRCH) != 0 ? -ESRCH : diverged;
    STATE(seccomp_bytes) += bytes;
    filter->previous = previous; /* with the task's reference */
    filter->references = 1;
    filter->depth = seccomp_filter_count(task) + 1;
    filter->cost = cost + SECCOMP_FILTER_SURCHARGE;
    filter->logs = (flags & SECCOMP_FILTER_FLAG_LOG) != 0;
    *TASK_ENTRY(STATE(seccomp_filters), task, filter) = filter;
    task->seccomp_mode = SECCOMP_MODE_FILTER;
    for (struct task *other = task->process->first; syncs && other != NULL; other = other->next) {
        seccomp_inherit(other);
        other->cred.no_new_privs |= task->cred.no_new_privs;
    }
    return 0;
}

static int64_t add_filter(struct task *task, uint32_t flags, uint64_t at)
{
    struct sock_fprog wanted;
    if ((flags & ~FILTER_FLAGS) != 0)
        return -EINVAL;
    if (!program_take(&wanted, at, sizeof wanted))
        return -EFAULT;
    if (wanted.len == 0 || wanted.len > BPF_MAXINSNS)
        return -EINVAL;
    if (!task->cred.no_new_privs && !credentials_capable(&task->cred, CAP_SYS_ADMIN))
        return -EACCES;
    if (wanted.filter == NULL)
        return -EINVAL;
    struct seccomp_filter *filter = calloc(1, filter_bytes(wanted.len));
    if (filter == NULL)
        return -ENOMEM;
    filter->count = wanted.len;
    int64_t result = -EFAULT;
    if (program_take(filter->program, (uint64_t)wanted.filter, wanted.len * sizeof *wanted.filter))
        result = install(task, filter, flags);
    if (result != 0)
        free(filter);
    return result;
}

static int64_t check_action(uint64_t at)
{
    uint32_t action;
    if (!program_take(&action, at, sizeof action))
        return -EFAULT;
    switch (action) {
    case SECCOMP_RET_KILL_PROCESS:
    case SECCOMP_RET_KILL_THREAD:
    case SECCOMP_RET_TRAP:
    case SECCOMP_RET_ERRNO:
    case SECCOMP_RET_TRACE:
    case SECCOMP_RET_LOG:
    case SECCOMP_RET_ALLOW:
        return 0;
    default:
        return -EOPNOTSUPP;
    }
}

int64_t linux_seccomp(uint32_t operation, uint32_t flags, uint64_t argument)
{
    struct task *task = task_current();
    switch (operation) {
    case SECCOMP_SET_MODE_STRICT:
        if (flags != 0 || argument != 0 || task->seccomp_mode != SECCOMP_MODE_DISABLED)
            return -EINVAL;
        task->seccomp_mode = SECCOMP_MODE_STRICT;
        return 0;
    case SECCOMP_SET_MODE_FILTER:
        return add_filter(task, flags, argument);
    case SECCOMP_GET_ACTION_AVAIL:
        return flags != 0 ? -EINVAL : check_action(argument);
    default:
        return -EINVAL;
    }
}

int64_t seccomp_set_mode(uint64_t mode, uint64_t program)
{
    if (mode == SECCOMP_MODE_STRICT)
        return linux_seccomp(SECCOMP_SET_MODE_STRICT, 0, 0);
    return mode == SECCOMP_MODE_FILTER ? add_filter(task_current(), 0, program) : -EINVAL;
}
