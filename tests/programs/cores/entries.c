/* Unusual ways into the kernel. Prints what each one leads to, which must not depend on the core.
 * With an argument, each waits until CPUID says that it is not on core 0. */
#include <cpuid.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#define SET_FLAGS(bits) "pushf; orl $" #bits ", (%%rsp); popf;"
#define STEP SET_FLAGS(0x100)
#define GETUID "mov $102, %%eax;"
#define LOAD_SS "mov %%ss, %%ecx;" STEP "mov %%ecx, %%ss;"
#define NOT_CANONICAL "movabs $0x800000000000, %%rdx;"

/* Each ends with a signal, and reports rdx. */
#define TRY(name, code)                                                  \
    if (sigsetjmp(next, 1) == 0) {                                       \
        begin(name, count > 1);                                          \
        __asm__ volatile("xor %%edx, %%edx;" code "; ud2"                \
                         :                                               \
                         :                                               \
                         : "rax", "rcx", "rdx", "rdi", "r11", "memory"); \
    }

static sigjmp_buf next;

static void report(int number, siginfo_t *info, void *context)
{
    const greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    printf("signal %d code %d rip %llx rdx %llx\n", number, info->si_code, registers[REG_RIP],
           registers[REG_RDX]);
    siglongjmp(next, 1);
}

static void begin(const char *name, int leaves_core_0)
{
    printf("%s: ", name);
    for (unsigned a, b = 0, c, d; leaves_core_0 && b >> 24 == 0;) {
        getppid();
        __get_cpuid(1, &a, &b, &c, &d);
    }
}

int main(int count, char **arguments)
{
    (void)arguments;
    setbuf(stdout, NULL);
    static char stack[65536];
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    for (int number = SIGILL; number <= SIGSEGV; number++) {
        sigaction(number,
                  &(struct sigaction){.sa_sigaction = report, .sa_flags = SA_SIGINFO | SA_ONSTACK},
                  NULL);
    }
    TRY("step", STEP "inc %%edx; inc %%edx")
    TRY("step over syscall", GETUID STEP "syscall; inc %%edx; inc %%edx")
    TRY("mov ss, syscall", GETUID LOAD_SS "syscall; inc %%edx; inc %%edx")
    TRY("mov ss, int3", LOAD_SS "int3")
    TRY("int1", ".byte 0xf1")
    TRY("int 3", ".byte 0xcd, 3")
    TRY("int 4", "int $4")
    TRY("int 2", "int $2")
    TRY("bad rip", NOT_CANONICAL "jmp *%%rdx")
    TRY("jump to the kernel", "mov $-4096, %%rdx; jmp *%%rdx")
    TRY("vsyscall", "xor %%edi, %%edi; mov $0xffffffffff600400, %%rax; call *%%rax")
    TRY("bad rsp", NOT_CANONICAL "mov %%rdx, %%rsp; rdtsc; mov %%rsp, %%rdx")
    TRY("flags", SET_FLAGS(0x4400) "rdtsc; pushf; pop %%rdx; and $0x400, %%edx")
    TRY("gs", "mov $42, %%eax; wrgsbase %%rax; rdtsc;" GETUID "syscall; rdgsbase %%rdx")
    TRY("x87", "fldpi; rdtsc; push %%rax; fstpl (%%rsp); pop %%rdx")
    TRY("ymm",
        "vpcmpeqd %%ymm15, %%ymm15, %%ymm15; rdtsc;" GETUID "syscall; vpmovmskb %%ymm15, %%edx")
    TRY("port", "in $0x70, %%al")
    TRY("kernel", "mov 0xffffffffc0020000, %%rdx")
    return 0;
}
