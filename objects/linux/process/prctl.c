/* prctl(2), and small system calls on the current task, such as getpid and exit. */
#include <asm-generic/errno.h>
#include <asm/prctl.h>
#include <linux/prctl.h>
#include <linux/sched.h>
#include <string.h>

#include "objects/linux/entry/hooks.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/capabilities.h"
#include "objects/linux/tracing/seccomp.h"

static int64_t report_number(uint64_t at, int32_t number)
{
    return program_give(at, &number, sizeof number) ? 0 : -EFAULT;
}

/* Of the process, and of who ends before or after it. */
static int64_t control_process(struct process *process, int what, uint64_t value)
{
    switch (what) {
    case PR_SET_PDEATHSIG:
        if (value >= SIGNALS)
            return -EINVAL;
        process->pdeath_signal = (int)value;
        return 0;
    case PR_GET_PDEATHSIG:
        return report_number(value, process->pdeath_signal);
    case PR_SET_TIMERSLACK:
        process->timer_slack_ns = value;
        return 0;
    case PR_GET_TIMERSLACK:
        return process->timer_slack_ns == 0 ? SLACK_USUAL_NS : (int64_t)process->timer_slack_ns;
    case PR_SET_THP_DISABLE:
        process->thp_disabled = value != 0;
        return 0;
    case PR_GET_THP_DISABLE:
        return process->thp_disabled;
    case PR_SET_CHILD_SUBREAPER:
        process->is_child_subreaper = value != 0;
        return 0;
    case PR_GET_CHILD_SUBREAPER:
        return report_number(value, process->is_child_subreaper);
    default:
        return -EINVAL;
    }
}

/* The flag protects memory, so it is the same for all tasks that share it. */
static void set_dumpable(const struct space *space, bool dumpable)
{
    for (struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->process->space == space)
            task->cred.not_dumpable = task->process->cred.not_dumpable = !dumpable;
    }
}

static int64_t control_credentials(struct credentials *cred, int what, uint64_t value)
{
    switch (what) {
    case PR_SET_DUMPABLE:
        if (value > 1)
            return -EINVAL;
        set_dumpable(process_current()->space, value == 1);
        return 0;
    case PR_GET_DUMPABLE:
        return !cred->not_dumpable;
    case PR_SET_NO_NEW_PRIVS:
        cred->no_new_privs = cred->no_new_privs || value == 1;
        return value == 1 ? 0 : -EINVAL;
    case PR_GET_NO_NEW_PRIVS:
        return cred->no_new_privs;
    default:
        return -EINVAL;
    }
}

/* PR_SET_MM: where /proc/PID/cmdline and environ are read. */
static int64_t move_texts(struct process *process, uint64_t which, uint64_t address)
{
    if (!credentials_capable(credentials_current(), CAP_SYS_RESOURCE))
        return -EPERM;
    if (which < PR_SET_MM_ARG_START || which > PR_SET_MM_ENV_END || address == 0 ||
        address >= PROGRAM_END)
        return -EINVAL;
    uint64_t *range = which < PR_SET_MM_ENV_START ? process->arguments : process->environment;
    const bool is_end = which == PR_SET_MM_ARG_END || which == PR_SET_MM_ENV_END;
    if (is_end ? address < range[0] : address > range[1])
        return -EINVAL;
    range[is_end] = address;
    return 0;
}

/* No memory error ever reaches a program, so the policy is only kept. */
static int64_t set_mce_policy(struct task *task, uint64_t how, uint64_t policy)
{
    if (how == PR_MCE_KILL_CLEAR ? policy != 0
                                 : how != PR_MCE_KILL_SET || policy > PR_MCE_KILL_DEFAULT)
        return -EINVAL;
    task->mce_policy = how == PR_MCE_KILL_CLEAR ? 0 : (uint8_t)(policy ^ PR_MCE_KILL_DEFAULT);
    return 0;
}

/* Options of which a world has only one setting. */
static int64_t control_machine(int what, uint64_t value)
{
    switch (what) {
    case PR_GET_TIMING:
        return PR_TIMING_STATISTICAL;
    case PR_SET_TIMING:
        return value == PR_TIMING_STATISTICAL ? 0 : -EINVAL;
    case PR_GET_TSC:
        return report_number(value, PR_TSC_ENABLE);
    case PR_SET_TSC:
        return value == PR_TSC_ENABLE ? 0 : -EINVAL;
    case PR_GET_SPECULATION_CTRL:
        return value <= PR_SPEC_INDIRECT_BRANCH ? (int64_t)PR_SPEC_ENABLE : -ENODEV;
    case PR_SET_SPECULATION_CTRL:
        return value <= PR_SPEC_INDIRECT_BRANCH ? -ENXIO : -ENODEV;
    default:
        return -EINVAL;
    }
}

