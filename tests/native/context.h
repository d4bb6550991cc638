/* Switches between stacks (context.S). A context is the stack pointer of a suspended call. */
#ifndef EIDOLON_TESTS_NATIVE_CONTEXT_H
#define EIDOLON_TESTS_NATIVE_CONTEXT_H

#include <ucontext.h>

/* On top of a context's stack, followed by the return address. */
enum { CONTEXT_REGISTERS = 6 };

/* Suspend the caller in *saved, and continue `next`. */
void context_switch(void **saved, void *next);

/* Suspend the caller in *saved, and load the registers and the signal mask of `frame`. */
void context_load(void **saved, const ucontext_t *frame);

/* Call `function` on the stack that ends at `top`. */
_Noreturn void context_call(void *argument, long number, void (*function)(void *, long), void *top);

/* The sa_restorer of signal handlers. */
void context_return_from_signal(void);

/* Called by _start with the stack that Linux made: argc, then argv. */
_Noreturn void native_main(char **stack);

#endif
