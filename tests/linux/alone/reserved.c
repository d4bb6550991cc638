/* A program may reserve the addresses of the Linux layer, as sanitizers do, but never reaches the
 * layer's memory through them. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define EXPECT(condition) ((condition) ? (void)0 : fail(__LINE__))
#define AT(address) ((char *)(address##ul))

enum { PAGE = 4096, DATA = PROT_READ | PROT_WRITE };

static char *const layer = AT(0x10200000), *const above_overlap = AT(0xf80000000),
                   *const far_window = AT(0x401000000000);

static void fail(int line)
{
    printf("line %d: %s\n", line, strerror(errno));
    exit(1);
}

static void *map(char *at, size_t bytes, int rights, int flags)
{
    return mmap(at, bytes, rights, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | flags, -1, 0);
}

static void expect_no_access(char *at)
{
    int ends[2];
    EXPECT(pipe(ends) == 0 && write(ends[1], "x", 1) == 1);
    EXPECT(write(ends[1], at, 1) == -1 && errno == EFAULT);
    EXPECT(read(ends[0], at, 1) == -1 && errno == EFAULT);
}

static void expect_no_rights(char *at)
{
    EXPECT(mprotect(at, PAGE, DATA) == -1 && errno == EACCES);
    EXPECT(map(at, PAGE, PROT_READ, MAP_FIXED) == MAP_FAILED && errno == ENOMEM);
    void *other = map(NULL, PAGE, DATA, 0);
    EXPECT(mremap(other, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, at) == MAP_FAILED);
    char byte = 0;
    const int memory = open("/proc/self/mem", O_RDWR);
    (void)!pwrite(memory, &byte, 1, (off_t)at);
    expect_no_access(at);
}

/* It may be on another core when the space begins to overlap. */
static void *count_at_layer(void *may_begin)
{
    while (!*(volatile int *)may_begin) {
    }
    for (int count = 0; count < 100; count++) {
        EXPECT(*(volatile char *)layer == count && getppid() >= 0);
        ++*(volatile char *)layer;
    }
    return NULL;
}

int main(void)
{
    /* A program that only asks for an address does not become slower by it. */
    EXPECT(map(layer, PAGE, DATA, 0) != layer);
    EXPECT(map(layer, PAGE, PROT_NONE, MAP_FIXED_NOREPLACE) == MAP_FAILED);

    static int may_begin;
    pthread_t thread;
    EXPECT(pthread_create(&thread, NULL, count_at_layer, &may_begin) == 0);
    EXPECT(map(layer, (size_t)(far_window + PAGE - layer), PROT_NONE, MAP_FIXED) == layer);
    expect_no_access(layer);
    expect_no_rights(above_overlap);
    expect_no_rights(far_window);
    EXPECT(mprotect(layer, PAGE, PROT_READ | PROT_EXEC) == -1 && errno == EACCES);
    EXPECT(mprotect(layer, PAGE, DATA) == 0);
    __atomic_store_n(&may_begin, 1, __ATOMIC_RELEASE);
    EXPECT(pthread_join(thread, NULL) == 0 && *layer == 100);
    expect_no_rights(above_overlap);
    puts("done");
    return 0;
}
