/* Threads that add to memory and keep the sums in general, vector and x87 registers. A lost,
 * repeated or torn write makes the two differ.
 *
 *     churn PAGES
 *
 * Two threads add to PAGES private pages each. A third writes through mappings that then change.
 * Each line of input is answered with its number and each thread's count of rounds. After the line
 * "end", the threads check all their memory before the answer. A wrong sum ends the program with
 * status 1 and a message. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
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
#include <unistd.h>
#include <xmmintrin.h>

enum { PAGE_BYTES = 4096, PAGE_WORDS = 512, READ_WRITE = PROT_READ | PROT_WRITE };
enum { SLOTS_PER_PAGE = 4, SLOT_WORDS = PAGE_WORDS / SLOTS_PER_PAGE };
enum { HOT_PAGES = 64, SHARED_PAGES = 48, SHARED_BYTES = SHARED_PAGES * PAGE_BYTES };
enum { ADDERS = 2, THREADS = ADDERS + 1, STEPS_PER_ROUND = 2000, DRAWS_PER_STEP = 100 };
enum { MXCSR_DEFAULT = 0x1f80, MXCSR_FLAGS = 0x3f, MXCSR_ROUNDING_SHIFT = 13 };

/* How a shared page is written, and what happens to the mapping before it is unmapped. */
enum way {
    WAY_STORE,
    WAY_STORE_AND_PROTECT,
    WAY_STORE_AND_DISCARD,
    WAY_STORE_AND_MOVE,
    WAY_STORE_AND_LOCK,
    WAY_PWRITE,
    WAY_READ_FROM_PIPE,
    WAY_STORE_IN_CHILD,
    WAY_STORE_TO_OTHER_MAPPING,
    WAYS
};

/* A page for each thread, so that its counts become dirty through that thread's core alone. */
struct worker {
    _Alignas(PAGE_BYTES) volatile uint64_t steps, rounds;
    pthread_t thread;
};

struct shared_file {
    int file, pipe_ends[2];
    uint64_t *whole;                 /* a lasting mapping of the file */
    volatile uint64_t *private_page; /* zero between rounds */
};

static struct worker workers[THREADS];
static atomic_bool is_over;
static size_t private_pages;

static void require(bool condition, const char *call)
{
    if (!condition) {
        err(2, "%s", call);
    }
}

static void expect(bool condition, const char *what)
{
    if (!condition) {
        errx(1, "wrong: %s", what);
    }
}

static uint64_t draw(uint64_t *state)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return *state >> 33;
}

static uint64_t sum_slots(const volatile uint64_t *memory, size_t pages)
{
    uint64_t sum = 0;
    for (size_t slot = 0; slot < pages * SLOTS_PER_PAGE; slot++) {
        sum += memory[slot * SLOT_WORDS];
    }
    return sum;
}

/* `file` -1: private memory. */
static uint64_t *map_pages(int file, size_t first, size_t count)
{
    const int flags = file < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED;
    void *memory =
        mmap(NULL, count * PAGE_BYTES, READ_WRITE, flags, file, (off_t)(first * PAGE_BYTES));
    require(memory != MAP_FAILED, "mmap");
    return memory;
}

/* --- Private memory --- */

/* Most rounds write to few pages; some write to so many that others are evicted. */
static size_t pages_of_round(uint64_t round)
{
    if (round % 64 == 0) {
        return private_pages;
    }
    return round % 8 == 0 ? private_pages / 6 : HOT_PAGES;
}

static void *add_to_private_memory(void *argument)
{
    typedef uint64_t lanes __attribute__((vector_size(32)));
    struct worker *self = argument;
    const unsigned number = (unsigned)(self - workers);
    const unsigned mxcsr = MXCSR_DEFAULT | (number + 1) << MXCSR_ROUNDING_SHIFT;
    volatile uint64_t *memory = map_pages(-1, 0, private_pages);
    uint64_t state = number, sum = 0;
    lanes vector_sum = {0};
    long double x87_sum = 0;
    _mm_setcsr(mxcsr);
    for (uint64_t round = 1; !is_over; round++) {
        const size_t slots = pages_of_round(round) * SLOTS_PER_PAGE;
        for (unsigned step = 0; step < STEPS_PER_ROUND; step++) {
            uint64_t value = 0;
            for (unsigned i = 0; i < DRAWS_PER_STEP; i++) {
                value = (value + draw(&state)) & 0xffff;
            }
            memory[draw(&state) % slots * SLOT_WORDS] += value;
            sum += value;
            vector_sum += (lanes){value, 2 * value, 3 * value, 4 * value};
            x87_sum += (long double)value;
            self->steps++;
        }
        expect(vector_sum[0] == sum && vector_sum[3] == 4 * sum, "a vector register");
        expect((uint64_t)x87_sum == sum, "an x87 register");
        expect((_mm_getcsr() & ~(unsigned)MXCSR_FLAGS) == mxcsr, "MXCSR");
        expect(self->steps == round * STEPS_PER_ROUND, "the count of steps");
        expect(round % 32 != 0 || sum_slots(memory, private_pages) == sum, "private memory");
        self->rounds = round;
    }
    expect(sum_slots(memory, private_pages) == sum, "private memory");
    return NULL;
}

