/* Process creation, stop and exit, and notification of the parent. */
#include <asm-generic/errno.h>
#include <asm/siginfo.h>
#include <asm/signal.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/core/table.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/groups.h"
#include "objects/linux/process/init.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/tracing/tracee.h"

static struct process processes[PROCESSES_STATIC];
STATE_VARIABLE(struct added_process * [PROCESSES_MAX - PROCESSES_STATIC], added_processes);
STATE_VARIABLE(uint16_t[2 * PROCESSES_MAX], process_hints); /* indexes, by id */
static unsigned processes_used;                             /* no process stands behind so many */
static int last_id;
STATE_VARIABLE(uint32_t, programs_begun);

/* Earlier releases counted in each process, from 0. */
#define PROGRAMS_FIRST 0x80000000u

static struct process *process_at(unsigned index)
{
    return index < PROCESSES_STATIC ? &processes[index]
                                    : &STATE(added_processes)[index - PROCESSES_STATIC]->process;
}

struct process *process_of(int id)
{
    uint16_t *hint = &STATE(process_hints)[(unsigned)id % (2 * PROCESSES_MAX)];
    const bool is_long = processes_used > IDS_SEARCHED_MAX;
    if (is_long && id > 0 && process_at(*hint)->id == id)
        return process_at(*hint);
    for (unsigned i = 0; i < processes_used && id > 0; i++) {
        if (process_at(i)->id != id)
            continue;
        if (is_long)
            *hint = (uint16_t)i;
        return process_at(i);
    }
    return NULL;
}

struct process *processes_next(const struct process *previous)
{
    for (unsigned i = previous == NULL ? 0 : process_index(previous) + 1; i < processes_used; i++) {
        if (process_at(i)->id != 0)
            return process_at(i);
    }
    return NULL;
}

unsigned process_index(const struct process *process)
{
    return TABLE_INDEX(processes, process);
}

uint64_t process_cpu_ns(const struct process *process)
{
    uint64_t ns = process->cpu_ns;
    for (const struct task *task = process->first; task != NULL; task = task->next)
        ns += task_cpu_ns(task);
    return ns;
}

uint64_t process_limit(const struct process *process, unsigned which)
{
    return process->rlimits[which][0];
}

/* --- Creation --------------------------------------------------------------------------------- */

/* Also groups and sessions keep their numbers while somebody is in them. */
static bool is_used(int id)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->id == id || process->pgid == id || process->sid == id)
            return true;
    }
    return task_of(id) != NULL;
}

int process_new_id(void)
{
    do {
        last_id = last_id + 1 >= (int)sysctl_get(SYSCTL_PID_MAX) ? PID_AFTER_WRAP : last_id + 1;
    } while (last_id == INIT_ID || is_used(last_id));
    pid_namespaces_forget(last_id);
    return last_id;
}

struct path *process_cwd(struct process *process)
{
    const struct task *task = task_current();
    bool has_own = task != NULL && task->process == process && task->seat.cwd != NULL;
    if (!has_own && process->context != NULL)
        return context_of(process)->cwd;
    return has_own ? task->seat.cwd : &process->cwd;
}

uint64_t process_view(const struct process *process)
{
    const struct inode *exe = process->exe.inode;
    return exe == NULL ? 0 : process->view != 0 ? process->view : exe->ino;
}

void process_set_cwd(struct process *process, struct inode *dir)
{
    path_set(&process->cwd, (struct path){mount_of(dir), dir});
}

static void set_image(struct process *process, struct path image)
{
    if (process->exe.inode != NULL)
        process->exe.inode->exec_count--;
    if (image.inode != NULL)
        image.inode->exec_count++;
    path_set(&process->exe, image);
    process->moves_by_copy = false;
    process->exec_id = PROGRAMS_FIRST | (COUNTER_START + ++STATE(programs_begun));
}

void process_set_exe(struct process *process, struct path image)
{
    const struct credentials *cred = &process->cred;
    set_image(process, image);
    process->view = 0;
    cpus_note_exec(process);
    timers_end(process);
    if (cred->uids[EFFECTIVE] != cred->uids[REAL] || cred->gids[EFFECTIVE] != cred->gids[REAL] ||
        cred->has_gained)
        process->pdeath_signal = 0;
    for (struct process *child = processes_next(NULL); child != NULL;
         child = processes_next(child)) {
        if (child->parent == process->id)
            child->exit_signal = SIGCHLD;
    }
}

static void leave_tree(struct process *process)
{
    set_image(process, (struct path){0});
    path_set(&process->cwd, (struct path){0});
    path_set(&process->root, (struct path){0});
    cgroup_note_exit(process);
}

void process_set_space(struct process *process, struct space *space)
{
    struct space *before = process->space;
    process->space = space;
    if (before != NULL)
        space_release(before);
    if (process->is_vfork_child) {
        process->is_vfork_child = false;
        task_event(process);
    }
}

