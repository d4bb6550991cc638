/* Signals by their numbers, and what those in this room who deal with them share. */
#ifndef OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H
#define OBJECTS_LINUX_PROCESS_SIGNAL_NUMBERS_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SIGNAL_HANG_UP = 1,
    SIGNAL_ILLEGAL = 4,
    SIGNAL_TRAP = 5,
    SIGNAL_BUS = 7,
    SIGNAL_FLOAT = 8,
    SIGNAL_KILL = 9,
    SIGNAL_SEGV = 11,
    SIGNAL_CHILD = 17,
    SIGNAL_CONTINUE = 18,
    SIGNAL_STOP = 19,
    SIGNAL_URGENT = 23,
    SIGNAL_WINDOW = 28,
    SIGNAL_BAD_CALL = 31,
    SIGNAL_REAL_TIME = 32 /* from here on each is delivered, however many there are */
};

#define SIGNAL_BIT(number) (1ull << ((number)-1))
#define SIGNALS_ALWAYS (SIGNAL_BIT(SIGNAL_KILL) | SIGNAL_BIT(SIGNAL_STOP)) /* nobody blocks them */
/* By anybody, by a key, at reading and at writing a terminal. */
#define SIGNALS_STOP (SIGNAL_BIT(19) | SIGNAL_BIT(20) | SIGNAL_BIT(21) | SIGNAL_BIT(22))

/* Who has sent it, as its code tells. */
enum { BY_KERNEL = 128, BY_PROGRAM = 0, BY_TIMER = -2, BY_TGKILL = -6 };

struct process;
struct registers;
struct signal_info;
struct task;

bool signal_is_ignored(const struct process *process, int number);
/* Those of `bits` that wait for the process, or for a task of it, are forgotten. */
void signals_forget(struct process *process, uint64_t bits);
/* What an instruction of the task itself has brought: not lost, whatever waits already. */
void signal_add(struct task *task, const struct signal_info *info);
/* The current task blocks others from now on; those that it took until now go to another one. */
void signals_block(uint64_t blocked);

/* Whether a program can go on with them; its stack is there then. Asked last. */
bool registers_have_way_back(const struct registers *registers);
/* The program goes on with the signal's handler. False: there is no stack for it. (handlers.c) */
bool handler_call(struct registers *registers, const struct signal_info *info);
/* The si_code for the x87 or SSE exception that the current task has just raised. (handlers.c) */
int fpu_exception_code(struct registers *registers, bool is_sse);

#endif
