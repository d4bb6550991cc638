/* Usage: hold_registers FILE
 *
 * Keeps values in an SSE register, an x87 register, MXCSR and the GS base until FILE exists, for a
 * failover to happen meanwhile. Prints a line when it begins. Exit status 1: a value changed. */
#include <stdint.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    ARCH_SET_GS = 0x1001,
    MXCSR_CONTROL = 0xffc0,
    MXCSR_UNUSUAL = 0xdfc0, /* flush to zero, round up, denormals are zero */
    SPINS = 1000000,
};

int main(int count, char **words)
{
    static const uint64_t word = 0x0123456789abcdef;
    unsigned long rounds = 0, wrong = 0;
    if (count != 2 || syscall(SYS_arch_prctl, ARCH_SET_GS, &word) != 0) {
        return 2;
    }
    __builtin_ia32_ldmxcsr(MXCSR_UNUSUAL);
    printf("holding\n");
    (void)fflush(stdout);
    do {
        uint64_t value = word * ++rounds, sse, x87, by_gs, spins = SPINS;
        __asm__ volatile("movq %4, %%xmm9; fildq %4; 1: dec %3; jnz 1b;"
                         "movq %%xmm9, %0; fistpq %1; mov %%gs:0, %2"
                         : "=&r"(sse), "=m"(x87), "=&r"(by_gs), "+r"(spins)
                         : "m"(value)
                         : "xmm9", "st", "cc");
        wrong += sse != value || x87 != value || by_gs != word ||
                 (__builtin_ia32_stmxcsr() & MXCSR_CONTROL) != MXCSR_UNUSUAL;
    } while (access(words[1], F_OK) != 0);
    printf("%lu rounds: %lu wrong\n", rounds, wrong);
    return wrong != 0;
}
