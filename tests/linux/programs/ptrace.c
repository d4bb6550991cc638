/* ptrace(2), as strace and gdb use it. At each stop it reads a byte of its input, if there is any, so
 * that test_tracing.py can update the world there. */
#include <elf.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>

#include "apart.h"

#define REGISTER(name) offsetof(struct user_regs_struct, name)

static pid_t child;

/* Returns its argument plus 3, with a system call on the way. */
long add_three(long number);
__asm__(".text; add_three: inc %rdi; inc %rdi; mov $39, %eax; syscall; lea 1(%rdi), %rax; ret");

static void await(pid_t id)
{
    int status = -1;
    char byte;
    waitpid(id, &status, __WALL);
    printf("status %x\n", status);
    if (read(0, &byte, 1) < 0)
        exit(1);
}

static void resume(enum __ptrace_request request, long signal)
{
    if (ptrace(request, child, 0, signal) != 0)
        err(1, "request %x", request);
    await(child);
}

static long peek(size_t offset)
{
    return ptrace(PTRACE_PEEKUSER, child, offset, 0);
}

static pid_t message(void)
{
    unsigned long value = 0;
    ptrace(PTRACE_GETEVENTMSG, child, 0, &value);
    return (pid_t)value;
}

static void start(int (*work)(void), long options)
{
    if ((child = fork()) == 0) {
        ptrace(PTRACE_TRACEME, 0, 0, 0);
        kill(getpid(), SIGSTOP);
        _exit(work());
    }
    await(child);
    SAY(ptrace(PTRACE_SETOPTIONS, child, 0, options));
}

static void say_call(void)
{
    struct __ptrace_syscall_info info = {0};
    long bytes = ptrace(PTRACE_GET_SYSCALL_INFO, child, sizeof info, &info);
    printf("%ld bytes, kind %d, %ld; orig_rax %ld, rax %ld\n", bytes, info.op, (long)info.entry.nr,
           peek(REGISTER(orig_rax)), peek(REGISTER(rax)));
}

static int close_twice(void)
{
    close(-1);
    return close(-1);
}

static void calls(void)
{
    start(close_twice, PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXIT);
    for (int i = 0; i < 3; i++) {
        resume(PTRACE_SYSCALL, 0);
        say_call();
    }
    ptrace(PTRACE_POKEUSER, child, REGISTER(orig_rax), SYS_sched_yield);
    resume(PTRACE_SYSCALL, 0);
    say_call();
    ptrace(PTRACE_POKEUSER, child, REGISTER(rax), 42);
    resume(PTRACE_CONT, 0);
    SAY(message());
    resume(PTRACE_CONT, 0);

    start(close_twice, 0);
    resume(PTRACE_SYSEMU, 0);
    resume(PTRACE_SYSEMU, 0);
    ptrace(PTRACE_POKEUSER, child, REGISTER(rax), 7);
    resume(PTRACE_CONT, 0);
}

static int close_filtered(void)
{
    struct sock_filter program[] = {BPF_STMT(BPF_LD | BPF_ABS, 0),
                                    BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_close, 0, 1),
                                    BPF_STMT(BPF_RET, SECCOMP_RET_TRACE | 5),
                                    BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_getpid, 0, 1),
                                    BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EDOM),
                                    BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){6, program});
    return close(-1) < 0 ? errno : 0;
}

static void filter_judges_the_changed_call(void)
{
    start(close_filtered, PTRACE_O_TRACESECCOMP);
    resume(PTRACE_CONT, 0);
    say_call();
    SAY(message());
    ptrace(PTRACE_POKEUSER, child, REGISTER(orig_rax), SYS_getpid);
    resume(PTRACE_CONT, 0);
}

static int compute(void)
{
    return (int)add_three(1);
}

static void breakpoint_and_steps(void)
{
    struct user_regs_struct registers;
    siginfo_t info;
    start(compute, 0);
    long code = ptrace(PTRACE_PEEKTEXT, child, add_three, 0);
    SAY(ptrace(PTRACE_POKETEXT, child, add_three, (code & ~255) | 0xcc));
    SAY(compute());
    resume(PTRACE_CONT, 0);
    ptrace(PTRACE_POKETEXT, child, add_three, code);
    ptrace(PTRACE_GETREGS, child, 0, &registers);
    registers.rip--;
    registers.rdi = 20;
    ptrace(PTRACE_SETREGS, child, 0, &registers);
    for (int i = 0; i < 5; i++) {
        resume(PTRACE_SINGLESTEP, 0);
        ptrace(PTRACE_GETSIGINFO, child, 0, &info);
        printf("at +%ld, code %d, trap flag %ld\n", peek(REGISTER(rip)) - (long)add_three,
               info.si_code, peek(REGISTER(eflags)) & 0x100);
    }
    resume(PTRACE_DETACH, 0);
}

