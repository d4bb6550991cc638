/* Usage: hold_ymm FILE
 *
 * Two processes keep different values in all AVX registers until FILE exists, through system calls
 * and a signal handler that clears them. Prints a line when it begins. Exit status 1: one changed. */
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define EACH(instruction) ".irp n,0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n" instruction "\n.endr\n"
#define LOAD EACH("vmovdqu 32*\\n(%[put]), %%ymm\\n")
#define STORE EACH("vmovdqu %%ymm\\n, 32*\\n(%[got])")

enum { WORDS = 16 * 4, SPINS = 1000000 };

static void clear(int number)
{
    (void)number;
    __asm__ volatile("vzeroall");
}

static bool holds(uint64_t round)
{
    uint64_t put[WORDS], got[WORDS], spins = SPINS, call = SYS_kill, self = (uint64_t)getpid();
    for (uint64_t i = 0; i < WORDS; i++) {
        put[i] = self << 48 | round << 8 | i;
    }
    __asm__ volatile(LOAD "syscall; 1: dec %[spins]; jnz 1b\n" STORE
                     : [spins] "+&r"(spins), "+&a"(call)
                     : [put] "r"(put), [got] "r"(got), "D"(self), "S"(SIGUSR1)
                     : "rcx", "r11", "memory", "cc", "xmm0", "xmm1", "xmm2", "xmm3", "xmm4", "xmm5",
                       "xmm6", "xmm7", "xmm8", "xmm9", "xmm10", "xmm11", "xmm12", "xmm13", "xmm14",
                       "xmm15");
    return memcmp(put, got, sizeof put) == 0;
}

int main(int count, char **words)
{
    if (count != 2 || signal(SIGUSR1, clear) == SIG_ERR || !holds(0)) {
        return 2;
    }
    const pid_t child = fork();
    if (child == 0) {
        printf("holding\n");
        (void)fflush(stdout);
    }
    int wrong = 0, status = 0;
    for (uint64_t round = 1; access(words[1], F_OK) != 0; round++) {
        wrong |= !holds(round);
    }
    return wrong || (child != 0 && (wait(&status) != child || status != 0));
}
