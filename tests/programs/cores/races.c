/* Races between a system call and a thread on another core. All of them pass on Linux.
 *
 *     races NAME SECONDS      prints the number of rounds, and of wrong results
 *
 * The main thread repeats NAME_round, while a second thread repeats NAME_rival. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <err.h>
#include <linux/futex.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, PAGE_WORDS = 512, AREA_PAGES = 64, AREA_BYTES = AREA_PAGES * PAGE_BYTES };
enum { READ_WRITE = PROT_READ | PROT_WRITE };

static atomic_bool is_over;
static _Atomic uint64_t wrong;
static _Atomic uint32_t futex_word;
static volatile uint64_t rounds, rival_rounds, sent, echoed, *area;
static volatile uint32_t *code;
static pthread_t rival;
static sigjmp_buf after_trap;

static uint64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)(now.tv_sec * 1000000000 + now.tv_nsec);
}

static void *map(size_t bytes, int rights, int flags)
{
    void *memory = mmap(NULL, bytes, rights, flags | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        err(1, "mmap");
    return memory;
}

static void spin(int count)
{
    for (volatile int i = 0; i < count; i++) {
    }
}

/* Until the rival is seen to run in parallel, or for a while. The calls keep us on core 0. */
static void await_rival(void)
{
    for (int tries = 0, seen = 0; tries < 5000 && seen < 3; tries++) {
        (void)getppid();
        const uint64_t before = rival_rounds;
        spin(500);
        seen = rival_rounds != before ? seen + 1 : 0;
    }
}

static void idle_rival(void)
{
}

/* FUTEX_WAKE_OP loses no increment. */
static void futex_rival(void)
{
    futex_word++;
}

static void futex_round(void)
{
    uint32_t unused = 0;
    syscall(SYS_futex, &unused, FUTEX_WAKE_OP_PRIVATE, 1, 1, &futex_word,
            FUTEX_OP(FUTEX_OP_ADD, 1, 0, 0));
}

/* Each page in turn gets the next number. */
static void writing_rival(void)
{
    area[rival_rounds % AREA_PAGES * PAGE_WORDS] = rival_rounds;
}

/* New memory is zeros, though the rival wrote to its frames until they were freed. */
static void unmap_round(void)
{
    await_rival();
    madvise((void *)area, AREA_BYTES, MADV_DONTNEED);
    uint64_t *fresh = map(AREA_BYTES, READ_WRITE, MAP_PRIVATE | MAP_POPULATE);
    for (size_t page = 0; page < AREA_PAGES; page++)
        wrong += fresh[page * PAGE_WORDS] != 0;
    munmap(fresh, AREA_BYTES);
}

static bool area_changes(void)
{
    const uint64_t before = *area;
    spin(20000);
    return *area != before;
}

/* No write passes after mprotect has returned. */
static void protect_round(void)
{
    await_rival();
    mprotect((void *)area, PAGE_BYTES, PROT_READ);
    wrong += area_changes();
    mprotect((void *)area, PAGE_BYTES, READ_WRITE);
}

/* A child sees all pages as of one instant, and no later write. */
static void fork_round(void)
{
    int status = 1;
    await_rival();
    if (fork() == 0) {
        for (size_t page = 0; page < AREA_PAGES; page++) {
            if (rival_rounds - area[page * PAGE_WORDS] > AREA_PAGES)
                _exit(1);
        }
        _exit(area_changes());
    }
    wait(&status);
    wrong += status != 0;
}

static void on_signal(int number)
{
    echoed += number == SIGUSR1;
}

/* A thread that makes no call still gets each signal, once. */
static void signal_round(void)
{
    await_rival();
    pthread_kill(rival, SIGUSR1);
    for (sent++; echoed < sent;)
        sched_yield();
    wrong += echoed != sent;
}

/* The clock is monotonic across cores. */
static void clock_rival(void)
{
    const uint64_t seen = sent;
    echoed = now_ns();
    wrong += echoed < seen;
}

static void clock_round(void)
{
    const uint64_t seen = echoed;
    sent = now_ns();
    wrong += sent < seen;
}

static void on_trap(int number)
{
    siglongjmp(after_trap, number);
}

/* Each exception gives its signal. The last is a read of the Linux layer's memory. */
static void trap_round(void)
{
    static const int expected[] = {SIGTRAP, SIGTRAP, SIGTRAP, SIGILL, SIGFPE, SIGSEGV};
    const unsigned kind = rounds % (sizeof expected / sizeof *expected);
    sigaction(expected[kind], &(struct sigaction){.sa_handler = on_trap}, NULL);
    if (sigsetjmp(after_trap, 1) == expected[kind])
        return;
    if (kind == 0)
        __asm__ volatile("int3");
    else if (kind == 1)
        __asm__ volatile("int1");
    else if (kind == 2)
        __asm__ volatile("pushf; orl $0x100, (%rsp); popf; nop");
    else if (kind == 3)
        __asm__ volatile("ud2");
    else if (kind == 4)
        __asm__ volatile("xor %%eax, %%eax; div %%eax" : : : "rax", "rdx");
    else
        __asm__ volatile("cmpb $0, 0x10000000");
    wrong++;
}