static void set_limits(struct process *process)
{
    for (unsigned i = 0; i < RLIM_NLIMITS; i++)
        process->rlimits[i][0] = process->rlimits[i][1] = UINT64_MAX;
    process->rlimits[RLIMIT_STACK][0] = STACK_BYTES;
    process->rlimits[RLIMIT_CORE][0] = 0;
    process->rlimits[RLIMIT_NPROC][0] = process->rlimits[RLIMIT_NPROC][1] = THREADS_PROGRAM_MAX;
    process->rlimits[RLIMIT_NOFILE][0] = FILES_DEFAULT;
    process->rlimits[RLIMIT_NOFILE][1] = sysctl_get(SYSCTL_NR_OPEN);
    process->rlimits[RLIMIT_NICE][0] = process->rlimits[RLIMIT_NICE][1] = 0;
    process->rlimits[RLIMIT_RTPRIO][0] = process->rlimits[RLIMIT_RTPRIO][1] = 0;
    process->rlimits[RLIMIT_SIGPENDING][0] = process->rlimits[RLIMIT_SIGPENDING][1] =
        SIGNALS_QUEUED_MAX;
    process->rlimits[RLIMIT_MEMLOCK][0] = process->rlimits[RLIMIT_MEMLOCK][1] = 8u << 20;
    process->rlimits[RLIMIT_MSGQUEUE][0] = process->rlimits[RLIMIT_MSGQUEUE][1] = 819200;
}

/* NULL: no more than `kept` are left, or the table cannot grow. */
static struct process *free_place(unsigned kept)
{
    if (processes_used + kept >= budget_processes_max() &&
        census_processes() + kept >= budget_processes_max())
        return NULL;
    for (unsigned i = 0; i < processes_used; i++) {
        if (process_at(i)->id == 0)
            return process_at(i);
    }
    if (processes_used >= PROCESSES_STATIC) {
        struct added_process *added = table_new_entry(processes_used, sizeof *added);
        if (added == NULL)
            return NULL;
        STATE(added_processes)[processes_used - PROCESSES_STATIC] = added;
    }
    return process_at(processes_used++);
}

/* What a child has of its parent, and what not. False: there is no memory. */
static bool inherit(struct process *process, const struct process *from)
{
    *process = *from;
    process->context = NULL;
    process->pid_namespace = NULL; /* until it has a task */
    if (!fdtable_copy(&process->fdtable, fdtable_of(from)))
        return false;
    process->parent = from->id;
    process->cred = task_current()->cred;
    process->parent_task = task_current()->id;
    memset(process->alarms, 0, sizeof process->alarms);
    process->pending = (struct signals){0};
    process->first = NULL;
    process->tasks = 0;
    process->cpu_ns = process->children_cpu_ns = 0;
    process->maxrss_pages = process->children_maxrss_pages = 0;
    process->stop_status = process->tracer = process->pdeath_signal = 0;
    process->is_vfork_child = process->stopped = process->did_exec = process->is_child_subreaper =
        false;
    process->watched = process->is_builtin = false;
    process->server_stage = 0;
    process->cwd = *process_cwd(process_current());
    process->root = *process_root(process_current());
    process->umask = *process_umask(process_current());
    path_hold(process->cwd);
    path_hold(process->root);
    cgroup_note_fork(process);
    process->exe = (struct path){0};
    set_image(process, from->exe);
    return true;
}

struct process *process_new(struct process *from, struct space *space)
{
    struct process *process = free_place(from != NULL ? PLACES_KEPT : 0);
    if (process == NULL)
        return NULL;
    if (from == NULL) {
        *process = (struct process){.umask = 022, .cred = credentials_root};
        process_set_cwd(process, tree_root());
        path_set(&process->root, process->cwd);
        set_limits(process);
    } else if (!inherit(process, from)) {
        *process = (struct process){.id = 0};
        return NULL;
    }
    process->start_ns = abi_clock();
    usage_begin_process(process);
    process->exit_signal = SIGCHLD;
    process->space = space;
    process->id = init_take_reservation(from) ? INIT_ID : process_new_id();
    if (from == NULL)
        process->pgid = process->sid = process->id;
    return process;
}

void process_drop(struct process *process)
{
    files_close_all(process);
    process_set_space(process, NULL);
    leave_tree(process);
    cgroup_note_reap(process);
    *process = (struct process){.id = 0};
    census_note_free_process();
}

/* --- Notifying the parent --------------------------------------------------------------------- */

const void *processes_events(void)
{
    return processes;
}

/* Its parent hears of a stop, or of going on. */
static void notify_parent(struct process *process, int status)
{
    struct process *parent = process_of(process->parent);
    process->stop_status = status;
    if (parent != NULL && (parent->actions[SIGCHLD].flags & SA_NOCLDSTOP) == 0) {
        const struct signal_info info = process_info(process, parent, SIGCHLD, status);
        signal_send_to_parent(parent, process, &info);
    }
    task_event(processes);
}

