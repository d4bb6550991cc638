/* Processor exceptions as signals: number, si_code, si_addr and where the program stands.
 *
 * Each case runs in a child. Where QEMU's emulation and real processors differ, a case accepts
 * what either gives, and says so. */
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <ucontext.h>
#include <unistd.h>

#define NOT_CANONICAL 0x8000000000001000u
#define MXCSR_DEFAULT 0x1f80u
#define MXCSR_DIVIDED_BY_ZERO 4u /* its mask stands seven bits higher */
#define TRAP_FLAG 0x100

/* Runs `instruction`, whose address the handler finds in `start`. */
#define AT(instruction) \
    __asm__ volatile("lea 1f(%%rip), %%rcx; mov %%rcx, %0; 1: " instruction : "=m"(start)::"rcx")

static volatile uintptr_t start;

static void handle(int number, void (*handler)(int, siginfo_t *, void *))
{
    sigaction(number, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO}, NULL);
}

/* --- What a handler is told --- */

static void describe(int number, siginfo_t *info, void *context)
{
    const greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    uintptr_t rip = (uintptr_t)registers[REG_RIP], address = (uintptr_t)info->si_addr;
    const char *where = address == 0 ? "0" : "elsewhere";
    printf("SIG%s, code %d, trap %lld, rip +%ld, address %s: ", sigabbrev_np(number), info->si_code,
           registers[REG_TRAPNO], (long)(rip - start), address == rip ? "rip" : where);
    _exit(0);
}

static void int3(void)
{
    AT("int3");
}

static void int_3(void)
{
    AT(".byte 0xcd, 3");
}

static void int1(void)
{
    AT(".byte 0xf1");
}

static void int_4(void)
{
    AT("int $4");
}

static void int_1(void)
{
    AT("int $1");
}

static void int_14(void)
{
    AT("int $14");
}

static void int_254(void)
{
    AT("int $254");
}

static void halt(void)
{
    AT("hlt");
}

static void undefined(void)
{
    AT("ud2");
}

static void divide(void)
{
    AT("xor %%ecx, %%ecx; div %%ecx");
}

/* The exception is pending while the program makes a system call. */
static void x87_exception(void)
{
    static const uint16_t control = 0x37f & ~4;
    __asm__ volatile("fldcw %0; fld1; fldz; fdivrp" : : "m"(control));
    (void)sched_yield();
    AT("fwait");
}

/* --- How a process ends, or goes on --- */

static void count_trap(int number, siginfo_t *info, void *context)
{
    (void)number, (void)info;
    ((ucontext_t *)context)->uc_mcontext.gregs[REG_RAX]++;
}

