/* Sending, queueing and delivery of signals (signal(7)). */
#ifndef OBJECTS_LINUX_PROCESS_SIGNALS_H
#define OBJECTS_LINUX_PROCESS_SIGNALS_H

#include <stdbool.h>
#include <stdint.h>

#define SIGNALS 65
#define HANDLER_DEFAULT 0 /* SIG_DFL */
#define HANDLER_IGNORE 1  /* SIG_IGN */

struct process;
struct registers;
struct task;

struct signal_action {
    uint64_t handler, flags, restorer, blocked;
};

/* Linux's siginfo_t. Usually words[0] is si_pid and si_uid, and words[1] is si_value. */
struct signal_info {
    int32_t number, error, code, padding;
    uint64_t words[14];
};

/* Pending signals: a bit mask, and a queue of siginfo. */
struct signals {
    uint64_t bits;
    struct queued_signal *first, *last;
    unsigned queued;
};

struct alternate_stack {
    uint64_t base;
    int32_t flags;
    uint32_t reserved;
    uint64_t bytes;
};

/* With `task` NULL, the signal is process-directed. */
void signal_send(struct process *process, struct task *task, int number);
/* 0, or -EAGAIN: `info` was not queued. The signal is pending anyway, unless it is SI_QUEUE. */
int64_t signal_send_info(struct process *process, struct task *task,
                         const struct signal_info *info);
/* As on Linux, an ignored signal is dropped unless the task that created `child` blocks it. If
 * the first task's mask decided, the signal could cut another task's write short. */
void signal_send_to_parent(struct process *parent, const struct process *child,
                           const struct signal_info *info);
/* Call with each signal that goes to `process` as one of several, such as its group. A child that
 * it is creating meanwhile gets the signal too. */
void signals_note_group(struct process *process, int number);
void signals_drop(struct signals *signals);
/* Wakes another task for the process's pending signals in `bits`, which one no longer takes. */
void signals_find_taker(struct process *process, uint64_t bits);
/* The signals pending for the task or its process. signals_take dequeues one of `wanted`, which
 * must exist: the task's faults first, then its others, then the process's, lowest first. */
uint64_t signals_waiting(const struct task *task);
int signals_take(struct task *task, uint64_t wanted, struct signal_info *info);
/* The wait channel for signalfd(2). */
extern char signals_as_files;
bool signal_is_due(const struct task *task);
/* Called before returning to user mode. `restart` is the returning call's number, or -1. */
void signals_deliver(struct registers *registers, int64_t restart);
/* Runs census_poll and expired timers (time/due.h). Returns the next deadline. */
uint64_t signals_poll(uint64_t now_ns);

struct table_use table_use_queued_signals(void);

#endif
