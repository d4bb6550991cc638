/* The files of /proc/PID and /proc/PID/task/TID. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/procfs/footprint.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/terminals/terminal.h"
#include "objects/linux/tracing/seccomp.h"
#include "objects/linux/tracing/tracee.h"

/* --- What stands in its memory ---------------------------------------------------------------- */

static int64_t add_stretch(struct text *text, const struct process *process,
                           const uint64_t stretch[2])
{
    size_t bytes = stretch[1] - stretch[0];
    char *at = process->space == NULL || bytes == 0 ? NULL : text_reserve(text, bytes);
    int64_t got = at == NULL ? 0 : process_copy(process, stretch[0], at, bytes, false);
    text->bytes += got < 0 ? 0 : (size_t)got;
    return 0;
}

/* A process title that overwrites the end of argv continues into the environment. */
static int64_t fill_command(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    (void)add_stretch(text, process, process->arguments);
    if (text->bytes == 0 || text->at[text->bytes - 1] == 0)
        return 0;
    (void)add_stretch(text, process, process->environment);
    const char *end = memchr(text->at, 0, text->bytes);
    text->bytes = end == NULL ? text->bytes : (size_t)(end + 1 - text->at);
    return 0;
}

static int64_t fill_environment(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    return process == NULL ? -ESRCH : add_stretch(text, process, process->environment);
}

static int64_t fill_auxv(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    return process == NULL ? -ESRCH : add_stretch(text, process, process->auxv);
}

/* --- Its name and its state ------------------------------------------------------------------- */

static const char *name_of(const struct process *process, const struct task *task)
{
    return task == NULL ? process->name : task->name;
}

static int64_t fill_name(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%s\n", name_of(process, proc_task(inode)));
    return 0;
}

static int64_t store_name(const struct inode *inode, const char *text, size_t bytes)
{
    struct task *task = proc_task(inode);
    size_t used = bytes < sizeof task->name ? bytes : sizeof task->name - 1;
    if (task == NULL || task->process != process_current())
        return task == NULL ? -ESRCH : -EINVAL;
    memset(task->name, 0, sizeof task->name);
    memcpy(task->name, text, used);
    task->name[strcspn(task->name, "\n")] = 0;
    return (int64_t)bytes;
}

static uint64_t bytes_of(const struct process *process)
{
    return process->space == NULL ? 0 : space_bytes(process->space);
}

static uint64_t pages_of(const struct process *process)
{
    return process->space == NULL ? 0 : space_pages(process->space);
}

static char state_of(const struct process *process, const struct task *task)
{
    if (process->ended)
        return 'Z';
    if (task != NULL && tracee_is_stopped(task))
        return 't';
    if (process->stopped)
        return 'T';
    if (task == NULL)
        return 'Z';
    if (thread_awaits_page(task->thread))
        return 'D';
    return task_is_runnable(task) ? 'R' : 'S';
}

static uint64_t signals_with_action(const struct process *process, bool caught)
{
    uint64_t bits = 0;
    for (unsigned i = 1; i < SIGNALS; i++) {
        const uint64_t handler = process->actions[i].handler;
        bits |=
            (caught ? handler > HANDLER_IGNORE : handler == HANDLER_IGNORE) ? 1ull << (i - 1) : 0;
    }
    return bits;
}

static void add_signals(struct text *text, const struct process *process, const struct task *task)
{
    text_add(text,
             "SigQ:\t%u/%lu\nSigPnd:\t%016lx\nShdPnd:\t%016lx\nSigBlk:\t%016lx\n"
             "SigIgn:\t%016lx\nSigCgt:\t%016lx\n",
             process->pending.queued + (task == NULL ? 0 : task->pending.queued),
             process_limit(process, RLIMIT_SIGPENDING), task == NULL ? 0 : task->pending.bits,
             process->pending.bits, task == NULL ? 0 : task->blocked,
             signals_with_action(process, false), signals_with_action(process, true));
}

