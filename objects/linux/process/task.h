/* Tasks: the threads of a process (process.h).
 *
 * A task is a green thread of the world (objects/core/threads.h): its stack there is what the
 * personality works on for it.
 *
 * A task that waits is parked for what it waits for. Whoever changes that calls task_event. */
#ifndef OBJECTS_LINUX_PROCESS_TASK_H
#define OBJECTS_LINUX_PROCESS_TASK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/threads.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/process/futex.h"
#include "objects/linux/process/process.h"
#include "objects/linux/process/seat.h"

#define ERESTARTSYS 512    /* a signal came: the call begins again behind its handler, or fails */
#define ERESTARTNOHAND 514 /* likewise, but only if no handler ran */

/* How far a call has come that waits. In a live update it is taken back
 * and made again from its beginning by that code: what it finds here, it does not do again. Zeros when a
 * call begins. */
struct call_record {
    bool again;           /* it is made again */
    bool is_unwinding;    /* task_wait has said so: the call frees what it holds, and leaves */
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

/* What changes with each call stands at the beginning. */
struct task {
    struct thread *thread; /* NULL: a free place */
    struct process *process;
    struct task *next; /* of the same process */
    int id;
    bool ends; /* another one has begun a new program */
    bool restores_sigmask;
    uint64_t saved_sigmask; /* to be restored behind a handler */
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
    uint64_t robust_list;     /* of locks that it may hold when it ends */
    uint64_t clear_child_tid; /* a word, and who waits there for it is woken; 0: none */
    struct alternate_stack sigaltstack;
    struct credentials cred;
    struct scheduling scheduling;
    struct abi_fault fault; /* the last one that is a signal's */
    char name[16];
    struct seat seat;
    uint64_t ticks;          /* how often it was preempted */
    uint64_t fpu_control;    /* that it begins with: see fpu_control_of */
    uint8_t memory_policy;   /* memory/mempolicy.c */
    uint8_t unchecked_pages; /* paging/paging.c */
    uint8_t reserved[6];
    uint32_t left_call;                 /* see task_call */
    uint8_t seccomp_mode;               /* SECCOMP_MODE_... */
    bool is_traced;                     /* tracing/tracee.h, */
    uint8_t due_stops;                  /* ... likewise */
    uint8_t mce_policy;                 /* PR_MCE_KILL_..., exclusive or the default */
    struct registers initial_registers; /* what it starts with */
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
struct task *task_of(int id);
/* For side tables: below THREADS_PROGRAM_MAX, and constant while it lives. */
unsigned task_index(const struct task *task);
struct task *tasks_next(const struct task *previous);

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
/* Of the current task, which has other ones now: fs_base and gs_base into the processor. */
void task_load_bases(const struct task *task);
/* Of the current task: the bases from the processor, where wrfsbase and wrgsbase change them. */
void task_save_bases(struct task *task);
/* arch_prctl(2) on the saved bases of any task. */
int64_t task_control_bases(struct task *task, int what, uint64_t value);
uint64_t task_cpu_ns(const struct task *task);

/* Park until an event of `what`, or the deadline. Returns 0, or -EINTR: there is a signal to look
 * at. */
int64_t task_wait(const void *what, uint64_t deadline_ns);
/* Likewise, but no signal ends it that does not end the task. */
int64_t task_wait_killable(const void *what);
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

/* Memory that is given back when the call ends, however it does. NULL: there is none. */
void *task_scratch(size_t bytes);
void task_drop_scratch(struct task *task);

/* The scheduler's hooks: before and after each turn of a thread. */
void task_enter(struct thread *thread);
void task_leave(struct thread *thread);

#endif
