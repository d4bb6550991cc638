/* Signals: handlers and what they find, calls that go on or not, stacks of their own, queues. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

static volatile sig_atomic_t came, depth, deepest;
static char other_stack[65536];

static void note(int number)
{
    (void)number;
    came++;
}

static void handle(int number, void (*handler)(int), int flags)
{
    struct sigaction action = {.sa_handler = handler, .sa_flags = flags};
    sigaction(number, &action, NULL);
}

/* Makes `number` come while the caller waits in a call. */
static pid_t signal_soon(int number)
{
    pid_t self = getpid(), child = fork();
    if (child == 0) {
        usleep(50000);
        kill(self, number);
        usleep(50000);
        _exit(0);
    }
    return child;
}

static void interrupted_calls(void)
{
    int ends[2], status;
    char byte;
    printf("pipe %d\n", pipe(ends));
    handle(SIGUSR1, note, 0);
    pid_t child = signal_soon(SIGUSR1);
    ssize_t bytes = read(ends[0], &byte, 1);
    printf("read: %zd %s\n", bytes, strerror(errno));
    waitpid(child, NULL, 0);
    handle(SIGUSR1, note, SA_RESTART);
    child = signal_soon(SIGUSR1);
    pid_t ended = waitpid(child, &status, 0);
    printf("wait goes on: %d, came %d\n", ended == child, came);
    child = signal_soon(SIGUSR1);
    const struct timespec second = {.tv_sec = 30};
    struct timespec left = {0};
    int slept = nanosleep(&second, &left);
    printf("sleep does not: %d %s, left %d\n", slept, strerror(errno), left.tv_sec >= 28);
    waitpid(child, NULL, 0);
    handle(SIGUSR1, SIG_IGN, 0);
    child = signal_soon(SIGUSR1);
    ended = waitpid(child, &status, 0);
    printf("nothing happens: %d, came %d\n", ended == child, came);
    close(ends[0]);
    close(ends[1]);
}

static void nest(int number)
{
    depth++;
    deepest = depth > deepest ? depth : deepest;
    if (came++ < 3)
        raise(number);
    depth--;
}

static void nesting(void)
{
    came = 0;
    handle(SIGUSR1, nest, 0);
    raise(SIGUSR1);
    printf("one by one: %d, %d deep; ", came, deepest);
    came = deepest = 0;
    handle(SIGUSR1, nest, SA_NODEFER);
    raise(SIGUSR1);
    printf("each within the other: %d, %d deep; ", came, deepest);
    handle(SIGUSR1, note, (int)SA_RESETHAND);
    raise(SIGUSR1);
    struct sigaction action;
    sigaction(SIGUSR1, NULL, &action);
    printf("once: %d\n", action.sa_handler == SIG_DFL);
}

static sigjmp_buf back;
static volatile uintptr_t fault_at, handler_at;

static void on_fault(int number, siginfo_t *info, void *context)
{
    const ucontext_t *at = context;
    int here;
    fault_at = (uintptr_t)info->si_addr;
    handler_at = (uintptr_t)&here;
    siglongjmp(back,
               number * 100 + info->si_code + (at->uc_mcontext.gregs[REG_TRAPNO] == 14) * 10000);
}

