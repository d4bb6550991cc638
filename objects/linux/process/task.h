/* Tasks: the threads of a process (process.h), like Linux's task_struct.
 *
 * Each is a green thread (objects/core/threads.h), whose stack serves as its kernel stack. A task
 * sleeps on a wait channel, which is any address, until task_event is called for it. */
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

#define ERESTARTSYS 512    /* interrupted by a signal: restart after the handler, or fail */
#define ERESTARTNOINTR 513 /* restart after any handler */
#define ERESTARTNOHAND 514 /* restart only if no handler ran */

static inline bool is_restart_error(int64_t result)
{
    return result <= -ERESTARTSYS && result >= -ERESTARTNOHAND;
}

/* Progress of a blocking system call; zeroed at entry. A live update unwinds the call, and the new
 * code restarts it, skipping the work recorded here. */
struct call_record {
    bool again;                         /* the call was restarted */
    bool is_unwinding;                  /* set by task_wait: release everything and return */
    int made;                           /* id of the child already created */
    uint64_t deadline_ns;               /* 0: none */
    uint64_t done;                      /* bytes already transferred */
    uint64_t passed;                    /* how many of those the restarted call has skipped */
    uint32_t proc_listed, proc_removed; /* work spent on directories of /proc (procfs/limits.h) */
    uint64_t call;                      /* system call number plus 1; 0: not in a call */
    bool must_not_wait;                 /* for a file, as with RWF_NOWAIT */
    uint64_t terminal_due_ns;           /* when VTIME expires; 0: never */
    uint32_t terminal_bytes;            /* bytes available when that timer was set */
    bool reads_terminal;                /* job control has allowed it */
    bool has_more_room;                 /* readv: another buffer follows this one */
    bool has_read_packet;               /* a whole pipe packet was consumed */
    const struct futex_key *pi_futex;   /* FUTEX_WAIT_REQUEUE_PI: its lock, until it is requeued */
    bool pi_owner_died;     /* it has got a PI futex whose word still names the former owner */
    uint64_t group_signals; /* see signals_note_group */
};

/* Members that each system call writes come first. */
struct task {
    struct thread *thread; /* NULL: a free slot */
    struct process *process;
    struct task *next; /* of the same process */
    int id;
    bool ends; /* this task must exit, as after another thread's execve(2) */
    bool restores_sigmask;
    uint64_t saved_sigmask; /* restored after a signal handler */
    uint64_t blocked;
    uint64_t awaited; /* signals that it waits for though they are blocked */
    struct signals pending;
    uint64_t cpu_ns, reads, writes;
    uint64_t deadline_ns, resumed_ns; /* the call's deadline; its copy for a restart */
    struct registers *registers;      /* user registers, saved on entry to the Linux layer */
    struct futex_key futex;           /* the futex it waits on; cleared at wake-up */
    struct task *next_waiting, *previous_waiting; /* futex wait queue */
    uint32_t futex_bits;
    struct scratch *scratch; /* see task_scratch */
    struct file *held[2];    /* files that stay open until the call ends */
    struct call_record record;
    uint64_t fs_base, gs_base;
    uint64_t robust_list;     /* set_robust_list(2) */
    uint64_t clear_child_tid; /* set_tid_address(2); 0: none */
    struct alternate_stack sigaltstack;
    struct credentials cred;
    struct scheduling scheduling;
    struct abi_fault fault; /* the last fault that raised a signal */
    char name[16];
    struct seat seat;
    uint64_t ticks;          /* how often it was preempted */
    uint64_t fpu_control;    /* initial value: see fpu_control_of */
    uint8_t memory_policy;   /* memory/mempolicy.c */
    uint8_t unchecked_pages; /* paging/paging.c */
    uint8_t futex_priority;  /* its base priority when it began to wait */
    uint8_t cpu;             /* the number under which it runs, or last ran (cpus.h) */
    uint16_t excluded_cpus;  /* the complement of its affinity mask */
    int16_t lending_credit_us;
    uint32_t left_call;   /* see task_call */
    uint8_t seccomp_mode; /* SECCOMP_MODE_... */
    bool is_traced;
    uint8_t due_stops;  /* pending ptrace stops (tracing/tracee.h) */
    uint8_t mce_policy; /* PR_MCE_KILL_..., stored XOR the default */
    struct registers initial_registers;
};

static inline bool task_is_ending(const struct task *task)
{
    return task->ends || task->process->ending;
}

/* Linux's orig_rax: the returning system call, which a signal may restart; -1: none. For a traced
 * task it is valid from the call's entry on. */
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

/* Creates a task with the initial registers `begins`. NULL: no free slot, or out of memory. */
struct task *task_new(struct process *process, const struct registers *begins);
/* Works before the task has first run. NULL: an internal thread of the world. */
const struct task *task_of_thread(const struct thread *thread);
_Noreturn void task_exit(void);
/* `status`, as wait4 gives it, is also the process's if this is its last task. */
_Noreturn void task_exit_with(int status);
/* The wait channel while this vfork(2) child borrows the caller's memory; NULL afterwards. */
const void *vfork_awaited(int child);
/* Kills the other threads and takes the pid (de_thread). Returns as task_wait_killable. */
int64_t task_stay_alone(void);
/* Loads the current task's changed fs_base and gs_base into the CPU. */
void task_load_bases(const struct task *task);
/* Saves them from the CPU, where wrfsbase and wrgsbase may have changed them. */
void task_save_bases(struct task *task);
/* arch_prctl(2) on the saved bases of any task. */
int64_t task_control_bases(struct task *task, int what, uint64_t value);
uint64_t task_cpu_ns(const struct task *task);
/* Linux's state R: it runs on any core, or waits for one. */
bool task_is_runnable(const struct task *task);

/* Sleeps until task_event(what), the deadline or any other wake-up, and returns 0. -EINTR: a
 * signal, stop or exit is pending, or a live update unwinds the call. */
int64_t task_wait(const void *what, uint64_t deadline_ns);
/* As task_wait, but only the task's exit or a live update interrupts it. */
int64_t task_wait_killable(const void *what);
/* The result of a call that meets `error` after transferring `done` bytes or items. */
int64_t task_part(int64_t done, int64_t error);
/* Called before returning to user mode. A pending live update moves the task to the new code. */
void task_rest(struct registers *registers);
enum rest { REST_CALL, REST_PROGRAM }; /* restart the system call; resume in user mode */
/* Sleeps outside a system call, until an event on `what` or any other wake-up. In a live update it
 * does not return; the new code resumes the task according to `how`. */
void task_hold(const void *what, enum rest how);
/* Wakes the tasks that sleep on `what`; they recheck their conditions. */
void task_event(const void *what);

/* Allocates memory that is freed however the system call ends. NULL: out of memory. */
void *task_scratch(size_t bytes);
void task_drop_scratch(struct task *task);

/* The scheduler's hooks: before and after each turn of a thread. */
void task_enter(struct thread *thread, uint64_t now_ns);
void task_leave(struct thread *thread, uint64_t now_ns);

#endif
