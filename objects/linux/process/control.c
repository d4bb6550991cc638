/* What a task says of itself, and of name spaces. */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"

enum {
    SET_ORPHAN_SIGNAL = 1,
    ORPHAN_SIGNAL = 2,
    DUMPS = 3,
    SET_DUMPS = 4,
    KEEPS_CAPABILITIES = 7,
    SET_KEEPS_CAPABILITIES = 8,
    SET_NAME = 15,
    GET_NAME = 16,
    HAS_CAPABILITY = 23,
    DROP_CAPABILITY = 24,
    SET_GAINS_NOTHING = 38,
    GAINS_NOTHING = 39,
    SET_ADOPTS = 36,
    ADOPTS = 37
};

static int64_t tell_number(uint64_t at, int32_t number)
{
    return program_give(at, &number, sizeof number) ? 0 : -EFAULT;
}

/* Of the process, and of who ends before or after it. */
static int64_t control_process(struct process *process, int what, uint64_t value)
{
    switch (what) {
    case SET_ORPHAN_SIGNAL:
        if (value >= SIGNALS)
            return -EINVAL;
        process->orphan_signal = (int)value;
        return 0;
    case ORPHAN_SIGNAL:
        return tell_number(value, process->orphan_signal);
    case SET_ADOPTS:
        process->adopts = value != 0;
        return 0;
    case ADOPTS:
        return tell_number(value, process->adopts);
    default:
        return -EINVAL;
    }
}

static int64_t control_identity(struct identity *identity, int what, uint64_t value)
{
    switch (what) {
    case SET_DUMPS:
        if (value > 1)
            return -EINVAL;
        identity->hides = value == 0;
        return 0;
    case DUMPS:
        return !identity->hides;
    case KEEPS_CAPABILITIES:
        return identity->keeps_capabilities;
    case SET_KEEPS_CAPABILITIES:
        if (value > 1)
            return -EINVAL;
        identity->keeps_capabilities = value != 0;
        return 0;
    case HAS_CAPABILITY:
        return value > CAPABILITY_LAST ? -EINVAL : (int64_t)(identity->bounding >> value & 1);
    case DROP_CAPABILITY:
        if (value > CAPABILITY_LAST || !identity_can(identity, CAN_SET_CAPABILITIES))
            return value > CAPABILITY_LAST ? -EINVAL : -EPERM;
        identity->bounding &= ~(1ull << value);
        return 0;
    case SET_GAINS_NOTHING:
        identity->gains_nothing = identity->gains_nothing || value == 1;
        return value == 1 ? 0 : -EINVAL;
    case GAINS_NOTHING:
        return identity->gains_nothing;
    default:
        return -EINVAL;
    }
}

int64_t linux_prctl(int what, uint64_t value)
{
    struct task *task = task_current();
    char name[sizeof task->name] = {0};
    switch (what) {
    case SET_NAME: /* a longer one is cut */
        if (program_take_text(name, value, sizeof name - 1) == -EFAULT)
            return -EFAULT;
        memcpy(task->name, name, sizeof name);
        return 0;
    case GET_NAME:
        return program_give(value, task->name, sizeof task->name) ? 0 : -EFAULT;
    case SET_ORPHAN_SIGNAL:
    case ORPHAN_SIGNAL:
    case SET_ADOPTS:
    case ADOPTS:
        return control_process(task->process, what, value);
    default:
        return control_identity(&task->identity, what, value);
    }
}

enum { SET_GS = 0x1001, SET_FS = 0x1002, GET_FS = 0x1003, GET_GS = 0x1004 };

int64_t linux_arch_prctl(int what, uint64_t value)
{
    struct task *task = task_current();
    if ((what == SET_GS || what == SET_FS) && value >= PROGRAM_END)
        return -EPERM;
    switch (what) {
    case SET_GS:
        task->gs_base = value;
        break;
    case SET_FS:
        task->fs_base = value;
        break;
    case GET_FS:
        return program_give(value, &task->fs_base, sizeof task->fs_base) ? 0 : -EFAULT;
    case GET_GS:
        return program_give(value, &task->gs_base, sizeof task->gs_base) ? 0 : -EFAULT;
    default:
        return -EINVAL;
    }
    task_load_bases(task);
    return 0;
}

int64_t name_spaces_refuse(void)
{
    return identity_can(identity_current(), CAN_ADMINISTER) ? -EINVAL : -EPERM;
}

/* There is one name space of each kind. */
int64_t linux_setns(int number, int flags)
{
    int64_t process = pidfd_process(number);
    if (file_of(number) == NULL)
        return -EBADF;
    if (process < 0 || flags == 0 || (flags & ~0x7e020080) != 0)
        return -EINVAL;
    const struct process *other = process_of((int)process);
    return other == NULL || other->ended ? -ESRCH : -EPERM;
}

#define NEW_USERS 0x10000000
#define WITHIN_PROCESS \
    0x50f00 /* files, folder and the like: they are not shared between processes */

/* Who makes users of its own is root among them, and nobody here. */
int64_t linux_unshare(uint64_t flags)
{
    struct identity *identity = &task_current()->identity;
    if ((flags & ~(uint64_t)(NEW_USERS | WITHIN_PROCESS)) != 0)
        return name_spaces_refuse();
    if ((flags & NEW_USERS) != 0)
        identity->effective = identity->permitted = 0;
    return 0;
}

/* --- Numbers and ends ------------------------------------------------------------------------- */

int64_t linux_gettid(void)
{
    return task_current()->id;
}

int64_t linux_getpid(void)
{
    return task_current()->process->id;
}

int64_t linux_getppid(void)
{
    return task_current()->process->parent;
}

int64_t linux_set_tid_address(uint64_t word)
{
    task_current()->cleared_at_end = word;
    return task_current()->id;
}

/* What the last task says counts for the process. */
int64_t linux_exit(int status)
{
    struct process *process = process_current();
    if (process->tasks == 1 && !process->ending)
        process->status = (status & 255) << 8;
    task_exit();
}

int64_t linux_exit_group(int status)
{
    process_end(task_current()->process, (status & 255) << 8);
    task_exit();
}

int64_t linux_sched_yield(void)
{
    thread_yield();
    return 0;
}