static void faults(void)
{
    const stack_t stack = {.ss_sp = other_stack, .ss_size = sizeof other_stack};
    stack_t now;
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigaltstack(&stack, NULL);
    sigaction(SIGSEGV, &action, NULL);
    sigaction(SIGFPE, &action, NULL);
    sigaction(SIGILL, &action, NULL);
    volatile int *volatile nowhere = (volatile int *)0x123450;
    int what = sigsetjmp(back, 1);
    if (what == 0)
        *nowhere = 1;
    printf("no memory: %d at %lx", what, fault_at);
    uintptr_t base = (uintptr_t)other_stack;
    printf(", on its stack %d\n", handler_at >= base && handler_at < base + sizeof other_stack);
    char *page = mmap(NULL, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    what = sigsetjmp(back, 1);
    if (what == 0)
        *(volatile char *)page = 1;
    printf("read only: %d %d\n", what, fault_at == (uintptr_t)page);
    what = sigsetjmp(back, 1);
    if (what == 0)
        __asm__ volatile("xorl %%edx, %%edx\n\txorl %%eax, %%eax\n\tidivl %%edx" ::: "eax", "edx");
    printf("by zero: %d\n", what);
    what = sigsetjmp(back, 1);
    if (what == 0)
        __asm__ volatile("ud2");
    printf("no instruction: %d\n", what);
    sigaltstack(NULL, &now);
    printf("stack %d %zu\n", now.ss_flags, now.ss_size);
    stack_t small = {.ss_sp = other_stack, .ss_size = 100};
    printf("too small: %d", sigaltstack(&small, NULL));
    printf(" %s\n", strerror(errno));
}

static void on_float(int number)
{
    volatile double value = number;
    for (int i = 0; i < 100; i++)
        value = value * 1.5 + 2;
    came = value > 0;
}

static void registers(void)
{
    handle(SIGUSR1, on_float, 0);
    double before = 1.25, after;
    uint64_t kept = 0x1234567890abcdef, found;
    __asm__ volatile("movsd %2, %%xmm7\n\tmovq %3, %%r12\n\t"
                     "movl %4, %%eax\n\tsyscall\n\t"
                     "movsd %%xmm7, %0\n\tmovq %%r12, %1"
                     : "=m"(after), "=m"(found)
                     : "m"(before), "m"(kept), "i"(SYS_tkill), "D"((long)gettid()),
                       "S"((long)SIGUSR1)
                     : "rax", "rcx", "r11", "r12", "xmm7", "memory");
    printf("registers: %d %d\n", after == before, found == kept);
}

static void queues(void)
{
    sigset_t set, pending;
    siginfo_t info;
    const struct timespec moment = {.tv_nsec = 1000000}, bad = {.tv_nsec = -1};
    sigemptyset(&set);
    sigaddset(&set, SIGUSR2);
    sigaddset(&set, SIGRTMIN + 1);
    sigaddset(&set, SIGRTMIN);
    sigprocmask(SIG_BLOCK, &set, NULL);
    for (int i = 0; i < 3; i++) {
        sigqueue(getpid(), SIGRTMIN + 1, (union sigval){.sival_int = i});
        sigqueue(getpid(), SIGUSR2, (union sigval){.sival_int = i});
    }
    sigqueue(getpid(), SIGRTMIN, (union sigval){.sival_int = 9});
    sigpending(&pending);
    printf("wait: %d %d\n", sigismember(&pending, SIGUSR2), sigismember(&pending, SIGUSR1));
    int number;
    while ((number = sigtimedwait(&set, &info, &moment)) > 0)
        printf("%d: %d of %d; ", number - SIGRTMIN, info.si_value.sival_int, info.si_code);
    printf("%s", strerror(errno));
    printf(", %d", sigtimedwait(&set, &info, &bad));
    printf(" %s\n", strerror(errno));
    int file = signalfd(-1, &set, SFD_NONBLOCK);
    struct signalfd_siginfo told[3];
    sigqueue(getpid(), SIGRTMIN, (union sigval){.sival_int = 7});
    raise(SIGUSR2);
    ssize_t bytes = read(file, told, sizeof told);
    printf("file: %zd, %u, %u %d\n", bytes, told[0].ssi_signo, told[1].ssi_signo, told[1].ssi_int);
    bytes = read(file, told, sizeof told);
    printf("%zd %s\n", bytes, strerror(errno));
    close(file);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
}

static void suspended(void)
{
    sigset_t all, none, now;
    sigfillset(&all);
    sigemptyset(&none);
    handle(SIGALRM, note, 0);
    sigprocmask(SIG_BLOCK, &all, NULL);
    came = 0;
    const struct itimerval soon = {.it_value.tv_usec = 20000};
    setitimer(ITIMER_REAL, &soon, NULL);
    printf("suspend %d", sigsuspend(&none));
    sigprocmask(SIG_UNBLOCK, &none, &now);
    printf(" %s, came %d, still blocked %d\n", strerror(errno), came, sigismember(&now, SIGALRM));
    sigprocmask(SIG_UNBLOCK, &all, NULL);
}

static void *take_signal(void *argument)
{
    sigset_t *set = argument;
    int number = 0;
    sigwait(set, &number);
    return (void *)(long)number;
}

/* A signal for the process goes to a thread that does not block it. */
static void to_threads(void)
{
    sigset_t set;
    pthread_t thread;
    void *number;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR2);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    pthread_create(&thread, NULL, take_signal, &set);
    kill(getpid(), SIGUSR2);
    pthread_join(thread, &number);
    printf("a thread took %ld\n", (long)number);
    pid_t child = fork();
    if (child == 0) {
        pthread_create(&thread, NULL, take_signal, &set);
        handle(SIGUSR2, SIG_DFL, 0);
        kill(getpid(), SIGTERM);
        for (;;)
            pause();
    }
    int status;
    waitpid(child, &status, 0);
    printf("all end by %d\n", WTERMSIG(status));
}

