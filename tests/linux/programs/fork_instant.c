/* fork(2) copies the memory of one instant, however many page tables the process has. */
#include <pthread.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "said.h"

enum { TABLES = 600, TABLE_WORDS = (2 << 20) / sizeof(uint64_t), FORKS = 5 };

static volatile uint64_t *low, *high;

/* At any instant *high is *low, or one less. */
static void *count(void *unused)
{
    for (;;) {
        ++*low;
        ++*high;
    }
    return unused;
}

static int count_torn_children(void)
{
    int torn = 0;
    for (int forks = 0, status; forks < FORKS; forks++) {
        for (const uint64_t before = *high; *high == before;) /* the thread runs again */
            sched_yield();
        if (fork() == 0)
            _exit(*high > *low);
        torn += wait(&status) < 0 || status != 0;
    }
    return torn;
}

int main(void)
{
    const size_t words = (size_t)TABLES * TABLE_WORDS;
    uint64_t *all = mmap(NULL, words * sizeof *all, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    pthread_t thread;
    SAY(all != MAP_FAILED);
    (void)madvise(all, words * sizeof *all, MADV_NOHUGEPAGE);
    for (size_t at = 0; at < words; at += TABLE_WORDS)
        all[at] = 1;
    low = all;
    high = all + words - TABLE_WORDS;
    SAY(pthread_create(&thread, NULL, count, NULL));
    SAY(count_torn_children());
    return 0;
}