static int read_xmm15(void)
{
    int value;
    __asm__ volatile("movd %%xmm15, %0" : "=r"(value));
    return value;
}

static void registers_and_refusals(void)
{
    struct user_fpregs_struct fpu;
    struct iovec buffer = {&fpu, 4096};
    start(read_xmm15, 0);
    SAY(ptrace(PTRACE_GETREGSET, child, NT_PRFPREG, &buffer));
    SAY(buffer.iov_len);
    fpu.xmm_space[60] = 77;
    SAY(ptrace(PTRACE_SETFPREGS, child, 0, &fpu));
    fpu.mxcsr = ~0u;
    SAY(ptrace(PTRACE_SETFPREGS, child, 0, &fpu));
    SAY(ptrace(PTRACE_GETREGSET, child, 99, &buffer));
    SAY(ptrace(PTRACE_GETREGS, child, 0, nowhere));
    SAY(ptrace(PTRACE_POKEUSER, child, REGISTER(fs_base), -1l));
    SAY(ptrace(PTRACE_POKEUSER, child, REGISTER(cs), 8));
    SAY(ptrace(PTRACE_POKEDATA, child, nowhere, 0));
    SAY(peek(4096));
    SAY(ptrace(PTRACE_SETOPTIONS, child, 0, 1 << 12));
    SAY(ptrace(PTRACE_INTERRUPT, child, 0, 0));
    SAY(ptrace(PTRACE_CONT, child, 0, 65));
    resume(PTRACE_CONT, 0);
}

static int raise_signal(void)
{
    (void)signal(SIGUSR2, _exit);
    return raise(SIGUSR1);
}

static void signals(void)
{
    siginfo_t info;
    start(raise_signal, 0);
    resume(PTRACE_CONT, 0);
    resume(PTRACE_SINGLESTEP, SIGUSR2);
    SAY(peek(REGISTER(rip)) == (long)_exit);
    resume(PTRACE_CONT, 0);

    start(raise_signal, 0);
    resume(PTRACE_CONT, SIGSTOP);
    SAY(ptrace(PTRACE_GETSIGINFO, child, 0, &info));
    resume(PTRACE_KILL, 0);
}

static void *execute(void *unused)
{
    execl("/proc/self/exe", "ptrace", "again", NULL);
    return unused;
}

static int make_children(void)
{
    pthread_t thread;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    if (vfork() == 0) // NOLINT(clang-analyzer-security.insecureAPI.vfork): it is under test
        _exit(3);
    pthread_create(&thread, NULL, execute, NULL);
    return pause();
}

static void events(void)
{
    start(make_children,
          PTRACE_O_TRACEVFORK | PTRACE_O_TRACEVFORKDONE | PTRACE_O_TRACECLONE | PTRACE_O_TRACEEXEC);
    for (int i = 0; i < 2; i++) {
        resume(PTRACE_CONT, 0);
        pid_t made = message();
        ptrace(PTRACE_CONT, child, 0, 0);
        await(made);
        ptrace(PTRACE_CONT, made, 0, 0);
        if (i == 0)
            await(made);
        await(child);
        SAY(message() == made);
    }
    resume(PTRACE_CONT, 0);
}

static void seize_and_exit(void)
{
    SAY(ptrace(PTRACE_SEIZE, child, 0, PTRACE_O_EXITKILL));
}

static void job_control(void)
{
    if ((child = fork()) == 0)
        _exit(pause());
    SAY(ptrace(PTRACE_SEIZE, child, 0, 0));
    SAY(ptrace(PTRACE_CONT, child, 0, 0));
    resume(PTRACE_INTERRUPT, 0);
    kill(child, SIGSTOP);
    resume(PTRACE_CONT, 0);
    resume(PTRACE_CONT, SIGSTOP);
    SAY(ptrace(PTRACE_LISTEN, child, 0, 0));
    SAY(peek(0));
    kill(child, SIGCONT);
    await(child);
    resume(PTRACE_CONT, 0);
    SAY(ptrace(PTRACE_DETACH, child, 0, 0));
    in_child(seize_and_exit);
    await(child);
}

int main(int count, char **arguments)
{
    (void)arguments;
    if (count > 1)
        return 9;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    calls();
    filter_judges_the_changed_call();
    breakpoint_and_steps();
    registers_and_refusals();
    signals();
    events();
    job_control();
    SAY(wait(NULL));
    return 0;
}