static void errors(void)
{
    void *volatile nowhere = (void *)0x10;
    printf("%d", kill(getpid(), 65));
    printf(" %s", strerror(errno));
    printf(", %d", kill(0x3ffffff, 0));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_rt_sigaction, SIGKILL, nowhere, NULL, 8));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_rt_sigprocmask, SIG_BLOCK, nowhere, NULL, 8));
    printf(" %s", strerror(errno));
    printf(", %ld", syscall(SYS_tgkill, getpid(), 0, 0));
    printf(" %s\n", strerror(errno));
    pid_t child = fork();
    if (child == 0) { /* no room for the frame */
        handle(SIGSEGV, SIG_DFL, 0);
        handle(SIGILL, SIG_DFL, 0);
        handle(SIGUSR1, note, 0);
        __asm__ volatile("movq $0x1000, %%rsp\n\tsyscall\n\tud2"
                         :
                         : "a"(SYS_tkill), "D"((long)gettid()), "S"((long)SIGUSR1));
    }
    int status;
    waitpid(child, &status, 0);
    printf("without a stack: %d\n", WTERMSIG(status));
}

/* The result of the interrupted call is what stood there, whatever it says. */
static void behind_an_error(void)
{
    void *volatile nowhere = (void *)0x10;
    const uint64_t set = 1ull << (SIGUSR1 - 1);
    handle(SIGUSR1, note, 0);
    came = 0;
    syscall(SYS_rt_sigprocmask, SIG_BLOCK, &set, NULL, sizeof set);
    raise(SIGUSR1);
    printf("%ld", syscall(SYS_rt_sigprocmask, SIG_UNBLOCK, &set, nowhere, sizeof set));
    printf(" %s, came %d\n", strerror(errno), came);
}

/* A process's folder in /proc stands for it, and no other folder does. */
static void by_directory(void)
{
    int own = open("/proc/self", O_DIRECTORY), other = open("/proc", O_DIRECTORY);
    handle(SIGUSR1, note, 0);
    came = 0;
    printf("%ld", syscall(SYS_pidfd_send_signal, own, SIGUSR1, NULL, 0));
    printf(" %ld", syscall(SYS_pidfd_send_signal, other, SIGUSR1, NULL, 0));
    printf(" %s, came %d\n", strerror(errno), came);
}

int main(void)
{
    setvbuf(stdout, NULL, _IONBF, 0);
    interrupted_calls();
    nesting();
    faults();
    registers();
    queues();
    suspended();
    to_threads();
    behind_an_error();
    by_directory();
    errors();
    return 0;
}