/* --- Shared memory --- */

/* The child also checks that it does not see the parent's later write to a private page. */
static void store_in_child(const struct shared_file *shared, uint64_t *alias, uint64_t value)
{
    *shared->private_page = value;
    const pid_t child = fork();
    require(child >= 0, "fork");
    if (child == 0) {
        *alias = value;
        usleep(5000);
        _exit(*shared->private_page != value);
    }
    *shared->private_page = ~value;
    int status;
    require(waitpid(child, &status, 0) == child, "waitpid");
    expect(status == 0, "a child's copy");
    require(madvise((void *)(uintptr_t)shared->private_page, PAGE_BYTES, MADV_DONTNEED) == 0,
            "madvise");
}

/* Write `value` to the start of the file's `page`, which `alias` maps. Returns the alias's new
 * address. */
static uint64_t *write_page(const struct shared_file *shared, enum way way, size_t page,
                            uint64_t *alias, uint64_t value)
{
    const ssize_t bytes = sizeof value;
    if (way <= WAY_STORE_AND_LOCK) {
        *alias = value;
    }
    if (way == WAY_STORE_AND_PROTECT) {
        require(mprotect(alias, PAGE_BYTES, PROT_NONE) == 0, "mprotect");
    } else if (way == WAY_STORE_AND_DISCARD) {
        require(madvise(alias, PAGE_BYTES, MADV_DONTNEED) == 0, "madvise");
    } else if (way == WAY_STORE_AND_MOVE) {
        alias = mremap(alias, PAGE_BYTES, PAGE_BYTES, MREMAP_MAYMOVE | MREMAP_FIXED,
                       map_pages(shared->file, 0, 1));
        require(alias != MAP_FAILED, "mremap");
    } else if (way == WAY_STORE_AND_LOCK) {
        require((value % 2 == 0 ? mlock : munlock)(shared->whole, SHARED_BYTES) == 0, "mlock");
    } else if (way == WAY_PWRITE) {
        require(pwrite(shared->file, &value, sizeof value, (off_t)(page * PAGE_BYTES)) == bytes,
                "pwrite");
    } else if (way == WAY_READ_FROM_PIPE) {
        require(write(shared->pipe_ends[1], &value, sizeof value) == bytes, "write");
        require(read(shared->pipe_ends[0], alias, sizeof value) == bytes, "read");
    } else if (way == WAY_STORE_IN_CHILD && value % 4 == 0) { /* a fork is expensive */
        store_in_child(shared, alias, value);
    } else if (way >= WAY_STORE_IN_CHILD) {
        shared->whole[page * PAGE_WORDS] = value;
    }
    return alias;
}

static void *add_to_shared_memory(void *argument)
{
    struct worker *self = argument;
    struct shared_file shared = {.file = memfd_create("shared", 0)};
    require(shared.file >= 0, "memfd_create");
    require(ftruncate(shared.file, SHARED_BYTES) == 0, "ftruncate");
    require(pipe(shared.pipe_ends) == 0, "pipe");
    shared.whole = map_pages(shared.file, 0, SHARED_PAGES);
    shared.private_page = map_pages(-1, 0, 1);
    for (uint64_t state = ADDERS, sum = 0; !is_over; self->rounds++) {
        const size_t page = draw(&state) % SHARED_PAGES;
        const uint64_t addend = draw(&state);
        const enum way way = (enum way)(draw(&state) % WAYS);
        uint64_t *alias = map_pages(shared.file, page, 1);
        const uint64_t before = *alias;
        /* Set the mapping's dirty bit, and give a snapshot time to clear it. */
        *(volatile uint64_t *)alias = before;
        usleep((useconds_t)(draw(&state) % 20000));
        alias = write_page(&shared, way, page, alias, before + addend);
        require(munmap(alias, PAGE_BYTES) == 0, "munmap");
        sum += addend;
        expect(sum_slots(shared.whole, SHARED_PAGES) == sum, "shared memory");
        expect(*shared.private_page == 0, "a discarded page");
    }
    return NULL;
}

int main(int count, char **arguments)
{
    private_pages = count == 2 ? strtoul(arguments[1], NULL, 10) : 0;
    if (private_pages < HOT_PAGES) {
        errx(2, "usage: churn PAGES, with at least %d pages", HOT_PAGES);
    }
    for (unsigned i = 0; i < THREADS; i++) {
        void *(*work)(void *) = i < ADDERS ? add_to_private_memory : add_to_shared_memory;
        require(pthread_create(&workers[i].thread, NULL, work, &workers[i]) == 0, "pthread_create");
    }
    char line[64];
    for (unsigned number = 1; !is_over && fgets(line, sizeof line, stdin) != NULL; number++) {
        is_over = strcmp(line, "end\n") == 0;
        for (unsigned i = 0; i < THREADS && is_over; i++) {
            require(pthread_join(workers[i].thread, NULL) == 0, "pthread_join");
        }
        printf("%u %lu %lu %lu\n", number, workers[0].rounds, workers[1].rounds, workers[2].rounds);
        require(fflush(stdout) == 0, "fflush");
    }
    return 0;
}