static void add_credentials(struct text *text, const struct process *process,
                            const struct credentials *cred)
{
    const uint32_t *users = cred->uids, *groups = cred->gids;
    text_add(text, "Uid:\t%u\t%u\t%u\t%u\nGid:\t%u\t%u\t%u\t%u\nFDSize:\t%d\nGroups:\t", users[0],
             users[1], users[2], users[3], groups[0], groups[1], groups[2], groups[3],
             fdtable_of(process)->room);
    const struct group_ids more = credentials_groups(cred);
    for (uint32_t i = 0; i < more.count; i++)
        text_add(text, "%u ", more.ids[i]);
    text_add(text,
             "\nCapInh:\t%016lx\nCapPrm:\t%016lx\nCapEff:\t%016lx\nCapBnd:\t%016lx\n"
             "CapAmb:\t%016lx\nNoNewPrivs:\t%d\n",
             cred->inheritable, cred->permitted, cred->effective, cred->bounding, cred->ambient,
             cred->no_new_privs);
}

static void add_size(struct text *text, const char *name, uint64_t bytes)
{
    text_add(text, "%s:\t%8lu kB\n", name, bytes / 1024);
}

static void add_memory(struct text *text, const struct process *process)
{
    const struct usage_peaks peaks = usage_peaks_of(process);
    const struct footprint sizes = footprint_of(process, PROC_STATUS_PAGES);
    add_size(text, "VmPeak", peaks.mapped_bytes);
    add_size(text, "VmSize", bytes_of(process));
    add_size(text, "VmLck", sizes.locked);
    add_size(text, "VmPin", 0);
    add_size(text, "VmHWM", peaks.resident_pages * PAGE_BYTES);
    add_size(text, "VmRSS", pages_of(process) * PAGE_BYTES);
    add_size(text, "RssAnon", sizes.resident[PAGES_ANONYMOUS]);
    add_size(text, "RssFile", sizes.resident[PAGES_OF_FILE]);
    add_size(text, "RssShmem", sizes.resident[PAGES_OF_SHMEM]);
    add_size(text, "VmData", sizes.data);
    add_size(text, "VmStk", sizes.stack);
    add_size(text, "VmExe", sizes.program);
    add_size(text, "VmLib", sizes.libraries);
    add_size(text, "VmPTE", sizes.tables);
    add_size(text, "VmSwap", 0);
}

/* Escaped, or a program could add lines of its own, such as another Uid. */
static void add_name(struct text *text, const char *name)
{
    text_add(text, "Name:\t");
    for (; *name != 0; name++) {
        if (*name == '\n' || *name == '\\')
            text_add(text, "\\%c", *name == '\n' ? 'n' : *name);
        else
            text_add(text, "%c", *name);
    }
}

static int task_id_of(const struct inode *inode)
{
    return inode->item != 0 ? inode->item : inode->owner;
}

static void add_nested_pids(struct text *text, const struct inode *inode,
                            const struct process *process)
{
    static const char *const names[] = {"NStgid", "NSpid", "NSpgid", "NSsid"};
    const int ids[] = {process->id, task_id_of(inode), process->pgid, process->sid};
    for (unsigned i = 0; i < sizeof ids / sizeof *ids; i++) {
        text_add(text, "%s:", names[i]);
        pids_describe(text, volume_pid_namespace(inode), process->pid_namespace, ids[i]);
        text_add(text, "\n");
    }
}

