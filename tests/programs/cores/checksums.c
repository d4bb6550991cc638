/* Parallel work whose result depends on memory, on atomic instructions, and on general, vector and
 * x87 registers. It prints a checksum after each phase. Linux gives the expected ones.
 *
 *     checksums threads|processes WORKERS ROUNDS STEPS PAGES none|getppid|clock PHASES
 *
 * A round has STEPS of computation, one write to the worker's PAGES, and the named call. */
#include <err.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { PAGE_WORDS = 512, USED_WORDS = 16, WORKERS_MAX = 16 };

typedef uint64_t vector __attribute__((vector_size(32)));

static size_t rounds, steps, pages;
static char call;
static _Atomic uint64_t *checksum;
static _Thread_local volatile uint64_t local;

static void *map(size_t count, int sharing)
{
    void *memory = mmap(NULL, count * PAGE_WORDS * sizeof(uint64_t), PROT_READ | PROT_WRITE,
                        sharing | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        err(1, "mmap");
    return memory;
}

static void *work(void *seed)
{
    uint64_t *table = map(pages, MAP_PRIVATE), state = *(uint64_t *)seed;
    vector lanes = {1, 2, 3, 4};
    long double total = 0;
    for (size_t round = 0; round < rounds; round++) {
        for (size_t step = 0; step < steps; step++) {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
        }
        uint64_t *word = &table[state % pages * PAGE_WORDS + (state >> 60)];
        *word += state;
        if (call == 'g')
            (void)getppid();
        else if (call == 'c')
            (void)clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0});
        state += *word | 1;
        lanes += (lanes >> 3) + state;
        total += state & 255;
        local += state;
        *checksum += state;
    }
    for (size_t i = 0; i < pages * USED_WORDS; i++)
        state = state * 31 + table[i / USED_WORDS * PAGE_WORDS + i % USED_WORDS];
    *checksum += state + lanes[0] + lanes[1] + lanes[2] + lanes[3] + (uint64_t)total + local;
    munmap(table, pages * PAGE_WORDS * sizeof *table);
    return NULL;
}

static void run_phase(bool uses_threads, size_t workers)
{
    pthread_t threads[WORKERS_MAX];
    uint64_t seeds[WORKERS_MAX];
    const uint64_t previous = *checksum;
    for (size_t i = 0; i < workers; i++) {
        seeds[i] = previous + i + 1;
        if (uses_threads && pthread_create(&threads[i], NULL, work, &seeds[i]) != 0)
            errx(1, "cannot create a thread");
        if (!uses_threads && fork() == 0)
            _exit(work(&seeds[i]) != NULL);
    }
    for (size_t i = 0; i < workers; i++) {
        int status = 0;
        if (uses_threads ? pthread_join(threads[i], NULL) != 0 : wait(&status) < 0 || status != 0)
            errx(1, "a worker failed with status %#x", status);
    }
}

int main(int count, char **arguments)
{
    const size_t workers = count == 8 ? strtoul(arguments[2], NULL, 10) : 0;
    if (workers < 1 || workers > WORKERS_MAX)
        errx(2, "bad arguments: see the source");
    rounds = strtoul(arguments[3], NULL, 10);
    steps = strtoul(arguments[4], NULL, 10);
    pages = strtoul(arguments[5], NULL, 10);
    call = arguments[6][0];
    checksum = map(1, MAP_SHARED);
    for (size_t left = strtoul(arguments[7], NULL, 10); left > 0; left--) {
        run_phase(strcmp(arguments[1], "threads") == 0, workers);
        dprintf(STDOUT_FILENO, "%016lx\n", *checksum);
    }
    return 0;
}