/* The arguments behind so many must be 0. */
static unsigned argument_count(int what)
{
    switch (what) {
    case PR_GET_NO_NEW_PRIVS:
    case PR_GET_THP_DISABLE:
    case PR_MCE_KILL_GET:
        return 0;
    case PR_SET_NO_NEW_PRIVS:
    case PR_SET_THP_DISABLE:
    case PR_GET_SPECULATION_CTRL:
        return 1;
    case PR_MCE_KILL:
    case PR_SET_MM:
    case PR_SET_SPECULATION_CTRL:
        return 2;
    default:
        return 4;
    }
}

int64_t linux_prctl(int what, uint64_t value, uint64_t second, uint64_t third, uint64_t fourth)
{
    const uint64_t arguments[] = {value, second, third, fourth};
    int64_t result;
    if (syscall_hooks.prctl(what, arguments, &result))
        return result;
    result = capabilities_control(what, arguments);
    if (result != -ENOSYS)
        return result;
    for (unsigned i = argument_count(what); i < 4; i++) {
        if (arguments[i] != 0)
            return -EINVAL;
    }
    struct task *task = task_current();
    char name[sizeof task->name] = {0};
    switch (what) {
    case PR_SET_NAME: /* a longer one is cut */
        if (program_take_text(name, value, sizeof name - 1) == -EFAULT)
            return -EFAULT;
        memcpy(task->name, name, sizeof name);
        return 0;
    case PR_GET_NAME:
        return program_give(value, task->name, sizeof task->name) ? 0 : -EFAULT;
    case PR_SET_MM:
        return move_texts(task->process, value, second);
    case PR_MCE_KILL:
        return set_mce_policy(task, value, second);
    case PR_MCE_KILL_GET:
        return task->mce_policy ^ PR_MCE_KILL_DEFAULT;
    case PR_GET_SECCOMP:
        return task->seccomp_mode;
    case PR_SET_SECCOMP:
        return seccomp_set_mode(value, second);
    case PR_GET_TID_ADDRESS:
        return program_give(value, &task->clear_child_tid, sizeof value) ? 0 : -EFAULT;
    case PR_SET_TIMERSLACK:
    case PR_GET_TIMERSLACK:
    case PR_SET_THP_DISABLE:
    case PR_GET_THP_DISABLE:
    case PR_SET_PDEATHSIG:
    case PR_GET_PDEATHSIG:
    case PR_SET_CHILD_SUBREAPER:
    case PR_GET_CHILD_SUBREAPER:
        return control_process(task->process, what, value);
    case PR_SET_DUMPABLE:
    case PR_GET_DUMPABLE:
    case PR_SET_NO_NEW_PRIVS:
    case PR_GET_NO_NEW_PRIVS:
        return control_credentials(&task->cred, what, value);
    default:
        return control_machine(what, value);
    }
}

/* Nothing goes by it: addresses are never random here, which is what programs ask for. */
int64_t linux_personality(uint32_t wanted)
{
    uint32_t before = process_current()->personality;
    if (wanted != UINT32_MAX)
        process_current()->personality = wanted;
    return before;
}

int64_t task_control_bases(struct task *task, int what, uint64_t value)
{
    if ((what == ARCH_SET_GS || what == ARCH_SET_FS) && value >= PROGRAM_END)
        return -EPERM;
    switch (what) {
    case ARCH_SET_GS:
        task->gs_base = value;
        break;
    case ARCH_SET_FS:
        task->fs_base = value;
        break;
    case ARCH_GET_FS:
        return program_give(value, &task->fs_base, sizeof task->fs_base) ? 0 : -EFAULT;
    case ARCH_GET_GS:
        return program_give(value, &task->gs_base, sizeof task->gs_base) ? 0 : -EFAULT;
    default:
        return -EINVAL;
    }
    return 0;
}

int64_t linux_arch_prctl(int what, uint64_t value)
{
    struct task *task = task_current();
    task_save_bases(task);
    const int64_t result = task_control_bases(task, what, value);
    task_load_bases(task);
    return result;
}

/* --- Numbers and ends ------------------------------------------------------------------------- */

int64_t linux_gettid(void)
{
    const struct task *task = task_current();
    return pid_seen_by(task->process, task->id);
}

int64_t linux_getpid(void)
{
    const struct process *process = task_current()->process;
    return pid_seen_by(process, process->id);
}

int64_t linux_getppid(void)
{
    const struct process *process = task_current()->process;
    return pid_seen_by(process, process->parent);
}

int64_t linux_set_tid_address(uint64_t word)
{
    task_current()->clear_child_tid = word;
    return linux_gettid();
}

int64_t linux_exit(int status)
{
    task_exit_with((status & 255) << 8);
}

int64_t linux_exit_group(int status)
{
    process_end(task_current()->process, (status & 255) << 8);
    task_exit();
}

int64_t linux_sched_yield(void)
{
    thread_yield_to_equals();
    return 0;
}