static int64_t fill_status(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    const struct task *task = proc_task(inode);
    if (process == NULL)
        return -ESRCH;
    char state = state_of(process, task);
    const char *word = state == 'Z'   ? "zombie"
                       : state == 'T' ? "stopped"
                       : state == 't' ? "tracing stop"
                       : state == 'R' ? "running"
                       : state == 'D' ? "disk sleep"
                                      : "sleeping";
    const struct context *context = task == NULL ? NULL : context_of_task(task);
    add_name(text, name_of(process, task));
    text_add(text,
             "\nUmask:\t%04o\nState:\t%c (%s)\nTgid:\t%d\nNgid:\t0\nPid:\t%d\nPPid:\t%d\n"
             "TracerPid:\t%d\n",
             context != NULL ? *context->umask : process->umask, state, word,
             proc_pid(inode, process->id), proc_pid(inode, task_id_of(inode)),
             proc_pid(inode, process->parent),
             proc_pid(inode, task == NULL ? process->tracer : tracee_tracer_id(task)));
    add_credentials(text, process, task == NULL ? &process->cred : &task->cred);
    add_nested_pids(text, inode, process);
    if (!process->ended)
        add_memory(text, process);
    text_add(text, "Threads:\t%u\n", process->ended ? 1 : process->tasks);
    add_signals(text, process, task);
    text_add(text, "Seccomp:\t%d\nSeccomp_filters:\t%u\n", task == NULL ? 0 : task->seccomp_mode,
             task == NULL ? 0 : seccomp_filter_count(task));
    const uint32_t cpus = task == NULL ? (1u << cpus_count_of(process)) - 1 : cpus_mask_of(task);
    text_add(text, "Cpus_allowed:\t");
    proc_add_cpu_mask(text, cpus);
    text_add(text, "Cpus_allowed_list:\t");
    proc_add_cpu_list(text, cpus);
    text_add(text,
             "Mems_allowed:\t00000000,00000001\n"
             "Mems_allowed_list:\t0\nvoluntary_ctxt_switches:\t%lu\n"
             "nonvoluntary_ctxt_switches:\t%lu\n",
             task == NULL ? 0 : usage_of_task(task).waits, task == NULL ? 0 : task->ticks);
    return 0;
}

static unsigned long ticks_of(uint64_t ns)
{
    return (unsigned long)(ns / NS_A_TICK);
}

/* 52 numbers, in five parts: who it is; what it used; its memory; its signals; where its text is. */
static int64_t fill_stat(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    const struct task *task = proc_task(inode);
    if (process == NULL)
        return -ESRCH;
    int front = -1;
    uint32_t terminal = process->has_left_terminal ? 0 : terminal_of_session(process->sid, &front);
    text_add(text, "%d (%s) %c %d %d %d %u %d 0 ", proc_pid(inode, task_id_of(inode)),
             name_of(process, task), state_of(process, task), proc_pid(inode, process->parent),
             proc_pid(inode, process->pgid), proc_pid(inode, process->sid), terminal,
             proc_pid(inode, front));
    const struct usage own =
        inode->item != 0 && task != NULL ? usage_of_task(task) : usage_of_process(process);
    const struct usage children = usage_of_children(process);
    const struct scheduling *scheduling = task == NULL ? &process->scheduling : &task->scheduling;
    const int priority = task == NULL ? 0 : task->thread->priority;
    text_add(text, "%lu %lu 0 0 %lu %lu %lu %lu %d %d %u 0 %lu ", own.faults, children.faults,
             ticks_of(own.user_ns), ticks_of(own.system_ns), ticks_of(children.user_ns),
             ticks_of(children.system_ns), priority != 0 ? -1 - priority : 20 + scheduling->nice,
             scheduling->nice, process->ended ? 1 : process->tasks,
             ticks_of(usage_start_ns(process)));
    bool shows_addresses = process_may_access(process, FILE_SYSTEM);
    const struct footprint sizes =
        shows_addresses ? footprint_of(process, 0) : (struct footprint){0};
    text_add(text, "%lu %lu %lu %lu %lu %lu 0 0 ", bytes_of(process), pages_of(process),
             process_limit(process, RLIMIT_RSS), sizes.code_first, sizes.code_end,
             shows_addresses ? stack_start(process) : 0);
    text_add(text, "%lu %lu %lu %lu 0 0 0 %d %u %u %u 0 0 0 ",
             task == NULL ? 0 : task->pending.bits & INT32_MAX,
             task == NULL ? 0 : task->blocked & INT32_MAX,
             signals_with_action(process, false) & INT32_MAX,
             signals_with_action(process, true) & INT32_MAX, process->exit_signal,
             task == NULL ? 0u : task->cpu, task == NULL ? 0 : task->thread->rt_priority,
             scheduling->policy);
    if (shows_addresses)
        text_add(text, "%lu %lu %lu %lu %lu %lu %lu %d\n", sizes.data_first, sizes.data_end,
                 process->brk_start, process->arguments[0], process->arguments[1],
                 process->environment[0], process->environment[1],
                 process->ended ? process->status : 0);
    else
        text_add(text, "0 0 0 0 0 0 0 0\n");
    return 0;
}

