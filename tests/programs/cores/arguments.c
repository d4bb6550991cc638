/* System calls whose memory another process changes meanwhile. `arguments NAME ROUNDS` prints
 * "NAME ok", or exits with 1. Each case also holds on Linux. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <errno.h>
#include <linux/filter.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUIRE(condition) require(condition, #condition)

enum { SHORT = 100, LONG = 200 };

static struct shared {
    char text[LONG + 1];
    pthread_mutex_t lock;
    volatile long total, by_rival, rival_steps;
} * shared;

static void require(int holds, const char *what)
{
    if (holds)
        return;
    (void)fprintf(stderr, "failed: %s (errno %d)\n", what, errno);
    _exit(1);
}

static void reap(pid_t child)
{
    int status = -1;
    REQUIRE(waitpid(child, &status, 0) == child && status == 0);
}

static void flip_nul(void)
{
    *(volatile char *)&shared->text[SHORT] ^= 'x';
}

static int is_either_text(const char *text)
{
    return strspn(text, "x") == strlen(text) && (strlen(text) == SHORT || strlen(text) == LONG);
}

static void path_round(void)
{
    char target[4096] = "", name[32];
    (void)snprintf(name, sizeof name, "/tmp/arguments.%d", getpid());
    REQUIRE(symlink(shared->text, name) == 0);
    REQUIRE(readlink(name, target, sizeof target - 1) > 0 && unlink(name) == 0);
    REQUIRE(is_either_text(target));
}

static void filter_round(void)
{
    struct sock_filter only_x[] = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, SHORT),
                                   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 'x', 0, 1),
                                   BPF_STMT(BPF_RET | BPF_K, LONG), BPF_STMT(BPF_RET | BPF_K, 0)};
    const struct sock_fprog filter = {4, only_x};
    char got[LONG] = "";
    int ends[2];
    REQUIRE(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends) == 0);
    REQUIRE(setsockopt(ends[1], SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0);
    REQUIRE(write(ends[0], shared->text, LONG) == LONG);
    REQUIRE(read(ends[1], got, sizeof got) < 0 || got[SHORT] == 'x');
    REQUIRE(close(ends[0]) == 0 && close(ends[1]) == 0);
}

static void recover(int error)
{
    REQUIRE(error == 0 || (error == EOWNERDEAD && pthread_mutex_consistent(&shared->lock) == 0));
}

/* It enters the kernel only to wake a waiter, and so stays on its core. */
static void try_lock(void)
{
    const int error = pthread_mutex_trylock(&shared->lock);
    if (error == EBUSY)
        return;
    recover(error);
    shared->total++;
    shared->by_rival++;
    REQUIRE(pthread_mutex_unlock(&shared->lock) == 0);
}

static void lock_round(void)
{
    static long by_self;
    recover(pthread_mutex_lock(&shared->lock));
    REQUIRE(++shared->total == ++by_self + shared->by_rival);
    REQUIRE(pthread_mutex_unlock(&shared->lock) == 0);
}

static void death_round(void)
{
    const pid_t child = fork();
    if (child == 0) {
        recover(pthread_mutex_lock(&shared->lock));
        _exit(0);
    }
    lock_round();
    reap(child);
}

/* Ticks and hand-offs need no stack. */
static void stackless_round(void)
{
    long count = 1000000;
    __asm__ volatile("mov %%rsp, %%rdx; xor %%esp, %%esp; 1: dec %0; jnz 1b; mov %%rdx, %%rsp"
                     : "+r"(count)
                     :
                     : "rdx", "cc");
}

static const struct race {
    const char *name;
    void (*round)(void), (*rival)(void);
    int protocol, robustness;
} races[] = {
    {"path", path_round, flip_nul, 0, 0},
    {"filter", filter_round, flip_nul, 0, 0},
    {"stackless", stackless_round, flip_nul, 0, 0},
    {"pi", lock_round, try_lock, PTHREAD_PRIO_INHERIT, 0},
    {"robust", death_round, try_lock, 0, PTHREAD_MUTEX_ROBUST},
    {"robust-pi", death_round, try_lock, PTHREAD_PRIO_INHERIT, PTHREAD_MUTEX_ROBUST},
};

static void run(const struct race *race, long rounds)
{
    pthread_mutexattr_t kind;
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(shared != MAP_FAILED && pthread_mutexattr_init(&kind) == 0);
    REQUIRE(pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED) == 0);
    REQUIRE(pthread_mutexattr_setprotocol(&kind, race->protocol) == 0);
    REQUIRE(pthread_mutexattr_setrobust(&kind, race->robustness) == 0);
    REQUIRE(pthread_mutex_init(&shared->lock, &kind) == 0);
    memset(shared->text, 'x', LONG);
    const pid_t rival = fork();
    REQUIRE(rival > 0 || (rival == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0));
    if (rival == 0) {
        for (;; shared->rival_steps++)
            race->rival();
    }
    for (long i = 0; i < rounds; i++) {
        for (const long seen = shared->rival_steps; shared->rival_steps == seen;)
            REQUIRE(waitpid(rival, NULL, WNOHANG) == 0 && sched_yield() == 0);
        race->round();
    }
    REQUIRE(kill(rival, SIGKILL) == 0 && waitpid(rival, NULL, 0) == rival);
    printf("%s ok\n", race->name);
}

int main(int count, char **words)
{
    REQUIRE(count == 3);
    for (size_t i = 0; i < sizeof races / sizeof *races; i++) {
        if (strcmp(races[i].name, words[1]) == 0)
            run(&races[i], strtol(words[2], NULL, 10));
    }
    return 0;
}
