/* Processes of Linux programs and their threads, which are called tasks.
 *
 * A task is a green thread of the world (objects/threads.h): its stack there is what the
 * personality works on for it. Each process has a space (space.h).
 *
 * A task that waits is parked for what it waits for. Whoever changes that calls task_event. */
#ifndef OBJECTS_LINUX_PROCESS_TASK_H
#define OBJECTS_LINUX_PROCESS_TASK_H

#include <asm/resource.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/threads.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/mounts/mount.h"
#include "objects/linux/process/identity.h"
#include "objects/linux/process/limits.h"
#include "objects/linux/time/due.h"

#define SIGNALS 65

struct file;
struct node;
struct space;

struct interval_timer {
    struct due due; /* of the first one, which goes by the clock */
    int process;
    uint64_t next_ns, interval_ns; /* next 0: it is off */
};

#define HANDLER_DEFAULT 0 /* SIG_DFL */
#define HANDLER_IGNORE 1  /* SIG_IGN */

struct signal_action {
    uint64_t handler, flags, restorer, blocked;
};

/* What a signal tells, as Linux has it. Of what `words` have, the first is most often a process and
 * its user, the second a value. */
struct signal_info {
    int32_t number, error, code, padding;
    uint64_t words[14];
};

/* Signals that wait for whoever may take them: a bit for each, and what each tells. */
struct signals {
    uint64_t bits;
    struct queued_signal *first, *last;
    unsigned queued;
};

/* A word that threads wait for. */
struct futex_key {
    const void *where; /* a file, or a space; NULL: it is none */
    uint64_t at;
    bool private;
};

struct alternate_stack {
    uint64_t base;
    int32_t flags;
    uint32_t reserved;
    uint64_t bytes;
};

/* What a task has asked for (scheduling.c). */
struct scheduling {
    int16_t nice;
    uint8_t class;
    bool resets; /* its children have no advantage of it */
};

struct scheduling scheduling_of_child(const struct scheduling *parent);
/* Whether the current task may change how a task of this identity is scheduled. */
bool scheduling_may_change(const struct identity *theirs);

/* What changes often stands at the beginning, on one page. */
struct process {
    int id, parent, group, session; /* id 0: a free place */
    unsigned tasks;
    struct task *first; /* of them */
    bool ending, ended; /* its tasks are to end; all have ended and the parent was not told yet */
    bool borrows; /* the space is its parent's, which waits until it has another one or has ended */
    bool shares;  /* the space with another process, now or before */
    int status;   /* as wait4 tells it */
    bool watched; /* by a way in, which reaps it when it has ended */
    bool has_begun;      /* a program since it was born */
    bool adopts;         /* children of its children that are left alone */
    bool stopped;        /* by a signal, until another one */
    int stop_status;     /* its parent was not told yet of a stop, or of going on; 0: it was */
    int end_signal;      /* for its parent */
    int orphan_signal;   /* for itself, when the task that made it ends; 0: none */
    int parent_task;     /* that made it */
    int tracer;          /* the process that traces its first thread; 0: none (tracing/tracee.h) */
    int trace_signal;    /* unused */
    struct task *traced; /* unused */
    struct space *space;
    struct spot folder, root;
    struct spot image; /* the file of its program */
    uint32_t programs; /* identifies the program that it runs: each fork and exec gets a new one */
    struct signals pending;
    struct fdtable fdtable; /* its open files */
    uint64_t cpu_ns;        /* of tasks that have ended */
    uint64_t children_cpu_ns, most_pages, children_most_pages;
    struct interval_timer alarms[3]; /* by time, by its own computing, likewise */
    uint64_t break_first, break_end;
    uint32_t mask;
    int io_priority;
    struct scheduling scheduling;             /* of its last task, once that has ended */
    int16_t oom_score_adj, oom_score_adj_min; /* memory/oom.h; the least without a right */
    uint64_t slack_ns;                        /* by which its timers may be late, as it has said; */
    bool wants_small_pages;                   /* ... which all are; */
    uint32_t personality;                     /* ... and so on: they are but told again */
    bool uses_barriers[2];                    /* as it has said to membarrier */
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
    bool ends_at_once;                /* SIGKILL came while it was ending */
    bool has_left_terminal;           /* that of its session, by TIOCNOTTY */
    struct identity identity;         /* of its first task */
    uint64_t limits[RLIM_NLIMITS][2]; /* what holds, and how far the program may raise it */
    struct signal_action actions[SIGNALS];
    uint64_t born_ns;
    uint64_t arguments[2], environment[2], facts[2]; /* where they stand in its memory */
    char name[16], program[256];
};

/* How far a call has come that waits. In a live update it is taken back
 * and made again from its beginning by that code: what it finds here, it does not do again. Zeros when a
 * call begins. */