static int64_t fill_statm(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    const struct footprint sizes = footprint_of(process, PROC_STATUS_PAGES);
    text_add(text, "%llu %lu %llu %llu 0 %llu 0\n", bytes_of(process) / PAGE_BYTES,
             pages_of(process),
             (sizes.resident[PAGES_OF_FILE] + sizes.resident[PAGES_OF_SHMEM]) / PAGE_BYTES,
             sizes.program / PAGE_BYTES, (sizes.data + sizes.stack) / PAGE_BYTES);
    return 0;
}

/* The last three are of block devices. */
static int64_t fill_io(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    const struct task *task = inode->item != 0 ? proc_task(inode) : NULL;
    if (process == NULL)
        return -ESRCH;
    const struct usage usage = task != NULL ? usage_of_task(task) : usage_with_children(process);
    text_add(text,
             "rchar: %lu\nwchar: %lu\nsyscr: %lu\nsyscw: %lu\nread_bytes: 0\nwrite_bytes: 0\n"
             "cancelled_write_bytes: 0\n",
             usage.read_bytes, usage.written_bytes, usage.reads, usage.writes);
    return 0;
}

/* NULL: it is not blocked in a system call. */
static const struct registers *blocked_call(const struct task *task)
{
    const bool is_blocked = task != NULL && task->thread->state == THREAD_PARKED;
    return is_blocked && task->record.call != 0 ? task->registers : NULL;
}

/* The system call stands for the kernel's function. */
static int64_t fill_wchan(struct text *text, const struct inode *inode)
{
    const struct task *task = proc_task(inode);
    const bool is_shown = blocked_call(task) != NULL && proc_may_ptrace(inode);
    text_add(text, "%s", is_shown ? subsystems.syscall_name(task->record.call - 1) : "0");
    return 0;
}

static int64_t fill_syscall(struct text *text, const struct inode *inode)
{
    const struct task *task = proc_task(inode);
    if (task == NULL)
        return -ESRCH;
    const struct registers *at = task == task_current() ? task->registers : blocked_call(task);
    if (at != NULL)
        text_add(text, "%lu 0x%lx 0x%lx 0x%lx 0x%lx 0x%lx 0x%lx 0x%lx 0x%lx\n",
                 task->record.call - 1, at->rdi, at->rsi, at->rdx, at->r10, at->r8, at->r9, at->rsp,
                 at->rip);
    else if (task->thread->state == THREAD_PARKED && task->registers != NULL)
        text_add(text, "-1 0x%lx 0x%lx\n", task->registers->rsp, task->registers->rip);
    else
        text_add(text, "running\n");
    return 0;
}

static int64_t fill_personality(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%08x\n", process->personality);
    return 0;
}

static int64_t check_slack(const struct process *process)
{
    if (process == NULL)
        return -ESRCH;
    return process == process_current() || credentials_capable(credentials_current(), CAP_SYS_NICE)
               ? 0
               : -EPERM;
}

static int64_t fill_slack(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    const int64_t error = check_slack(process);
    if (error == 0)
        text_add(text, "%lu\n",
                 process->timer_slack_ns == 0 ? SLACK_USUAL_NS : process->timer_slack_ns);
    return error;
}

static int64_t store_slack(const struct inode *inode, const char *text, size_t bytes)
{
    struct process *process = proc_process(inode);
    long ns;
    const int64_t error =
        proc_parse_number(text, bytes, &ns) && ns >= 0 ? check_slack(process) : -EINVAL;
    if (error != 0)
        return error;
    process->timer_slack_ns = (uint64_t)ns;
    return (int64_t)bytes;
}

