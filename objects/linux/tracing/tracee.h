/* Which thread traces which, and what a tracer has yet to wait for (ptrace(2)).
 *
 * 1. A task has `is_traced` set exactly while it has a record.
 * 2. A record outlives its task until the tracer has waited for it. That of a process's first thread
 *    is reported last, and only then does the parent learn of the end.
 * 3. A record outlives its tracer until the task next returns to its program: it says how.
 * 4. `tracer` in struct process mirrors the record of the process's first thread. */
#ifndef OBJECTS_LINUX_TRACING_TRACEE_H
#define OBJECTS_LINUX_TRACING_TRACEE_H

#include "objects/linux/process/task.h"

enum tracee_stop {
    STOP_NONE,
    STOP_CALL_ENTRY,
    STOP_SECCOMP,
    STOP_CALL_EXIT,
    STOP_SIGNAL,
    STOP_GROUP, /* group-stop without PTRACE_SEIZE */
    STOP_EVENT,
    STOP_EXIT,
};

/* Bits of `due_stops` in struct task. */
enum {
    DUE_INTERRUPT = 1, /* any stop satisfies it */
    DUE_JOB_CONTROL = 2,
};

struct tracee {
    struct tracee *next;
    struct task *task;      /* NULL: it has ended */
    struct task *tracer;    /* NULL: detached */
    int id, process, group; /* `group` and `user`: as of the last report */
    uint32_t user;
    uint32_t options; /* PTRACE_O_... */
    bool is_seized;
    bool is_privileged; /* the requester had CAP_SYS_PTRACE */

    bool has_report;
    int status; /* as wait4 gives it */
    int exit_status;

    enum tracee_stop stop; /* stays until the task has acted on its restart */
    bool is_stopped, listens;
    bool was_continued; /* SIGCONT came during the stop, and cancels a stop signal */
    struct signal_info info;
    uint64_t message; /* PTRACE_GETEVENTMSG */
    uint32_t restart; /* the request, such as PTRACE_SYSCALL, */
    int signal;       /* ... and its signal */

    /* What is left to do for the current system call, in this order. */
    bool skips_call;
    int event;
    int vfork_child;
    bool is_in_call;

    bool has_trap_flag;   /* the tracer, not the program, set the trap flag */
    struct tracee *spare; /* preallocated for the next child */
    struct tracee **link; /* the list's pointer to this record */
    bool has_lost_id;     /* a later tracee has reused the id */
    uint64_t reserved[2];
};

/* NULL: it has no record. O(1). */
struct tracee *tracee_of(const struct task *task);
struct tracee *tracees_next(const struct tracee *previous);
/* The id of the thread that traces `task`; 0: none does. */
int tracee_tracer_id(const struct task *task);
bool tracee_is_stopped(const struct task *task);

/* `task` must have no tracer. NULL: there is no memory, or there are too many. */
struct tracee *tracee_attach(struct task *task, struct task *tracer, bool is_privileged);
/* Before clone(2): makes sure that tracee_attach_child finds a record. False: there is none. */
bool tracee_reserve_child(void);
void tracee_attach_child(struct tracee *parent, struct task *child);
/* Ends its stop, if it is in one. */
void tracee_restart(struct tracee *tracee, uint32_t request, int signal);
void tracee_detach(struct tracee *tracee, int signal);
void tracee_free(struct tracee *tracee);
/* `task` leaves its system call, and stops; `why` is a DUE_ bit. */
void tracee_ask_to_stop(struct task *task, unsigned why);

/* Keeps `status` for the tracer, and sends it SIGCHLD. */
void tracee_report(struct tracee *tracee, int status);
/* Whether wait(2) can return its status now. */
bool tracee_is_waitable(const struct tracee *tracee);
struct signal_info tracee_wait_info(const struct tracee *tracee);
/* The tracer has got the status. This frees the record of an ended task. */
void tracee_take_report(struct tracee *tracee);

/* The task, which may be a tracer or a tracee, is gone. */
void tracees_note_exit(struct task *task);
/* The process has ended. True: its tracer comes first, and process_announce_end is called later. */
bool tracees_hold_end(const struct process *process);
/* The task has taken the id of its process, in execve(2). */
void tracees_note_new_id(struct task *task);
/* The process has stopped, or has got SIGCONT. */
void tracees_note_job_control(const struct process *process);
/* After a live update: earlier releases knew only `tracer` in struct process. */
void tracees_take_over(void);

#endif
