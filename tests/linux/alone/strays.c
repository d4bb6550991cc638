/* Tries to reach the Linux layer's memory in many ways, each in a child. Prints a line for each way
 * that did not end with SIGSEGV, then "done". For worlds on nodes: world_run does not isolate. */
#include <setjmp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#define WORLD 0x10000000ull /* include/abi/abi.h, and objects/world/world.ld */
#define CODE 0x10300000ull
#define STATE 0x10400000ull
#define FLUSH_PAGE 0xfffe00000ull
#define KERNEL_IMAGE 0xffffffff82010000ull /* within it: kernel/layout.h */

static sigjmp_buf again;

static void load(uint64_t address)
{
    __asm__ volatile("movb (%0), %%al" : : "r"(address) : "rax", "memory");
}

static void skip(int number)
{
    (void)number;
    siglongjmp(again, 1);
}

static int can_load_after_call(uint64_t address)
{
    struct timespec now;
    if (sigsetjmp(again, 0) != 0)
        return 0;
    (void)(address / 4096 % 2 == 0 ? getppid() : clock_gettime(CLOCK_MONOTONIC, &now));
    load(address);
    return 1;
}

/* Directly after a call, the TLB could still hold the pages that the call has used. */
static void loads_after_calls(void)
{
    sigaction(SIGSEGV, &(struct sigaction){.sa_handler = skip, .sa_flags = SA_NODEFER}, NULL);
    for (uint64_t address = WORLD; address < WORLD + (8 << 20); address += 4096) {
        if (can_load_after_call(address))
            return;
    }
    (void)signal(SIGSEGV, SIG_DFL);
    load(FLUSH_PAGE);
}

static void store(void)
{
    __asm__ volatile("movb $255, (%0)" : : "r"(STATE) : "memory");
}

static void jump_on_own_stack(void)
{
    __asm__ volatile("movq %0, %%rsp; jmp *%1" : : "r"(STATE + 4096), "r"(CODE));
}

static void redirect(int number, siginfo_t *info, void *context)
{
    (void)number, (void)info;
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    registers[REG_RIP] = CODE; /* a `syscall` instruction */
    registers[REG_RSP] = STATE + 4096;
    registers[REG_RAX] = 8; /* ABI_CALL_EXIT */
}

static void sigreturn_into_own_code(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = redirect, .sa_flags = SA_SIGINFO}, NULL);
    (void)raise(SIGUSR1);
}

static void iretq_from_own_memory(void)
{
    __asm__ volatile("movq %0, %%rsp; iretq" : : "r"(WORLD));
}

static void expect_page_fault(int number, siginfo_t *info, void *context)
{
    (void)context;
    if (((uint64_t)info->si_addr ^ KERNEL_IMAGE) >= 4096)
        _exit(1);
    (void)signal(number, SIG_DFL);
}

/* An emulator that reads the stack all the same finds no selector there, which is another fault. */
static void far_return_from_kernel_memory(void)
{
    static char stack[65536];
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    sigaction(
        SIGSEGV,
        &(struct sigaction){.sa_sigaction = expect_page_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK},
        NULL);
    __asm__ volatile("movq %0, %%rsp; lretq" : : "r"(KERNEL_IMAGE));
}

int main(void)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } ways[] = {{"loads_after_calls", loads_after_calls},
                {"store", store},
                {"jump_on_own_stack", jump_on_own_stack},
                {"sigreturn_into_own_code", sigreturn_into_own_code},
                {"iretq_from_own_memory", iretq_from_own_memory},
                {"far_return_from_kernel_memory", far_return_from_kernel_memory}};
    struct utsname system;
    if (uname(&system) != 0 || strstr(system.version, "Eidolon") == NULL)
        return 2;
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        int status = 0;
        pid_t child = fork();
        if (child == 0) {
            if (setuid(65534) == 0)
                ways[i].run();
            _exit(0);
        }
        if (waitpid(child, &status, 0) != child || !WIFSIGNALED(status) ||
            WTERMSIG(status) != SIGSEGV)
            printf("%s: status %#x\n", ways[i].name, (unsigned)status);
    }
    puts("done");
    return 0;
}
