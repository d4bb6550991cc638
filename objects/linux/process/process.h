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
#include "objects/linux/process/signals.h"
#include "objects/linux/time/signal_timers.h"

/* What changes often stands at the beginning, on one page. */
struct process {
    int id, parent, pgid, sid; /* id 0: a free place */
    unsigned tasks;
    struct task *first; /* of them */
    bool ending, ended; /* its tasks are to end; all have ended and the parent was not told yet */
    bool
        is_vfork_child; /* the space is its parent's, which waits until it has another one or has ended */
    bool shares_space;       /* the space with another process, now or before */
    int status;              /* as wait4 tells it */
    bool watched;            /* by a way in, which reaps it when it has ended */
    bool did_exec;           /* a program since it was born */
    bool is_child_subreaper; /* children of its children that are left alone */
    bool stopped;            /* by a signal, until another one */
    int stop_status;         /* its parent was not told yet of a stop, or of going on; 0: it was */
    int exit_signal;         /* for its parent */
    int pdeath_signal;       /* for itself, when the task that made it ends; 0: none */
    int parent_task;         /* that made it */
    int tracer;          /* the process that traces its first thread; 0: none (tracing/tracee.h) */
    int trace_signal;    /* unused */
    struct task *traced; /* unused */
    struct space *space;
    struct path cwd, root;
    struct path exe;  /* the file of its program */
    uint32_t exec_id; /* identifies the program that it runs: each fork and exec gets a new one */
    struct signals pending;
    struct fdtable fdtable; /* its open files */
    uint64_t cpu_ns;        /* of tasks that have ended */
    uint64_t children_cpu_ns, maxrss_pages, children_maxrss_pages;
    struct interval_timer alarms[3]; /* by time, by its own computing, likewise */
    uint64_t brk_start, brk;
    uint32_t umask;
    int io_priority;
    struct scheduling scheduling;             /* of its last task, once that has ended */
    int16_t oom_score_adj, oom_score_adj_min; /* memory/oom.h; the least without a right */
    uint64_t timer_slack_ns;                  /* by which its timers may be late, as it has said; */
    bool thp_disabled;                        /* ... which all are; */
    uint32_t personality;                     /* ... and so on: they are but told again */
    bool membarrier_registered[2];            /* as it has said to membarrier */
    /* Part of the world itself: kill(-1) and the OOM killer spare it. See also entry/hooks.h. */
    bool is_builtin;
    bool tracer_is_privileged; /* it had CAP_SYS_PTRACE when tracing began */
    bool has_no_cpu_timers;    /* none of its timers that count CPU time is armed */
    struct cgroup *cgroup;     /* NULL: the root group */
    struct context *context;   /* namespaces/context.h; may replace `fdtable`, `root` and others */
    struct pid_namespace *pid_namespace; /* namespaces/pid_namespace.h; NULL: the first */
    bool awaits_members; /* it was process 1 there: its end is reported when all others are gone */
    uint64_t reserved[3];
    uint16_t coredump_filter; /* exclusive or CORE_FILTER_DEFAULT */
    uint8_t stop_signal;      /* by which it has stopped */
    bool dumps_core;
    bool ends_at_once;                 /* SIGKILL came while it was ending */
    bool has_left_terminal;            /* that of its session, by TIOCNOTTY */
    struct credentials cred;           /* of its first task */
    uint64_t rlimits[RLIM_NLIMITS][2]; /* what holds, and how far the program may raise it */
    struct signal_action actions[SIGNALS];
    uint64_t start_ns;
    uint64_t arguments[2], environment[2], auxv[2]; /* where they stand in its memory */
    char name[16], program[256];
};

struct process *process_current(void);
struct process *process_of(int id);
struct process *processes_next(const struct process *previous);
/* For side tables: below PROCESSES_MAX, and constant while it lives. */
unsigned process_index(const struct process *process);

/* A new process without a task, which takes the space; files and folder are those of `from`, unless
 * it is NULL. */
struct process *process_new(struct process *from, struct space *space);
/* One that never had a task is forgotten. */
void process_drop(struct process *process);
/* Its last task has ended. */
void process_finish(struct process *process);
/* Its parent learns of that, or it is reaped. */
void process_announce_end(struct process *process);
/* For a process or a task; nobody has it. */
int process_new_id(void);
/* The access check of ptrace(2), by the current task's ids REAL or FILE_SYSTEM. All tasks of a
 * process share its memory and files, so each one must allow it. */
bool process_may_access(const struct process *process, unsigned by);
/* From or to the memory of any process; returns bytes, or -EIO where nothing can stand. */
int64_t process_copy(const struct process *process, uint64_t at, void *buffer, size_t bytes,
                     bool writes);
/* Likewise for a debugger, which may also write to private mappings that are read-only. */
int64_t process_copy_by_force(const struct process *process, uint64_t at, void *buffer,
                              size_t bytes, bool writes);
/* What is told of ends, stops and the like. */
const void *processes_events(void);
/* All tasks of the process end at their next step. */
void process_end(struct process *process, int status);
/* The process has another space from now on, or none; who lent it the former one goes on. */
void process_set_space(struct process *process, struct space *space);
/* By the oldest mount that leads there. */
void process_set_cwd(struct process *process, struct inode *dir);
/* Where its relative paths begin; of the current process, where the current task's do. */
struct path *process_cwd(struct process *process);
/* It runs that file from now on, with the identity that it has for it. What the previous program
 * has arranged to signal the process is cancelled, as in execve(2). */
void process_set_exe(struct process *process, struct path image);
uint64_t process_limit(const struct process *process, unsigned which);
/* It stops, or goes on; its parent is told. */
void process_stop(struct process *process, int number);
void process_continue(struct process *process);
/* What wait4 tells as a status, in the words of a signal. */
#define STATUS_CONTINUED 0xffff /* the status of one that was stopped */
#define STATUS_CORE_DUMPED 0x80
struct signal_info wait_info(int pid, uint32_t user, int status);
struct signal_info process_info(const struct process *process, const struct process *receiver,
                                int number, int status);
/* It is forgotten; `counts`: its parent has waited for it, and has its times now. */
void process_reap(struct process *process, bool counts);
/* Computing of all its tasks until now. */
uint64_t process_cpu_ns(const struct process *process);

#endif