static int64_t fill_limits(struct text *text, const struct inode *inode)
{
    static const char *const names[RLIM_NLIMITS][2] = {
        {"Max cpu time", "seconds"},     {"Max file size", "bytes"},
        {"Max data size", "bytes"},      {"Max stack size", "bytes"},
        {"Max core file size", "bytes"}, {"Max resident set", "bytes"},
        {"Max processes", "processes"},  {"Max open files", "files"},
        {"Max locked memory", "bytes"},  {"Max address space", "bytes"},
        {"Max file locks", "locks"},     {"Max pending signals", "signals"},
        {"Max msgqueue size", "bytes"},  {"Max nice priority", ""},
        {"Max realtime priority", ""},   {"Max realtime timeout", "us"}};
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%-26s%-21s%-21s%-10s\n", "Limit", "Soft Limit", "Hard Limit", "Units");
    for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
        text_add(text, "%-26s", names[i][0]);
        for (unsigned j = 0; j < 2; j++) {
            if (process->rlimits[i][j] == UINT64_MAX)
                text_add(text, "%-21s", "unlimited");
            else
                text_add(text, "%-21lu", process->rlimits[i][j]);
        }
        /* pam_limits knows a line without a unit by its length. */
        text_add(text, "%-*s\n", *names[i][1] == 0 ? 0 : 10, names[i][1]);
    }
    return 0;
}

/* --- The same for each, or nearly so ---------------------------------------------------------- */

/* If the thread that has created it is gone, the first of the others stands in. */
static int thread_of_child(const struct process *parent, const struct process *child)
{
    const struct task *creator = task_of(child->parent_task);
    const bool is_gone = child->parent_task != 0 && (creator == NULL || creator->process != parent);
    return is_gone && parent->first != NULL ? parent->first->id : child->parent_task;
}

static int64_t fill_children(struct text *text, const struct inode *inode)
{
    const struct process *parent = process_of(inode->owner);
    for (const struct process *process = processes_next(NULL); parent != NULL && process != NULL;
         process = processes_next(process)) {
        if (process->parent == parent->id && thread_of_child(parent, process) == inode->item)
            text_add(text, "%d ", proc_pid(inode, process->id));
    }
    return 0;
}

static int64_t fill_group(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "0::");
    cgroupfs_add_path(text, cgroup_of(process));
    text_add(text, "\n");
    return 0;
}

static int64_t fill_ids(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%10u %10u %10u\n", 0, 0, UINT32_MAX);
    return 0;
}

static int64_t fill_setgroups(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "allow\n");
    return 0;
}

/* user_namespaces(7): it cannot be denied once gid_map is set, as it is in the first namespace. */
static int64_t store_setgroups(const struct inode *inode, const char *text, size_t bytes)
{
    const int64_t written = (int64_t)bytes;
    (void)inode;
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EACCES;
    while (bytes > 0 && strchr(" \t\n", text[bytes - 1]) != NULL)
        bytes--;
    if (bytes == strlen("allow") && memcmp(text, "allow", bytes) == 0)
        return written;
    return bytes == strlen("deny") && memcmp(text, "deny", bytes) == 0 ? -EPERM : -EINVAL;
}

/* --- All -------------------------------------------------------------------------------------- */

static void list_name_spaces(struct inode *dir);

enum { CGROUP_NAMESPACE = 34, PID_FOR_CHILDREN = 42 }; /* belong to ns/, like the first rows */