/* None is lost, though the writes between them fill many epochs of a node. */
static void many_breakpoints(void)
{
    enum { PAGES = 4096, PAGE = 4096 };
    volatile char *pages =
        mmap(NULL, (size_t)PAGES * PAGE, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    long count = 0;
    handle(SIGTRAP, count_trap);
    for (size_t page = 0; page < PAGES; page++) {
        pages[page * PAGE] = 1;
        __asm__ volatile("int3" : "+a"(count));
    }
    printf("%ld traps: ", count);
}

static void single_step(void)
{
    __asm__ volatile("pushf; orl %0, (%%rsp); popf; nop; nop" : : "i"(TRAP_FLAG));
}

static void jump_nowhere(void)
{
    __asm__ volatile("jmp *%0" : : "r"(NOT_CANONICAL));
}

static void mislead(int number, siginfo_t *info, void *context)
{
    (void)info;
    ucontext_t *back = context;
    if (number == SIGUSR1)
        back->uc_mcontext.gregs[REG_RIP] = (greg_t)NOT_CANONICAL;
    else
        back->uc_mcontext.fpregs->mxcsr = UINT32_MAX;
}

static void return_nowhere(void)
{
    handle(SIGUSR1, mislead);
    (void)raise(SIGUSR1);
}

static void return_bad_mxcsr(void)
{
    handle(SIGUSR2, mislead);
    (void)raise(SIGUSR2);
}

static void handler_nowhere(void)
{
    handle(SIGUSR1, (void (*)(int, siginfo_t *, void *))NOT_CANONICAL);
    (void)raise(SIGUSR1);
}

static void base_nowhere(void)
{
    _exit(syscall(SYS_arch_prctl, 0x1001 /* ARCH_SET_GS */, NOT_CANONICAL) == -1);
}

/* With a base of 0 this reads address 0, not the thread-local data of whatever runs the program. */
static void base_zero(void)
{
    (void)syscall(SYS_arch_prctl, 0x1002 /* ARCH_SET_FS */, 0ul);
    __asm__ volatile("mov %%fs:0, %%rax" : : : "rax");
}

static void return_within(void)
{
    __asm__ volatile("mov %%rsp, %%rdx; sub $256, %%rsp; mov %%ss, %%eax; push %%rax; push %%rdx;"
                     "pushf; mov %%cs, %%eax; push %%rax; lea 1f(%%rip), %%rax; push %%rax;"
                     "iretq; 1:"
                     :
                     :
                     : "rax", "rdx");
}

static void counter(void)
{
    __asm__ volatile("rdtscp" : : : "rax", "rcx", "rdx");
}

/* Nodes have neither extension. What CPUID announces must work. */
static void avx(void)
{
    if (__builtin_cpu_supports("avx"))
        __asm__ volatile("vpaddd %ymm0, %ymm1, %ymm2");
}

static void bmi2(void)
{
    if (__builtin_cpu_supports("bmi2"))
        __asm__ volatile("shlx %%rax, %%rax, %%rax" : : : "rax");
}

/* A real processor raises a stack fault, which is SIGBUS; QEMU raises a general protection fault. */
static void stack_nowhere(void)
{
    int status;
    if (fork() == 0)
        __asm__ volatile("mov %0, %%rsp; push %0" : : "r"(NOT_CANONICAL));
    wait(&status);
    _exit(!WIFSIGNALED(status) || (WTERMSIG(status) != SIGBUS && WTERMSIG(status) != SIGSEGV));
}

static void expect_refusal(int number, siginfo_t *info, void *context)
{
    greg_t trap = ((ucontext_t *)context)->uc_mcontext.gregs[REG_TRAPNO];
    _exit(number == SIGILL ? info->si_code != ILL_ILLOPN : trap != 4);
}

/* A real processor has no `into` in 64-bit mode; QEMU 10 executes it, and traps on overflow. */
static void into(void)
{
    handle(SIGILL, expect_refusal);
    handle(SIGSEGV, expect_refusal);
    __asm__ volatile("mov $127, %%al; inc %%al; .byte 0xce" : : : "rax", "cc");
    _exit(1);
}

static void expect_division(int number, siginfo_t *info, void *context)
{
    (void)number, (void)context;
    _exit(info->si_code != FPE_FLTDIV);
}

/* A real processor raises the exception; QEMU only sets its flag. */
static void sse_exception(void)
{
    static volatile double zero, one = 1;
    handle(SIGFPE, expect_division);
    __builtin_ia32_ldmxcsr(MXCSR_DEFAULT & ~(MXCSR_DIVIDED_BY_ZERO << 7));
    one = one / zero;
    _exit((__builtin_ia32_stmxcsr() & MXCSR_DIVIDED_BY_ZERO) == 0);
}

static void run(const char *name, void (*work)(void), bool described)
{
    static const int signals[] = {SIGTRAP, SIGSEGV, SIGBUS, SIGILL, SIGFPE};
    int status;
    printf("%s: ", name);
    if (fork() == 0) {
        for (size_t i = 0; described && i < sizeof signals / sizeof signals[0]; i++)
            handle(signals[i], describe);
        work();
        _exit(0);
    }
    wait(&status);
    if (WIFSIGNALED(status))
        printf("SIG%s\n", sigabbrev_np(WTERMSIG(status)));
    else
        printf("exit %d\n", WEXITSTATUS(status));
}

#define DESCRIBED(work) run(#work, work, true)
#define ENDED(work) run(#work, work, false)

int main(void)
{
    (void)setvbuf(stdout, NULL, _IONBF, 0);
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    DESCRIBED(int3);
    DESCRIBED(int_3);
    DESCRIBED(int1);
    DESCRIBED(int_4);
    DESCRIBED(int_1);
    DESCRIBED(int_14);
    DESCRIBED(int_254);
    DESCRIBED(halt);
    DESCRIBED(undefined);
    DESCRIBED(divide);
    DESCRIBED(x87_exception);
    ENDED(int3);
    ENDED(many_breakpoints);
    ENDED(single_step);
    ENDED(jump_nowhere);
    ENDED(return_nowhere);
    ENDED(return_bad_mxcsr);
    ENDED(handler_nowhere);
    ENDED(base_nowhere);
    ENDED(base_zero);
    ENDED(return_within);
    ENDED(counter);
    ENDED(avx);
    ENDED(bmi2);
    ENDED(stack_nowhere);
    ENDED(into);
    ENDED(sse_exception);
    return 0;
}
