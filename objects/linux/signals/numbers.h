/* Signal masks, and functions shared by the files that implement signals. */
#ifndef OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H
#define OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H

#include <asm/siginfo.h>
#include <asm/signal.h>
#include <stdbool.h>
#include <stdint.h>

#define SIGNAL_BIT(number) (1ull << ((number)-1))
#define SIGNALS_ALWAYS (SIGNAL_BIT(SIGKILL) | SIGNAL_BIT(SIGSTOP)) /* cannot be blocked */
#define SIGNALS_STOP \
    (SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

struct process;
struct registers;
struct signal_info;
struct signals;
struct task;

bool signal_is_ignored(const struct process *process, int number);
/* Discards the pending signals in `bits`, of the process and of its tasks. */
void signals_forget(struct process *process, uint64_t bits);
/* Queues a synchronous signal, even an ignored one, without waking the task. */
void signal_add(struct task *task, const struct signal_info *info);
/* Sends to the current task, overriding its mask and SIG_IGN, like Linux's force_sig_info. */
void signal_force(const struct signal_info *info);
/* PTRACE_PEEKSIGINFO: copies up to `count` behind the first `skipped` to the current program's
 * address `to`. Returns how many, or -EFAULT. */
int64_t signals_peek(const struct signals *signals, uint64_t skipped, int64_t count, uint64_t to);
/* Sets the current task's signal mask. Newly blocked signals go to another task. */
void signals_block(uint64_t blocked);

/* Sets up the signal frame and enters the handler. False: no usable stack. (handlers.c) */
bool handler_call(struct registers *registers, const struct signal_info *info);
/* The si_code for the x87 or SSE exception that the current task has just raised. (handlers.c) */
int fpu_exception_code(struct registers *registers, bool is_sse);

#endif