struct call_record {
    bool again;           /* it is made again */
    bool taken_back;      /* task_wait has said so: the call frees what it holds, and leaves */
    int made;             /* the child that it has made */
    uint64_t deadline_ns; /* until when it waits; 0: none was set */
    uint64_t done;        /* bytes that it has taken or given */
    uint64_t passed;      /* ... of them those that the call, made again, has skipped */
    uint32_t proc_listed, proc_removed; /* work spent on directories of /proc (procfs/limits.h) */
    uint64_t call;                      /* its number plus 1; 0: the task is in none */
    bool must_not_wait;                 /* for a file, as with RWF_NOWAIT */
    uint64_t terminal_due_ns;           /* when VTIME ends its read; 0: it does not, */
    uint32_t terminal_bytes;            /* ... and how many were ready when that was set */
    bool reads_terminal;                /* job control has allowed it */
    bool has_more_room;                 /* readv: another buffer follows this one */
    bool has_read_packet;               /* of a pipe, to its end */
    const struct futex_key *pi_futex;   /* FUTEX_WAIT_REQUEUE_PI: its lock, until it is requeued */
    uint64_t reserved[2];
};

/* The session (objects/session) for which a task works; the layer above sets it. Zeros: none. */
struct seat {
    struct session *session;
    struct thread *face;
    struct spot *folder; /* in place of its process's; NULL: none */
    uint32_t face_number;
    uint32_t stream; /* to which it last said something */
};

/* What changes with each call stands at the beginning. */
struct task {
    struct thread *thread; /* NULL: a free place */
    struct process *process;
    struct task *next; /* of the same process */
    int id;
    bool ends; /* another one has begun a new program */
    bool keeps_blocked;
    uint64_t kept_blocked; /* to be restored behind a handler */
    uint64_t blocked;
    uint64_t awaited; /* signals that it waits for though they are blocked */
    struct signals pending;
    uint64_t cpu_ns, reads, writes;
    uint64_t deadline_ns, resumed_ns; /* of the call; one that begins again has the same */
    struct registers *registers;      /* while the personality works for it */
    struct futex_key futex;           /* waits for it; nowhere once it was woken */
    struct task *next_waiting, *previous_waiting; /* for futexes of one list */
    uint32_t futex_bits;
    struct scratch *scratch; /* for the call that it makes */
    struct file *held[2];    /* files that stay open until the call ends */
    struct call_record record;
    uint64_t fs_base, gs_base;
    uint64_t robust_list;    /* of locks that it may hold when it ends */
    uint64_t cleared_at_end; /* a word, and who waits there for it is woken; 0: none */
    struct alternate_stack alternate;
    struct identity identity;
    struct scheduling scheduling;
    struct abi_fault fault; /* the last one that is a signal's */
    char name[16];
    struct seat seat;
    uint64_t ticks;          /* how often it was preempted */
    uint64_t fpu_control;    /* that it begins with: see fpu_control_of */
    uint8_t memory_policy;   /* memory/mempolicy.c */
    uint8_t unchecked_pages; /* paging/paging.c */
    uint8_t reserved[6];
    uint32_t left_call;      /* see task_call */
    uint8_t seccomp_mode;    /* SECCOMP_MODE_... */
    bool is_traced;          /* tracing/tracee.h, */
    uint8_t due_stops;       /* ... likewise */
    uint8_t mce_policy;      /* PR_MCE_KILL_..., exclusive or the default */
    struct registers begins; /* what it starts with */
};

static inline bool task_is_ending(const struct task *task)
{
    return task->ends || task->process->ending;
}

/* Linux's orig_rax: the system call from which the task is returning, and which a signal may restart;
 * -1: none. For a traced task it is valid from the call's entry on. */
static inline int task_call(const struct task *task)
{
    return (int)(task->left_call - 1);
}

static inline void task_set_call(struct task *task, int64_t number)
{
    task->left_call = (uint32_t)number + 1;
}

struct task *task_current(void);
struct process *process_current(void);
struct process *process_of(int id);
struct process *processes_next(const struct process *previous);
struct task *task_of(int id);
/* For side tables: below THREADS_PROGRAM_MAX and PROCESSES_MAX, and constant while it lives. */
unsigned task_index(const struct task *task);
unsigned process_index(const struct process *process);
struct task *tasks_next(const struct task *previous);

/* A new process without a task, which takes the space; files and folder are those of `from`, unless
 * it is NULL. */
struct process *process_new(struct process *from, struct space *space);
/* One that never had a task is forgotten. */
void process_drop(struct process *process);
/* NULL: there are too many. */
struct task *task_new(struct process *process, const struct registers *begins);
/* Also before it has begun. NULL: the thread is the world's own. */
const struct task *task_of_thread(const struct thread *thread);
_Noreturn void task_exit(void);
/* `status`, as wait4 gives it, is also the process's if this is its last task. */
_Noreturn void task_exit_with(int status);
/* What the current task waits for while this child of vfork(2) has its memory. NULL: that is over. */
const void *vfork_awaited(int child);
/* All others of the process end; the current one has the process's number then. 0, or -EINTR: it has to
 * end itself. */
