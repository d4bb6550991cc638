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

struct alternate_stack {
    uint64_t base;
    int32_t flags;
    uint32_t reserved;
    uint64_t bytes;
};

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

struct table_use table_use_queued_signals(void);

#endif
