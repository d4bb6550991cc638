/* For each input line COUNT, changes so many random words of 8 MiB; for 0, prints their checksum.
 * It writes in each way that could lose a dirty bit: through a mapping that stays, through one that
 * goes, from a process that exits, and by a system call. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BYTES = 8 << 20, WORDS = BYTES / 8, FEW = 4 };

static uint64_t next(void)
{
    static uint64_t state;
    state = state * 6364136223846793005u + 1;
    return state >> 20;
}

static uint64_t *map(int file)
{
    uint64_t *words = mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    assert(words != MAP_FAILED);
    return words;
}

static void change(uint64_t *words, long count)
{
    while (count-- > 0)
        words[next() % WORDS]++;
}

static void change_in_other_ways(int file, uint64_t *words)
{
    uint64_t *again = map(file);
    change(again, FEW);
    munmap(again, BYTES);
    const uint64_t word = next();
    if (pwrite(file, &word, sizeof word, (off_t)(word % WORDS * sizeof word)) != sizeof word)
        abort();
    if (fork() == 0) {
        words[(word + WORDS / 2) % WORDS]++;
        _exit(0);
    }
    wait(NULL);
}

int main(void)
{
    const int file = memfd_create("words", 0);
    if (ftruncate(file, BYTES) != 0)
        return 1;
    uint64_t *words = map(file);
    for (char line[32]; fgets(line, sizeof line, stdin) != NULL;) {
        const long count = strtol(line, NULL, 10);
        uint64_t sum = 0;
        for (size_t i = 0; count == 0 && i < WORDS; i++)
            sum = sum * 31 + words[i];
        change(words, count);
        change_in_other_ways(file, words);
        dprintf(STDOUT_FILENO, "%" PRIx64 "\n", sum);
    }
    return 0;
}
