/* Every way to read random bytes fills exactly its buffer, with bytes that never repeat. */
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/uio.h>

#include "said.h"

#define PAGE 4096ul
#define MIB (1ul << 20)
#define BYTES_MAX (3 * MIB + 5)
#define BLOCK 16
#define MARK 0x5a

static uint8_t buffer[BYTES_MAX + 2], earlier[BYTES_MAX];
static int device;

static long by_read(void *to, size_t bytes)
{
    return read(device, to, bytes);
}

static long by_pread(void *to, size_t bytes)
{
    return pread(device, to, bytes, 7);
}

static long by_readv(void *to, size_t bytes)
{
    struct iovec parts[] = {{to, bytes / 3}, {(char *)to + bytes / 3, bytes - bytes / 3}};
    return readv(device, parts, 2);
}

static long by_getrandom(void *to, size_t bytes)
{
    return getrandom(to, bytes, 0);
}

/* Each value has its share within a half. By chance that fails less than once in 2^80 runs. */
static bool is_even(const uint8_t *data, size_t bytes)
{
    size_t counts[256] = {0};
    for (size_t i = 0; i < bytes; i++)
        counts[data[i]]++;
    for (unsigned value = 0; value < 256; value++) {
        if (counts[value] < bytes / 512 || counts[value] > bytes * 3 / 512)
            return false;
    }
    return true;
}

/* Some block equals the same one of the call before, or the first block occurs again. */
static bool repeats(const uint8_t *data, size_t bytes)
{
    for (size_t at = 0; at + BLOCK <= bytes; at += BLOCK) {
        if (memcmp(data + at, earlier + at, BLOCK) == 0 ||
            (at > 0 && memcmp(data + at, data, BLOCK) == 0))
            return true;
    }
    return false;
}

static void try_sizes(const char *name, long (*fill)(void *, size_t))
{
    static const size_t sizes[] = {0, 16, 32, 33, 256, 257, PAGE + 1, BYTES_MAX};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        size_t bytes = sizes[i];
        long got = 0;
        for (int round = 0; round < 2; round++) {
            memcpy(earlier, buffer + 1, bytes);
            memset(buffer, MARK, bytes + 2);
            got = fill(buffer + 1, bytes);
        }
        printf("%s of %zu: %ld, stays inside %d, repeats %d, even %d\n", name, bytes, got,
               buffer[0] == MARK && buffer[bytes + 1] == MARK, repeats(buffer + 1, bytes),
               bytes < MIB || is_even(buffer + 1, bytes));
    }
    char *pages = mmap(NULL, 2 * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    mprotect(pages + PAGE, PAGE, PROT_READ);
    SAY(fill(pages, 2 * PAGE));
    SAY(fill(pages + PAGE, 16));
    SAY(fill(nowhere, 16));
    munmap(pages, 2 * PAGE);
}

static void try_splice(void)
{
    int ends[2];
    uint8_t zeros[BLOCK] = {0};
    SAY(pipe2(ends, O_NONBLOCK));
    SAY(splice(device, NULL, ends[1], NULL, BLOCK, 0));
    SAY(read(ends[0], buffer, BLOCK));
    SAY(memcmp(buffer, zeros, BLOCK) != 0);
    close(ends[0]);
    close(ends[1]);
}

int main(void)
{
    static const char *const paths[] = {"/dev/urandom", "/dev/random"};
    for (unsigned i = 0; i < 2; i++) {
        puts(paths[i]);
        device = open(paths[i], O_RDONLY);
        try_sizes("read", by_read);
        try_sizes("pread", by_pread);
        try_sizes("readv", by_readv);
        try_splice();
        close(device);
    }
    try_sizes("getrandom", by_getrandom);
    return 0;
}
