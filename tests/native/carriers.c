#include "tests/native/carriers.h"

#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "kernel/layout.h"
#include "tests/native/context.h"
#include "tests/native/host.h"
#include "tests/native/interrupts.h"
#include "tests/native/ring3.h"
#include "tests/native/tlb.h"

enum { CARRIERS = 40, KERNEL_STACK_WORDS = KERNEL_STACK_BYTES / sizeof(uintptr_t) };

static struct carrier {
    long process;
    uint32_t has_turn; /* a futex */
    uint64_t space, used;
    void *waiting; /* the context on its own stack */
} carriers[CARRIERS], *current = carriers;

static void *kernel; /* its context, between two carriers */

_Noreturn void kernel_main(uint64_t start_info);

static void give_turn(void)
{
    struct carrier *next = current;
    interrupts_hand_over(next->process);
    __atomic_store_n(&next->has_turn, 1, __ATOMIC_RELEASE);
    HOST(futex, &next->has_turn, FUTEX_WAKE, 1);
}

static _Noreturn void carry(void *argument, long parent)
{
    struct carrier *self = argument;
    tlb_unmap_all(); /* programs have their stacks where Linux has put this process's */
    HOST(prctl, PR_SET_PDEATHSIG, SIGKILL);
    if (HOST(getppid, 0) != parent) {
        HOST(exit, CARRIER_EXIT_POWER_OFF);
    }
    ring3_prepare_process();
    for (;;) {
        while (__atomic_exchange_n(&self->has_turn, 0, __ATOMIC_ACQUIRE) == 0) {
            HOST(futex, &self->has_turn, FUTEX_WAIT, 0);
        }
        interrupts_take_over();
        context_switch(&self->waiting, kernel);
        give_turn();
    }
}

void carriers_start(void)
{
    static PERSISTENT uintptr_t *stack, *own_stack;
    if (stack == NULL) {
        own_stack = host_allocate(KERNEL_STACK_BYTES, MAP_PRIVATE);
        stack = host_allocate(KERNEL_STACK_BYTES, MAP_SHARED);
    }
    /* At a function's entry, the stack is aligned but for the return address. */
    stack[KERNEL_STACK_WORDS - 2] = (uintptr_t)kernel_main;
    kernel = &stack[KERNEL_STACK_WORDS - 2 - CONTEXT_REGISTERS];

    const long parent = HOST(getpid, 0);
    for (struct carrier *carrier = carriers; carrier < carriers + CARRIERS; carrier++) {
        const long process = host_require(HOST(clone, CLONE_FILES | SIGCHLD), "start", "a carrier");
        if (process == 0) {
            context_call(carrier, parent, carry, own_stack + KERNEL_STACK_WORDS);
        }
        carrier->process = process;
    }
    give_turn();
}

int carriers_end(void)
{
    int status = 0;
    const long ended = HOST(wait4, -1, &status);
    for (struct carrier *carrier = carriers; carrier < carriers + CARRIERS; carrier++) {
        if (carrier->process != ended) {
            HOST(kill, carrier->process, SIGKILL);
            HOST(wait4, carrier->process);
        }
    }
    return status;
}

/* Its own, or else the one that was used longest ago. */
static struct carrier *choose(uint64_t space)
{
    struct carrier *oldest = carriers;
    for (struct carrier *carrier = carriers; carrier < carriers + CARRIERS; carrier++) {
        if (carrier->space == space) {
            return carrier;
        }
        oldest = carrier->used < oldest->used ? carrier : oldest;
    }
    return oldest;
}

void carriers_switch(uint64_t space)
{
    static uint64_t switches;
    struct carrier *last = current;
    if (space == last->space) {
        return;
    }
    current = choose(space);
    current->space = space;
    current->used = ++switches;
    if (current != last) {
        context_switch(&kernel, last->waiting);
    }
}
