/* Green threads: the scheduler of the world.
 *
 * Owns the threads' stacks and run queue. The kernel knows one context; threads are memory and persist like everything.
 * Switching is cooperative: a thread runs until it yields, parks or exits. The scheduler itself runs on the initial stack: it lets
 * frames and timers in, runs what is runnable, and waits in the kernel when nothing is, until the nearest deadline. While it waits
 * it writes nothing. Knows no language: that layer hooks in by struct threads_hooks.
 *
 * Real-time threads, which have a priority, run before ordinary ones, in the order of sched(7).
 * Of the ordinary ones, *light* ones go first. A thread is light from its wake-up until it has used
 * THREAD_LIGHT_US more than it was credited: idle time, and that of threads that are not light.
 *
 * Each turn follows a poll, with one exception: an ordinary thread that blocks *hands over* to the
 * one that it has woken, if that is the only runnable one and no frame, output or deadline is due.
 *
 * Bounds: THREADS_MAX threads in all, and a number of each kind, so that one kind cannot starve another. */
#ifndef OBJECTS_THREADS_H
#define OBJECTS_THREADS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct exec;
struct session;

enum thread_kind { THREAD_SESSION, THREAD_EXEC, THREAD_PROGRAM, THREAD_KINDS };
enum thread_state { THREAD_FREE, THREAD_RUNNABLE, THREAD_PARKED, THREAD_RESTS };

struct thread {
    enum thread_state state;
    enum thread_kind kind;
    enum thread_kind place;      /* whose place it has: of what clients send, some have one of threads that programs start */
    uint32_t number;             /* unique, never 0; used again after 2^32 */
    struct thread *next, *previous; /* in the run queue, or among those that are parked for the same */
    uintptr_t stack_pointer;     /* while it does not run */
    uint8_t *stack;
    size_t stack_bytes;
    void (*entry)(void *);       /* a gate (core/gates.h): it begins again there in new code */
    void *argument;
    void *rests_at;              /* THREAD_RESTS: what new code goes on with; NULL: the thread begins again */
    unsigned rests_how;
    const void *awaited;         /* what it is parked for */
    uint32_t any_events_seen;    /* of threads_any_event: others came while it was not parked for it */
    uint64_t deadline_ns;
    bool woken;                  /* by an event, not by the deadline */
    void *language_state;        /* the runtime's */
    struct session *session;     /* whose program it belongs to; never NULL for a thread that runs Python */
    struct exec *exec;           /* the program sent by a client that it runs, else NULL: its output is the session's */
    bool sent;                   /* runs a program that a client sent: there is nobody whom it could ask for input */
    bool interrupted;            /* before the language had begun in it */
    bool running;                /* a program: only that can be ended */
    bool is_control;             /* a task of `control` */
    bool gives_way;              /* it ends for somebody who waits for its place (objects/session/places.h) */
    bool ending;                 /* it is interrupted at every step until it is through */
    bool at_prompt;              /* reads or compiles a line: may use a little of the heap's reserve */
    uint64_t since_ns;           /* since 1970: it does so since then */
    char runs[THREAD_RUNS_BYTES_MAX + 1]; /* the first words of what it runs; empty: nothing, it waits for a line */
    uint8_t priority; /* the highest runs first; 0: an ordinary thread */
    /* The next ones belong to objects/linux/process/realtime.h. */
    uint8_t rt_priority;         /* sched_priority */
    uint32_t slice_us;           /* used of SCHED_RR's quantum */
    int64_t busy_us;             /* computed since it last blocked */
    struct thread *lock_owner;   /* of the PI futex that it waits for */
    struct thread *first_waiter; /* the list of those whose lock_owner it is */
    struct thread *next_waiter, **waiter_link;
    const struct thread *holder; /* see thread_hold; NULL: none */
    uint32_t repaid_us;          /* when, by the time that is credited, its use is made up for */
    bool is_light;               /* it has woken, and has computed little lately */
    uint8_t reserved[3];
};