static void trace_rival(void)
{
    usleep(100000);
}

/* A stopped tracee's register agrees with its memory. */
static void trace_round(void)
{
    volatile uint64_t *shared = map(PAGE_BYTES, READ_WRITE, MAP_SHARED);
    struct user_regs_struct registers;
    const pid_t child = fork();
    if (child < 0)
        err(1, "fork");
    if (child == 0) {
        (void)getppid();
        __asm__ volatile("1: inc %%rax; mov %%rax, (%1); jmp 1b" : : "a"(0L), "r"(shared));
    }
    while (*shared < 100000)
        usleep(1000);
    if (ptrace(PTRACE_ATTACH, child, 0, 0) != 0 || waitpid(child, NULL, 0) != child)
        err(1, "ptrace");
    spin(20000);
    wrong += ptrace(PTRACE_GETREGS, child, 0, &registers) != 0 || registers.rax - *shared > 1;
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    munmap((void *)shared, PAGE_BYTES);
}

/* Code that another thread has changed takes effect after a serializing instruction. */
static void jit_rival(void)
{
    const uint64_t published = sent;
    __asm__ volatile("xor %%eax, %%eax; cpuid" : : : "rax", "rbx", "rcx", "rdx", "memory");
    wrong += published > 0 && ((uint32_t(*)(void))(uintptr_t)code)() < published;
}

static void jit_round(void)
{
    if (code == NULL) {
        await_rival();
        code = map(PAGE_BYTES, READ_WRITE | PROT_EXEC, MAP_PRIVATE);
        code[0] = 0xb8909090; /* mov $code[1], %eax */
        code[2] = 0xc3;       /* ret */
    }
    code[1] = (uint32_t)sent + 1;
    sent++;
    spin(2000);
}

/* rep stosq and rep movsq write whole words. */
static void rep_rival(void)
{
    const uint64_t value = area[rival_rounds % PAGE_WORDS];
    wrong += value != 0 && value != UINT64_MAX;
}

static void rep_round(void)
{
    volatile uint64_t *filled = area + 1, *cleared = filled, *zeros = area + PAGE_WORDS;
    uint64_t fills = rounds % PAGE_WORDS, copies = fills;
    __asm__ volatile("rep stosq" : "+D"(filled), "+c"(fills) : "a"(UINT64_MAX) : "memory");
    __asm__ volatile("rep movsq" : "+D"(cleared), "+S"(zeros), "+c"(copies) : : "memory");
}

static struct race {
    const char *name;
    void (*round)(void), (*rival)(void);
} races[] = {
    {"futex", futex_round, futex_rival},
    {"unmap", unmap_round, writing_rival},
    {"protect", protect_round, writing_rival},
    {"fork", fork_round, writing_rival},
    {"signal", signal_round, idle_rival},
    {"clock", clock_round, clock_rival},
    {"trap", trap_round, idle_rival},
    {"trace", trace_round, trace_rival},
    {"jit", jit_round, jit_rival},
    {"rep", rep_round, rep_rival},
};

static void *repeat_rival(void *race)
{
    for (; !is_over; rival_rounds++)
        ((struct race *)race)->rival();
    return NULL;
}

static void run(struct race *race, uint64_t end_ns)
{
    const struct sigaction action = {.sa_handler = on_signal};
    area = map(AREA_BYTES, READ_WRITE, MAP_PRIVATE);
    sigaction(race->round == protect_round ? SIGSEGV : SIGUSR1, &action, NULL);
    if (pthread_create(&rival, NULL, repeat_rival, race) != 0)
        errx(1, "cannot create a thread");
    for (; rounds < 10 || now_ns() < end_ns; rounds++)
        race->round();
    is_over = true;
    pthread_join(rival, NULL);
    if (race->round == futex_round)
        wrong = (uint32_t)(rounds + rival_rounds - futex_word);
    printf("%lu %lu\n", rounds, wrong);
}

int main(int count, char **arguments)
{
    for (size_t i = 0; count == 3 && i < sizeof races / sizeof *races; i++) {
        if (strcmp(arguments[1], races[i].name) == 0) {
            run(&races[i], now_ns() + strtoul(arguments[2], NULL, 10) * 1000000000);
            return 0;
        }
    }
    errx(2, "usage: races NAME SECONDS");
}