int64_t task_stay_alone(void);
/* Its last task has ended. */
void process_finish(struct process *process);
/* Its parent learns of that, or it is reaped. */
void process_announce_end(struct process *process);
/* For a process or a task; nobody has it. */
int process_new_id(void);
/* Of the current task, which has other ones now: fs_base and gs_base into the processor. */
void task_load_bases(const struct task *task);
/* Of the current task: the bases from the processor, where wrfsbase and wrgsbase change them. */
void task_save_bases(struct task *task);
/* arch_prctl(2) on the saved bases of any task. */
int64_t task_control_bases(struct task *task, int what, uint64_t value);
/* The access check of ptrace(2), by the current task's ids REAL or FOR_FILES. All tasks of a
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
void process_set_folder(struct process *process, struct node *folder);
/* Where its relative paths begin; of the current process, where the current task's do. */
struct spot *process_folder(struct process *process);
/* It runs that file from now on, with the identity that it has for it. What the previous program
 * has arranged to signal the process is cancelled, as in execve(2). */
void process_set_image(struct process *process, struct spot image);
uint64_t process_limit(const struct process *process, unsigned which);
/* It stops, or goes on; its parent is told. */
void process_stop(struct process *process, int number);
void process_continue(struct process *process);
/* What wait4 tells as a status, in the words of a signal. */
#define GOES_ON 0xffff /* the status of one that was stopped */
#define STATUS_CORE_DUMPED 0x80
struct signal_info wait_info(int pid, uint32_t user, int status);
struct signal_info process_info(const struct process *process, const struct process *receiver,
                                int number, int status);
/* It is forgotten; `counts`: its parent has waited for it, and has its times now. */
void process_reap(struct process *process, bool counts);
/* Computing of all its tasks until now. */
uint64_t process_cpu_ns(const struct process *process);
uint64_t task_cpu_ns(const struct task *task);

/* Park until an event of `what`, or the deadline. Returns 0, or -EINTR: there is a signal to look
 * at. */
int64_t task_wait(const void *what, uint64_t deadline_ns);
/* Likewise, but no signal ends it that does not end the task. */
int64_t task_wait_deaf(const void *what);
/* What a call returns that has dealt with `done` bytes or things when it cannot go on because of `error`. */
int64_t task_part(int64_t done, int64_t error);
/* Before the task goes on as a program: if new code waits, it does so there. */
void task_rest(struct registers *registers);
enum rest { REST_CALL, REST_PROGRAM }; /* the call is made again; the program goes on */
/* Outside of a system call: parks until an event of `what`, or any other wake-up. In a live update it
 * does not return, and new code takes the task up as `how` says. */
void task_hold(const void *what, enum rest how);
/* Something happened to `what`: who waits for it looks again. */
void task_event(const void *what);

/* The task ends, or leaves its memory: locks that it held are told, and who waits for its end. */
void futexes_leave(struct task *task);
/* Memory that is given back when the call ends, however it does. NULL: there is none. */
void *task_scratch(size_t bytes);
void task_drop_scratch(struct task *task);

/* -- groups.c -- */

/* No member has a parent in another group of the same session, which could continue it. */
bool group_is_orphaned(int group);
/* The session counts, too: the group may have ended, and its id be another user's by now. */
void group_signal(int group, int session, int number);
/* One of the two has ended. If that has orphaned the child's group, and a member is stopped, all
 * get SIGHUP and SIGCONT. `parent` may be NULL. */
void group_note_separation(const struct process *child, const struct process *parent);

/* -- signals.c -- */

/* `task` NULL: any of the process. */
void signal_send(struct process *process, struct task *task, int number);
/* 0, or -EAGAIN: too many wait, and this one is lost. */
int64_t signal_send_info(struct process *process, struct task *task,
                         const struct signal_info *info);
void signals_drop(struct signals *signals);
/* A task does not take any more those of `bits` that wait for the process: another one is woken for them. */
void signals_find_taker(struct process *process, uint64_t bits);
/* Those that wait for the task, or for any of its process, and taking the lowest of them. */
uint64_t signals_waiting(const struct task *task);
int signals_take(struct task *task, uint64_t wanted, struct signal_info *info);
/* Who waits for a file that tells signals is parked for this. */
extern char signals_as_files;
bool signal_is_due(const struct task *task);
/* Before a task goes on as a program: `restart` is the number of the call that returns now, or -1.
 */
void signals_deliver(struct registers *registers, int64_t restart);
/* The next time at which an alarm is due; sends those that are. */
uint64_t signals_poll(uint64_t now_ns);

#endif
