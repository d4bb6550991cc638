/* A new program finds nothing in its registers of the program before it. */
#include <asm/prctl.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "said.h"

#define SECRET 0x5ec2e7ul

int main(int count, char **words)
{
    uint64_t base = 1, vector;
    uint32_t mxcsr = 0x7f80; /* rounds toward zero */
    uint16_t control = 0xf7f;
    if (count == 1) {
        SAY(syscall(SYS_arch_prctl, ARCH_SET_GS, SECRET << 12));
        (void)fflush(stdout);
        __asm__ volatile("ldmxcsr %0; fldcw %1" : : "m"(mxcsr), "m"(control));
        if (fork() > 0) /* a child inherits them */
            return wait(NULL) < 0;
        __asm__ volatile("stmxcsr %0; fnstcw %1" : "=m"(mxcsr), "=m"(control));
        printf("child: mxcsr %#x, x87 %#x\n", mxcsr, control);
        (void)fflush(stdout);
        __asm__ volatile("movq %0, %%xmm15" : : "r"(SECRET) : "xmm15");
        return execl("/proc/self/exe", words[0], "again", NULL);
    }
    __asm__ volatile("movq %%xmm15, %0; stmxcsr %1; fnstcw %2"
                     : "=r"(vector), "=m"(mxcsr), "=m"(control));
    SAY(syscall(SYS_arch_prctl, ARCH_GET_GS, &base));
    printf("gs %#lx, xmm15 %#lx, mxcsr %#x, x87 %#x\n", base, vector, mxcsr, control);
    return 0;
}