struct threads_hooks {
    /* Let in what arrived and what is due; return the next time at which something will be due (ABI_NEVER: nothing). */
    uint64_t (*poll)(uint64_t now_ns);
    /* Has the running thread left something for poll to do: output, a deadline that poll does not know yet? Asked often: cheap. */
    bool (*poll_is_due)(void);
    /* Before `thread` runs, and after it stopped running. */
    void (*enter)(struct thread *thread, uint64_t now_ns);
    void (*leave)(struct thread *thread, uint64_t now_ns);
    /* Something happened to `awaited`, for those who wait for more than one thing. NULL: nobody does. */
    void (*event)(const void *awaited);
    /* ABI_CLUSTER_NODES as poll saw it, if poll is to run at a change; else 0. May be NULL. */
    int64_t (*watched_nodes)(void);
};

/* Carve the stacks from [base, base + bytes); returns the bytes used. Called once, at birth. `hooks` is kept. */
size_t threads_init(uint8_t *base, size_t bytes, const struct threads_hooks *hooks);

/* In its place, for a world that has no room for all stacks: only so many threads of programs, and
 * those of sessions if it `has_sessions`. All have the smaller stacks. */
size_t threads_init_few(uint8_t *base, unsigned programs, bool has_sessions, const struct threads_hooks *hooks);
/* How many stacks there are for programs' threads, used or not. */
unsigned threads_program_stacks(void);
/* A slot without a stack among the first `count_max` of programs; the table grows for it. NULL:
 * there is none, or no memory. With THREAD_PROGRAM_STACK_BYTES it can take a thread. */
struct thread *threads_find_stackless(unsigned count_max);
void threads_give_stack(struct thread *stackless, uint8_t *stack);
/* From the scheduler: returns the stack of a program's thread that has ended. */
uint8_t *threads_take_stack(struct thread *thread);
/* Likewise for sessions. */
bool threads_lack_session_stack(void);
void threads_give_session_stack(uint8_t *stack);

/* Bytes that threads_init takes. */
size_t threads_stack_bytes(void);

/* A new runnable thread that calls entry(argument), or NULL when its kind's bound is reached. */
struct thread *thread_create(enum thread_kind kind, void (*entry)(void *), void *argument, struct session *session);
/* The number of the thread that was created last. */
uint32_t threads_last_number(void);

/* How many more of the kind there may be now. */
unsigned threads_left(enum thread_kind kind);

/* End a parked thread of which nobody needs anything any more: what is on its stack is forgotten. */
void thread_discard(struct thread *thread);

/* The thread runs this from now on: its first line is kept, for those who ask. NULL: it waits for a line. */
void thread_set_runs(struct thread *thread, const char *text, size_t bytes);

extern struct thread *threads_running; /* only threads.c writes it */

/* The running thread; NULL: the scheduler itself. */
static inline struct thread *thread_current(void)
{
    return threads_running;
}

/* Let others run. A real-time thread stays ahead of its equals. Only from a thread. */
void thread_yield(void);
/* Likewise, but it goes behind them. An ordinary one goes behind all, light or not. */
void thread_yield_to_equals(void);

/* Would a yield be of use to anybody now: another thread, a frame, a deadline that has come, output to send? Cheap. */
bool thread_yield_is_due(void);

/* Until when the scheduler has nothing to do but to run the running thread, unless a frame arrives;
 * 0: it has something to do now. */
uint64_t threads_idle_until_ns(void);

/* Park the running thread until thread_wake, threads_wake_all of `awaited`, or the deadline (ABI_NEVER: none). True: woken. May return
 * early: the caller looks at its condition again. Only from a thread. */
bool thread_park(const void *awaited, uint64_t deadline_ns);

/* Likewise until ABI_PAGING_ARRIVALS or the resumed count has changed since this turn began. */
void thread_park_for_page(void);
bool thread_awaits_page(const struct thread *thread);
/* Whether any thread may be parked so, or has just been woken and waits for its turn. */
bool threads_await_pages(void);

