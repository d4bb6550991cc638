/* A process: the address space, open files, signal actions and limits that its tasks (task.h)
 * share, and its life from fork to wait. */
#ifndef OBJECTS_LINUX_PROCESS_PROCESS_H
#define OBJECTS_LINUX_PROCESS_PROCESS_H

#include <asm/resource.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/files/fdtable.h"
#include "objects/linux/mounts/mount.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/limits.h"
#include "objects/linux/process/scheduling.h"
#include "objects/linux/signals/signals.h"
#include "objects/linux/time/signal_timers.h"

/* Frequently written members come first, so that they dirty one page. */
struct process {
    int id, parent, pgid, sid; /* id 0: a free slot */
    unsigned tasks;
    struct task *first;  /* head of the task list */
    bool ending, ended;  /* its tasks must exit; all have, and it is a zombie */
    bool is_vfork_child; /* borrows the parent's space until exec or exit */
    bool shares_space;   /* has ever shared its address space (CLONE_VM) */
    int status;          /* exit status, encoded as for wait4(2) */
    bool watched;        /* started by the world, which reaps it */
    bool did_exec;
    bool is_child_subreaper;
    bool stopped;        /* by a stop signal */
    int stop_status;     /* wait status of an unreported stop or continue; 0: none */
    int exit_signal;     /* sent to the parent at exit */
    int pdeath_signal;   /* received when `parent_task` exits; 0: none */
    int parent_task;     /* id of the task that created it */
    int tracer;          /* the process that traces its first thread; 0: none (tracing/tracee.h) */
    int trace_signal;    /* unused */
    struct task *traced; /* unused */
    struct space *space;
    struct path cwd, root;
    struct path exe;
    uint32_t exec_id; /* identifies the program that it runs: each fork and exec gets a new one */
    struct signals pending;
    struct fdtable fdtable;
    uint64_t cpu_ns; /* of tasks that have ended */
    uint64_t children_cpu_ns, maxrss_pages, children_maxrss_pages;
    struct interval_timer alarms[3]; /* ITIMER_REAL, ITIMER_VIRTUAL, ITIMER_PROF */
    uint64_t brk_start, brk;
    uint32_t umask;
    int io_priority;
    struct scheduling scheduling;             /* of its last task, once that has ended */
    int16_t oom_score_adj, oom_score_adj_min; /* memory/oom.h; the unprivileged minimum */
    uint64_t timer_slack_ns;                  /* this and the next two are only reported back */
    bool thp_disabled;
    uint32_t personality;
    bool membarrier_registered[2];
    /* Part of the world itself: kill(-1) and the OOM killer spare it. See also entry/hooks.h. */
    bool is_builtin;
    bool tracer_is_privileged; /* it had CAP_SYS_PTRACE when tracing began */
    bool has_no_cpu_timers;    /* none of its timers that count CPU time is armed */
    struct cgroup *cgroup;     /* NULL: the root group */
    struct context *context;   /* namespaces/context.h; may replace `fdtable`, `root` and others */
    struct pid_namespace *pid_namespace; /* namespaces/pid_namespace.h; NULL: the first */
    bool awaits_members;  /* a PID namespace's init: its exit is reported after all others */
    bool moves_by_copy;   /* rename(2) of a directory or an object has given this program EXDEV */
    uint8_t server_stage; /* of the layer above (entry/hooks.h); 0: it serves no objects */
    uint64_t view;        /* see process_view; 0 again at each exec */
    uint64_t reserved[1];
    uint32_t outage_limit_ms; /* outage.h; 0: none */
    uint32_t last_cpu;        /* the highest CPU number that it sees (cpus.h) */
    uint16_t coredump_filter; /* stored XOR CORE_FILTER_DEFAULT */
    uint8_t stop_signal;
    bool dumps_core;
    bool ends_at_once;                 /* SIGKILL came while it was ending */
    bool has_left_terminal;            /* gave up its controlling terminal (TIOCNOTTY) */
    struct credentials cred;           /* of its first task */
    uint64_t rlimits[RLIM_NLIMITS][2]; /* soft and hard limits */
    struct signal_action actions[SIGNALS];
    uint64_t start_ns;
    uint64_t arguments[2], environment[2], auxv[2]; /* ranges in user memory */
    char name[16], program[256];
};

static inline bool process_holds_objects(const struct process *process)
{
    return process->is_builtin || process->server_stage != 0;
}

/* What the hook `view` gets for its lookups (entry/hooks.h). 0: it has ended. */
uint64_t process_view(const struct process *process);

struct process *process_current(void);
struct process *process_of(int id);
struct process *processes_next(const struct process *previous);
/* For side tables: below PROCESSES_MAX, and constant while it lives. */
unsigned process_index(const struct process *process);

/* Creates a process with no task. `from` is NULL, or the current process, which it inherits from as
 * in fork(2). Takes `space` on success. NULL: no free slot, or out of memory. */
struct process *process_new(struct process *from, struct space *space);
/* Frees a process that never had a task. */
void process_drop(struct process *process);
/* Called when the last task has exited. */
void process_finish(struct process *process);
/* Notifies the parent of the exit, or reaps the process. */
void process_announce_end(struct process *process);
/* Returns an unused process or thread id. */
int process_new_id(void);
/* The access check of ptrace(2), by the current task's ids REAL or FILE_SYSTEM. All tasks of a
 * process share its memory and files, so each one must allow it. */
bool process_may_access(const struct process *process, unsigned by);
/* Reads or writes any process's memory. Returns the byte count, or -EIO for a bad address. */
int64_t process_copy(const struct process *process, uint64_t at, void *buffer, size_t bytes,
                     bool writes);
/* As process_copy, but also writes to read-only private mappings (Linux's FOLL_FORCE). */
int64_t process_copy_by_force(const struct process *process, uint64_t at, void *buffer,
                              size_t bytes, bool writes);
/* The wait channel for exits, stops and other state changes. */
const void *processes_events(void);
/* Makes all its tasks exit when they next run, like exit_group(2). */
void process_end(struct process *process, int status);
/* Replaces the address space (NULL: none), and wakes a parent that waits in vfork(2). */
void process_set_space(struct process *process, struct space *space);
/* Uses the oldest mount that reaches `dir`. */
void process_set_cwd(struct process *process, struct inode *dir);
/* The working directory; for the current process, that of the current task. */
struct path *process_cwd(struct process *process);
/* Records the new executable, once the credentials for it are set. Cancels signals that the
 * previous program had arranged, as in execve(2). */
void process_set_exe(struct process *process, struct path image);
uint64_t process_limit(const struct process *process, unsigned which);
/* Job control. Both notify the parent. */
void process_stop(struct process *process, int number);
void process_continue(struct process *process);
/* Wait statuses, and their conversion to siginfo. */
#define STATUS_CONTINUED 0xffff
#define STATUS_CORE_DUMPED 0x80
struct signal_info wait_info(int pid, uint32_t user, int status);
struct signal_info process_info(const struct process *process, const struct process *receiver,
                                int number, int status);
/* Frees a zombie. `counts`: the parent has waited for it, and is credited with its usage. */
void process_reap(struct process *process, bool counts);
uint64_t process_cpu_ns(const struct process *process);

#endif