const struct proc_file proc_process_files[] = {
    {"net", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"pid", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"user", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"mnt", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"ipc", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"uts", S_IFLNK | 0777, .fill = proc_fill_name_space, .target = proc_target_name_space},
    {"auxv", S_IFREG | 0400, .fill = fill_auxv, .secret = true},
    {"children", S_IFREG | 0444, .fill = fill_children},
    {"cmdline", S_IFREG | 0444, .fill = fill_command},
    {"cgroup", S_IFREG | 0444, .fill = fill_group},
    {"comm", S_IFREG | 0644, .fill = fill_name, .store = store_name},
    {"coredump_filter", S_IFREG | 0644, .fill = proc_fill_coredump_filter,
     .store = proc_store_coredump_filter},
    {"cwd", S_IFLNK | 0777, .fill = proc_fill_directory, .target = proc_target_cwd},
    {"environ", S_IFREG | 0400, .fill = fill_environment, .secret = true},
    {"exe", S_IFLNK | 0777, .fill = proc_fill_directory, .target = proc_target_program},
    {"fd", S_IFDIR | 0500, .list = proc_list_files},
    {"fdinfo", S_IFDIR | 0555, .list = proc_list_file_states, .secret = true},
    {"gid_map", S_IFREG | 0644, .fill = fill_ids},
    {"io", S_IFREG | 0400, .fill = fill_io, .secret = true},
    {"limits", S_IFREG | 0644, .fill = fill_limits},
    {"maps", S_IFREG | 0444, .fill_part = proc_fill_maps, .secret = true},
    {"mem", S_IFREG | 0600, .kind = &file_memory},
    {"mountinfo", S_IFREG | 0444, .fill = proc_fill_mountinfo, .kind = &file_changing,
     .changes = &mounts_changes},
    {"mounts", S_IFREG | 0444, .fill = proc_fill_mounts, .kind = &file_changing,
     .changes = &mounts_changes},
    {"net", S_IFDIR | 0555, .list = proc_list_network},
    {"ns", S_IFDIR | 0511, .list = list_name_spaces},
    {"oom_score", S_IFREG | 0444, .fill = proc_fill_oom_score},
    {"oom_score_adj", S_IFREG | 0644, .fill = proc_fill_oom_score_adj,
     .store = proc_store_oom_score_adj},
    {"root", S_IFLNK | 0777, .fill = proc_fill_directory, .target = proc_target_root},
    {"smaps", S_IFREG | 0444, .fill_part = proc_fill_sizes, .secret = true},
    {"stat", S_IFREG | 0444, .fill = fill_stat},
    {"statm", S_IFREG | 0444, .fill = fill_statm},
    {"status", S_IFREG | 0444, .fill = fill_status},
    {"uid_map", S_IFREG | 0644, .fill = fill_ids},
    [CGROUP_NAMESPACE] = {"cgroup", S_IFLNK | 0777, .fill = proc_fill_name_space,
                          .target = proc_target_name_space},
    {"oom_adj", S_IFREG | 0644, .fill = proc_fill_oom_score_adj, .store = proc_store_oom_score_adj},
    {"personality", S_IFREG | 0400, .fill = fill_personality, .secret = true},
    {"smaps_rollup", S_IFREG | 0444, .fill_part = proc_fill_rollup, .secret = true},
    {"syscall", S_IFREG | 0400, .fill = fill_syscall, .secret = true},
    {"timerslack_ns", S_IFREG | 0666, .fill = fill_slack, .store = store_slack},
    {"wchan", S_IFREG | 0444, .fill = fill_wchan},
    {"pagemap", S_IFREG | 0400, .kind = &file_pagemap},
    [PID_FOR_CHILDREN] = {"pid_for_children", S_IFLNK | 0777, .fill = proc_fill_name_space,
                          .target = proc_target_name_space},
    {"setgroups", S_IFREG | 0644, .fill = fill_setgroups, .store = store_setgroups}};

enum { NAME_SPACES = 6, FILES = sizeof proc_process_files / sizeof *proc_process_files };

static void list_name_spaces(struct inode *dir)
{
    proc_add_files(dir, PROC_PROCESS, 0, NAME_SPACES, dir->owner, dir->item);
    proc_add_files(dir, PROC_PROCESS, CGROUP_NAMESPACE, CGROUP_NAMESPACE + 1, dir->owner,
                   dir->item);
    proc_add_files(dir, PROC_PROCESS, PID_FOR_CHILDREN, PID_FOR_CHILDREN + 1, dir->owner,
                   dir->item);
}

void proc_list_task(struct inode *dir)
{
    proc_add_files(dir, PROC_PROCESS, NAME_SPACES, CGROUP_NAMESPACE, dir->owner, dir->item);
    proc_add_files(dir, PROC_PROCESS, CGROUP_NAMESPACE + 1, PID_FOR_CHILDREN, dir->owner,
                   dir->item);
    proc_add_files(dir, PROC_PROCESS, PID_FOR_CHILDREN + 1, FILES, dir->owner, dir->item);
}