/* Make a parked thread runnable. No effect on others. */
void thread_wake(struct thread *thread);
void threads_wake_all(const void *awaited);

/* `thread`, another one, does not run until the running thread calls threads_release. It can be
 * woken meanwhile. The release costs O(threads). */
void thread_hold(struct thread *thread);
void threads_release(void);

/* Directly before thread_exit: the next thread in this place gets `stack`, of the same size. */
void thread_replace_stack(uint8_t *stack);

/* End the running thread; its stack is free at once. */
_Noreturn void thread_exit(void);

/* All threads that run a program now never run again, whatever wakes them. Only from the scheduler. */
void threads_hold_programs(void);

/* While threads run on other cores, each return of ABI_CALL_WAIT begins a round. */
void threads_set_lending(bool on);

/* The scheduler: never returns. */
_Noreturn void threads_run(void);

/* A queued thread goes behind its new equals if it is raised, and ahead of them if it is lowered.
 * O(runnable real-time threads), as is each wake-up of one. */
void thread_set_priority(struct thread *thread, uint8_t priority);
/* No effect unless it is in the run queue. */
void thread_move_behind_equals(struct thread *thread);

/* Whether any thread has a priority. */
bool threads_have_realtime(void);
/* Whether any thread is queued to run. */
bool threads_have_runnable(void);
/* The highest priority in the run queue, which the running thread is not in. */
uint8_t threads_top_priority(void);
/* The nearest deadline of a parked real-time thread, or ABI_NEVER. */
uint64_t threads_realtime_due_ns(void);
/* Ordinary threads run before real-time ones up to this priority; 0: before none. */
void threads_let_others_lead(uint8_t priority);
uint8_t threads_others_lead(void);

/* The run queue of ordinary threads, linked by `next`. */
struct thread *threads_first_waiting(void);

/* Is a light thread at its front? */
bool threads_light_waits(void);
/* No parked thread's deadline is before this. */
uint64_t threads_parked_due_ns(void);

/* If it is in that queue, it moves to the front. */
void thread_run_next(struct thread *thread);

/* Iterate over living threads: pass NULL first; NULL at the end. */
struct thread *threads_next(const struct thread *previous);

/* How often threads have run, but for this one (NULL: all are counted). Wraps. */
extern uint32_t threads_turns;
extern const struct thread *threads_observer;

/* The stack range in use of a thread that does not run. */
void thread_stack_range(const struct thread *thread, uintptr_t *low, uintptr_t *high);

/* An epoch whose commit somebody waits for (0: nobody): the wait in the kernel ends with it too, and then those who are parked for
 * &threads_commit_event look again. */
extern uint64_t threads_commit_epoch;
extern const char threads_commit_event, threads_resume_event;
/* What threads are parked for that wait for any of several things (select). Others may run while such a thread looks
 * at them one after another: where this event came since it last parked for it, thread_park returns
 * at once. */
extern char threads_any_event;
/* What threads are parked for that wait until another one has ended. */
extern const char threads_exit_event;

/* --- New code for a running world (core/renewal.h) ------------------------------------------ */

/* Threads leave this code: one that would wait calls thread_rest instead. */
extern bool threads_rest;

/* All threads run until they rest. False: one has parked all the same. Only from the scheduler. */
bool threads_take_back(void);
/* All that rest go on, each from its thread_rest. */
void threads_let_go_on(void);

/* The running thread stands where new code can take it up, with what `at` and `how` say, or, `at` NULL,
 * by its entry. Returns only if the code stays. */
void thread_rest(void *at, unsigned how);

/* For new code: the hooks are its own from now on. */
void threads_take_over(const struct threads_hooks *hooks);
/* A thread that rests goes on at `address` with `stack` and these registers, or begins again. */
void thread_take_up(struct thread *thread, uintptr_t *stack, uintptr_t address, uintptr_t rbx, uintptr_t r12);
void thread_begin_again(struct thread *thread);

#endif
