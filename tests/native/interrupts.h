/* Interrupts and the timer (drivers/timer.h, kernel/trap.h). SIGIO is the interrupt of all devices,
 * and SIGALRM the timer's. Both go to the running carrier, and are blocked outside ring 3. */
#ifndef EIDOLON_TESTS_NATIVE_INTERRUPTS_H
#define EIDOLON_TESTS_NATIVE_INTERRUPTS_H

#include <signal.h>

/* As a signal mask. The vector of each is TRAP_VECTOR_FIRST plus its number. */
#define INTERRUPT_SIGNALS (1ull << (SIGIO - 1) | 1ull << (SIGALRM - 1))

/* In the first process. While that is stopped by a signal, the node halts at its next interrupt. */
void interrupts_create(void);

/* Make `descriptor` non-blocking, and interrupt when it becomes readable or writable. */
void interrupts_watch(long descriptor);
/* Close a watched one. */
void interrupts_close(long descriptor);

/* The running carrier gives way: send further and pending interrupts of devices to `process`. */
void interrupts_hand_over(long process);
/* In the carrier that takes over. */
void interrupts_take_over(void);

#endif