void process_stop(struct process *process, int number)
{
    if (!process->stopped)
        notify_parent(process, number << 8 | 127);
    process->stopped = true;
    process->stop_signal = (uint8_t)number;
    for (struct task *task = process->first; task != NULL; task = task->next)
        thread_wake(task->thread);
    tracees_note_job_control(process);
}

void process_continue(struct process *process)
{
    if (!process->stopped)
        return;
    process->stopped = false;
    task_event(&process->stopped);
    notify_parent(process, STATUS_CONTINUED);
}

/* --- Ends ------------------------------------------------------------------------------------- */

void process_end(struct process *process, int status)
{
    if (process->ending && status != SIGKILL)
        return;
    if (process_holds_objects(process) && !process->ending)
        syscall_hooks.ending(process);
    process->ends_at_once = process->ending;
    process->status = process->ending ? process->status : status;
    process->ending = true;
    for (struct task *task = process->first; task != NULL; task = task->next)
        thread_wake(task->thread);
    lending_recall_woken(); /* before a core dump, and before an outage counts as handled */
}

/* True: nobody will wait for it. */
static bool notify_parent_of_end(const struct process *process)
{
    struct process *parent = init_is_guest(process) ? NULL : process_of(process->parent);
    bool is_usual = process->exit_signal == SIGCHLD;
    const struct signal_action *action = parent == NULL ? NULL : &parent->actions[SIGCHLD];
    bool forgotten =
        parent == NULL || parent->ended ||
        (is_usual && (action->handler == HANDLER_IGNORE || (action->flags & SA_NOCLDWAIT) != 0));
    if (parent != NULL && process->exit_signal != 0 && process->exit_signal < SIGNALS) {
        const struct signal_info info =
            process_info(process, parent, process->exit_signal, process->status);
        signal_send_to_parent(parent, process, &info);
    }
    return forgotten && !process->watched;
}

/* Process 1 of its PID namespace may have awaited only this, and so on upwards. */
void process_reap(struct process *process, bool counts)
{
    struct process *parent = process_of(process->parent);
    if (parent != NULL && counts)
        usage_reap(parent, process);
    do {
        struct pid_namespace *pids = process->pid_namespace;
        cgroup_note_reap(process);
        *process = (struct process){.id = 0}; /* zeros cost no memory */
        census_note_free_process();
        process = pid_namespace_leave(pids);
    } while (process != NULL && !tracees_hold_end(process) && notify_parent_of_end(process));
    task_event(processes);
}

/* The nearest subreaper above an ended process in its PID namespace, or else process 1 there.
 * 0: that of the first namespace, which may not exist. */
static int adopter_of(const struct process *process)
{
    const struct process *parent = process_of(process->parent);
    for (unsigned i = 0; i < PROCESSES_MAX && parent != NULL && parent != init_process(); i++) {
        if (parent->pid_namespace != process->pid_namespace)
            break;
        if (parent->is_child_subreaper && !parent->ended && !parent->ending)
            return parent->id;
        parent = process_of(parent->parent);
    }
    return process->pid_namespace == NULL ? 0 : pid_namespace_init(process->pid_namespace)->id;
}

static void leave_children(const struct process *process)
{
    int adopter = adopter_of(process);
    for (struct process *child = processes_next(NULL); child != NULL;
         child = processes_next(child)) {
        if (child->parent != process->id)
            continue;
        if (adopter == 0 || init_is_guest(child))
            init_adopt(child);
        else
            child->parent = child->parent_task = adopter;
        child->exit_signal = SIGCHLD; /* the adopter may be another user's */
        group_note_separation(child, process);
        if (child->ended && child->tracer == 0)
            process_announce_end(child);
    }
}

void process_finish(struct process *process)
{
    char line[400];
    (void)snprintf(line, sizeof line, "process %d, %s, ended with status %d", process->id,
                   process->program, process->status);
    console_log(line);
    files_close_all(process);
    if (process->id == process->sid)
        subsystems.release_terminal(process->sid);
    subsystems.undo_semaphores(process);
    alarms_end(process);
    timers_end(process);
    signals_drop(&process->pending);
    process_set_space(process, NULL);
    leave_tree(process);
    process->ended = true;
    process->stopped = false;
    leave_children(process);
    group_note_separation(process, process_of(process->parent));
    init_note_end(process);
    if (pid_namespace_is_init(process) && pid_namespace_kill_members(process->pid_namespace))
        process->awaits_members = true;
    else if (!tracees_hold_end(process))
        process_announce_end(process);
}

void process_announce_end(struct process *process)
{
    if (!process->awaits_members && notify_parent_of_end(process))
        process_reap(process, false);
    else
        task_event(processes);
}
