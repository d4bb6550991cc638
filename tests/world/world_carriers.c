/* Several processes of Linux that carry the world by turns, each with the mappings of one space of
 * its programs. So a switch between spaces costs a switch between processes, and not a fault for
 * each page: a server and its client in one world are many times as fast.
 *
 * All that world_run writes is shared among them, the stack of its signals too, and so are its
 * files. One runs at a time; the next one goes on in the very function where the last one stood.
 * Only the stack of `main` is each one's own: there it waits. The process that was started carries
 * nothing, and ends as the first of them does. */
#include <fcntl.h>
#include <linux/futex.h>
#include <malloc.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/world/world_run.h"

#define HEAP_BYTES (64 << 20) /* all that malloc will have: some 200 connections of libslirp */
#define JUMP_WORDS 5          /* of __builtin_setjmp */

/* /proc/self/pagemap has an entry for each page. See Documentation/admin-guide/mm/pagemap.rst. */
#define PAGEMAP_BATCH 512
#define PAGEMAP_PRESENT_OR_SWAPPED (3ULL << 62)

static struct {
    void *home[JUMP_WORDS];
    uint32_t has_turn;
} carriers[CARRIERS_MAX];
static void *going_on[JUMP_WORDS];
static unsigned next;

/* Without `pagemap`, every page counts as present. */
static void read_entries(int pagemap, const uint8_t *page, uint64_t entries[PAGEMAP_BATCH])
{
    const size_t bytes = PAGEMAP_BATCH * sizeof *entries;
    const off_t offset = (off_t)((uint64_t)page / ABI_PAGE_BYTES * sizeof *entries);
    if (pagemap < 0 || pread(pagemap, entries, bytes, offset) != (ssize_t)bytes)
        memset(entries, 0xff, bytes);
}

/* An anonymous page that is neither present nor swapped has only zeros, and reading it would cost a
 * fault. `pagemap` is -1 for the mapping of a file. */
static void share(uint8_t *first, size_t bytes, int pagemap)
{
    uint64_t entries[PAGEMAP_BATCH];
    static const uint8_t zeros[ABI_PAGE_BYTES];
    uint8_t *copy = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (copy == MAP_FAILED)
        fail("mmap");
    for (size_t at = 0; at < bytes; at += ABI_PAGE_BYTES) {
        const size_t index = at / ABI_PAGE_BYTES % PAGEMAP_BATCH;
        if (index == 0)
            read_entries(pagemap, first + at, entries);
        if ((entries[index] & PAGEMAP_PRESENT_OR_SWAPPED) == 0)
            continue;
        if (memcmp(first + at, zeros, sizeof zeros) != 0)
            memcpy(copy + at, first + at, ABI_PAGE_BYTES);
    }
    if (mremap(copy, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, first) == MAP_FAILED)
        fail("mremap");
}

/* No memory comes later that only one of them would have: malloc fails instead. */
static void share_all(void)
{
    if (!mallopt(M_MMAP_MAX, 0) || !mallopt(M_TRIM_THRESHOLD, -1))
        fail("mallopt");
    void *volatile heap = malloc(HEAP_BYTES);
    free(heap);
    FILE *maps = fopen("/proc/self/maps", "r");
    if (maps == NULL)
        fail("/proc/self/maps");
    const int pagemap = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
    char line[4200], *rest;
    while (fgets(line, sizeof line, maps) != NULL) {
        uint64_t first = strtoull(line, &rest, 16), end = strtoull(rest + 1, &rest, 16);
        if (strncmp(rest, " rw-p", 5) == 0 && strstr(rest, "[stack]") == NULL)
            share((uint8_t *)first, end - first, strchr(rest, '/') == NULL ? pagemap : -1);
    }
    if (pagemap >= 0)
        close(pagemap);
    (void)fclose(maps);
    if (setrlimit(RLIMIT_DATA, &(struct rlimit){ABI_PAGE_BYTES, ABI_PAGE_BYTES}) != 0)
        fail("setrlimit");
}

/* The world's clock goes on from where it stood, by the computing of the one that has the turn. */
static void stop_clock(void)
{
    run.waited_ns += monotonic_ns(CLOCK_PROCESS_CPUTIME_ID);
}

static void start_clock(void)
{
    run.waited_ns -= monotonic_ns(CLOCK_PROCESS_CPUTIME_ID);
}

static _Noreturn __attribute__((noinline)) void jump(void **to)
{
    __builtin_longjmp(to, 1);
}

static _Noreturn void await_turn(unsigned own)
{
    while (!__atomic_exchange_n(&carriers[own].has_turn, 0, __ATOMIC_ACQUIRE))
        (void)raw_call(SYS_futex, (uint64_t)&carriers[own].has_turn, FUTEX_WAIT, 0);
    jump(going_on);
}

static _Noreturn void carry(unsigned number, void (*prepare)(void), void (*begin)(void))
{
    const volatile unsigned own = number;
    if (__builtin_setjmp(carriers[own].home) != 0) {
        uint32_t *turn = &carriers[next].has_turn;
        __atomic_store_n(turn, 1, __ATOMIC_RELEASE);
        (void)raw_call(SYS_futex, (uint64_t)turn, FUTEX_WAKE, 1);
        await_turn(own);
    }
    sigset_t all;
    sigfillset(&all);
    if (own != 0) /* its first turn begins in a handler, whose return lets signals in */
        sigprocmask(SIG_BLOCK, &all, NULL);
    prepare();
    if (own != 0)
        await_turn(own);
    start_clock();
    begin();
    abort();
}

_Noreturn void carriers_start(void (*prepare)(void), void (*begin)(void))
{
    share_all();
    stop_clock();
    const pid_t parent = getpid();
    for (unsigned left = run.carriers; left > 0; left--) {
        int64_t child = raw_call(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0);
        if (child < 0)
            fail("clone");
        if (child > 0)
            continue;
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
            _exit(1);
        carry(left - 1, prepare, begin);
    }
    int status = 0;
    (void)raw_call(SYS_wait4, (uint64_t)-1, (uint64_t)&status, 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

void carriers_switch(unsigned to)
{
    unsigned from = next;
    if (to == from)
        return;
    next = to;
    stop_clock();
    if (__builtin_setjmp(going_on) == 0)
        jump(carriers[from].home);
    start_clock();
}
