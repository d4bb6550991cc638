/* Access to other processes: process_vm_readv(2), process_vm_writev(2) and kcmp(2). */
#include <asm-generic/errno.h>
#include <linux/kcmp.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/lending.h"

bool process_may_access(const struct process *process, unsigned by)
{
    if (process == process_current())
        return true;
    for (const struct task *task = process->first; task != NULL; task = task->next) {
        if (!credentials_may_ptrace(&task->cred, by))
            return false;
    }
    return credentials_may_ptrace(&process->cred, by);
}

static int64_t find_other(int id, const struct process **process)
{
    const struct task *task = task_of(pid_to_id(id));
    if (task == NULL)
        return -ESRCH;
    *process = task->process;
    return process_may_access(*process, REAL) ? 0 : -EPERM;
}

/* --- Memory ----------------------------------------------------------------------------------- */

int64_t process_copy(const struct process *process, uint64_t at, void *buffer, size_t bytes,
                     bool writes)
{
    struct space *before = space_entered();
    static uint8_t chunk[PAGE_BYTES];
    size_t done = 0;
    while (done < bytes && process->space != NULL) {
        size_t left = PAGE_BYTES - (at + done) % PAGE_BYTES;
        size_t count = bytes - done < left ? bytes - done : left;
        const struct region *region = space_region(process->space, at + done);
        if (region == NULL || region->first > at + done || region->prot == 0 ||
            !space_fault(process->space, at + done, writes, false))
            break;
        if (writes && (region->prot & PROT_EXEC) != 0) /* see writable_code.h */
            lending_recall_space(space_tables(process->space)->root);
        if (writes)
            memcpy(chunk, (char *)buffer + done, count);
        space_enter(process->space);
        void *there = program_pointer(at + done, count);
        program_copy(writes ? there : chunk, writes ? chunk : there, count);
        space_enter(before);
        if (!writes)
            memcpy((char *)buffer + done, chunk, count);
        done += count;
    }
    return done == 0 && bytes > 0 ? -EIO : (int64_t)done;
}

int64_t process_copy_by_force(const struct process *process, uint64_t at, void *buffer,
                              size_t bytes, bool writes)
{
    if (!writes)
        return process_copy(process, at, buffer, bytes, false);
    size_t done = 0;
    while (done < bytes && process->space != NULL) {
        char chunk[PAGE_BYTES]; /* `buffer` may be the page that is replaced */
        size_t offset = (at + done) % PAGE_BYTES;
        size_t count = bytes - done < PAGE_BYTES - offset ? bytes - done : PAGE_BYTES - offset;
        memcpy(chunk, (const char *)buffer + done, count);
        uint64_t frame = space_force_frame(process->space, at + done);
        if (frame == 0)
            break;
        lending_recall_space(space_tables(process->space)->root); /* it may be code */
        memcpy((char *)frame + offset, chunk, count);
        done += count;
    }
    return done == 0 && bytes > 0 ? -EIO : (int64_t)done;
}

/* No more than a page of each. False: nothing was copied. */
static bool copy_part(const struct process *other, uint64_t theirs, uint64_t own, size_t bytes,
                      bool writes)
{
    char part[PAGE_BYTES];
    if (writes)
        return program_take(part, own, bytes) && process_copy(other, theirs, part, bytes, true) > 0;
    return process_copy(other, theirs, part, bytes, false) > 0 && program_give(own, part, bytes);
}

static uint64_t within_page(const struct user_iovec *iov, uint64_t most)
{
    uint64_t left = PAGE_BYTES - iov->base % PAGE_BYTES;
    most = most < left ? most : left;
    return iov->bytes < most ? iov->bytes : most;
}

/* Lets others run. Meanwhile the other process may end, or begin a program with more rights. */
static bool pause_copying(int id, const struct process **other)
{
    const struct task *task = task_current();
    if (!thread_yield_is_due())
        return true;
    uint32_t program = (*other)->exec_id;
    thread_yield();
    return !task->ends && !task->process->ending && find_other(id, other) == 0 &&
           (*other)->exec_id == program;
}

static int64_t copy_iovecs(int id, uint64_t own_at, uint64_t own_count, uint64_t other_at,
                           uint64_t other_count, bool writes)
{
    struct user_iovec *own, *theirs = NULL;
    const struct process *other;
    int64_t done = 0, error = iovecs_import(own_at, (int64_t)own_count, &own);
    if (error != 0 || own_count == 0 || other_count == 0)
        return error;
    error = iovecs_import(other_at, (int64_t)other_count, &theirs);
    if (error == 0)
        error = find_other(id, &other);
    if (error != 0)
        return error;
    for (uint64_t i = 0, j = 0, steps = 1; i < own_count && j < other_count; steps++) {
        if (steps % COPY_PAGES_A_TURN == 0 && !pause_copying(id, &other))
            break;
        uint64_t bytes = within_page(&own[i], within_page(&theirs[j], PAGE_BYTES));
        if (bytes > 0 && !copy_part(other, theirs[j].base, own[i].base, bytes, writes))
            return done > 0 ? done : -EFAULT;
        done += (int64_t)bytes;
        own[i] = (struct user_iovec){own[i].base + bytes, own[i].bytes - bytes};
        theirs[j] = (struct user_iovec){theirs[j].base + bytes, theirs[j].bytes - bytes};
        i += own[i].bytes == 0;
        j += theirs[j].bytes == 0;
    }
    return done;
}

int64_t linux_process_vm_readv(int id, uint64_t own, uint64_t own_count, uint64_t other,
                               uint64_t other_count, uint64_t flags)
{
    return flags != 0 ? -EINVAL : copy_iovecs(id, own, own_count, other, other_count, false);
}

int64_t linux_process_vm_writev(int id, uint64_t own, uint64_t own_count, uint64_t other,
                                uint64_t other_count, uint64_t flags)
{
    return flags != 0 ? -EINVAL : copy_iovecs(id, own, own_count, other, other_count, true);
}

/* --- What they share ---------------------------------------------------------------------------- */

static int64_t order_of(const void *one, const void *other)
{
    return one == other ? 0 : (uintptr_t)one < (uintptr_t)other ? 1 : 2;
}

int64_t linux_kcmp(int id, int other_id, int what, uint64_t number, uint64_t other_number)
{
    const struct process *one, *other;
    int64_t error = task_of(pid_to_id(other_id)) == NULL ? -ESRCH : find_other(id, &one);
    if (error == 0)
        error = find_other(other_id, &other);
    if (error != 0)
        return error;
    if (what == KCMP_FILE) {
        const struct file *first = number_file(one, (int)number);
        const struct file *second = number_file(other, (int)other_number);
        return first == NULL || second == NULL ? -EBADF : order_of(first, second);
    }
    if (what == KCMP_VM)
        return order_of(one->space, other->space);
    const struct context *first = context_of_task(task_of(pid_to_id(id)));
    const struct context *second = context_of_task(task_of(pid_to_id(other_id)));
    if (what == KCMP_FILES)
        return order_of(first == NULL ? (const void *)one : first->files,
                        second == NULL ? (const void *)other : second->files);
    if (what == KCMP_FS)
        return order_of(first == NULL ? one : (const void *)first->fs_number,
                        second == NULL ? other : (const void *)second->fs_number);
    if (what == KCMP_IO || what == KCMP_SYSVSEM) /* no process has its own */
        return 0;
    return what < 0 || what >= KCMP_EPOLL_TFD ? -EINVAL : order_of(one, other);
}
