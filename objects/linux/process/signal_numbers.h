/* Signals by their numbers, and what those in this room who deal with them share. */
#ifndef OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H
#define OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H

#include <asm/siginfo.h>
#include <asm/signal.h>
#include <stdbool.h>
#include <stdint.h>

#define SIGNAL_BIT(number) (1ull << ((number)-1))
#define SIGNALS_ALWAYS (SIGNAL_BIT(SIGKILL) | SIGNAL_BIT(SIGSTOP)) /* nobody blocks them */
/* By anybody, by a key, at reading and at writing a terminal. */
#define SIGNALS_STOP \
    (SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

struct process;
struct registers;
struct signal_info;
struct signals;
struct task;

bool signal_is_ignored(const struct process *process, int number);
/* Those of `bits` that wait for the process, or for a task of it, are forgotten. */
void signals_forget(struct process *process, uint64_t bits);
/* What an instruction of the task itself has brought: not lost, whatever waits already. */
void signal_add(struct task *task, const struct signal_info *info);
/* To the current task, which can neither block nor ignore it. */
void signal_force(const struct signal_info *info);
/* PTRACE_PEEKSIGINFO: copies up to `count` behind the first `skipped` to the current program's
 * address `to`. Returns how many, or -EFAULT. */
int64_t signals_peek(const struct signals *signals, uint64_t skipped, int64_t count, uint64_t to);
/* The current task blocks others from now on; those that it took until now go to another one. */
void signals_block(uint64_t blocked);

/* The program goes on with the signal's handler. False: there is no stack for it. (handlers.c) */
bool handler_call(struct registers *registers, const struct signal_info *info);
/* The si_code for the x87 or SSE exception that the current task has just raised. (handlers.c) */
int fpu_exception_code(struct registers *registers, bool is_sse);

#endif
