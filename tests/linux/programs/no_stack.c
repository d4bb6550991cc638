/* Preemption and page faults neither need a thread's stack nor write to it. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

enum { PAGE = 4096, PREEMPTIONS = 3 };

static atomic_long turns;

static void *count_turns(void *unused)
{
    while (turns++ >= 0)
        sched_yield();
    return unused;
}

/* Touches a new page, then spins until the other thread has run. */
static void spin_with(unsigned long rsp)
{
    void *page = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    __asm__ volatile("xchg %0, %%rsp; movb $1, (%1); 1: cmp %3, (%2); jl 1b; xchg %0, %%rsp"
                     : "+&r"(rsp)
                     : "r"(page), "r"(&turns), "r"(turns + PREEMPTIONS)
                     : "memory", "cc");
}

int main(void)
{
    static char data[PAGE], zeros[PAGE];
    pthread_t thread;
    if (pthread_create(&thread, NULL, count_turns, NULL) != 0)
        return 1;
    spin_with(0);
    spin_with(0x10400000); /* a world's own variables */
    spin_with(0x8000000000000000);
    spin_with((unsigned long)data + PAGE);
    puts(memcmp(data, zeros, PAGE) == 0 ? "untouched" : "overwritten");
    return 0;
}
