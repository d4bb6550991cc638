/* microbench NAME COUNT: the small workloads of beside_linux.py. Each run does the same work. */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define MUST(call) checked((long)(call), #call)

enum { PAGE_BYTES = 4096, HEAP_BYTES = 32 << 20, FILE_BYTES = 2000, BLOCK_BYTES = 64 << 10 };

static unsigned long block[BLOCK_BYTES / sizeof(long)];
static sem_t ping, pong;

static long checked(long result, const char *call)
{
    if (result == -1)
        err(1, "%s", call);
    return result;
}

static unsigned long xorshift(void)
{
    static unsigned long state = 88172645463325252;
    state ^= state << 13;
    state ^= state >> 7;
    return state ^= state << 17;
}

static void *map_heap(void)
{
    return (void *)MUST(
        mmap(NULL, HEAP_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
}

static void wait_for_child(void)
{
    int status;
    MUST(wait(&status));
    if (status != 0)
        errx(1, "a child ended with status %#x", status);
}

static void run_null(long calls)
{
    while (calls-- > 0)
        syscall(SYS_getppid);
}

static void run_scatter(long writes)
{
    long *heap = map_heap();
    while (writes-- > 0)
        heap[xorshift() % (HEAP_BYTES / sizeof *heap)]++;
}

static void run_touch(long heaps)
{
    while (heaps-- > 0) {
        char *heap = map_heap();
        for (size_t at = 0; at < HEAP_BYTES; at += PAGE_BYTES)
            heap[at] = 1;
        MUST(munmap(heap, HEAP_BYTES));
    }
}

static void run_spawn(long processes)
{
    while (processes-- > 0) {
        if (MUST(fork()) == 0)
            MUST(execl("/bin/true", "true", NULL));
        wait_for_child();
    }
}

static void run_pipe(long round_trips)
{
    int requests[2], replies[2];
    MUST(pipe(requests));
    MUST(pipe(replies));
    if (MUST(fork()) == 0) {
        while (round_trips-- > 0) {
            MUST(read(requests[0], block, 1));
            MUST(write(replies[1], block, 1));
        }
        _exit(0);
    }
    while (round_trips-- > 0) {
        MUST(write(requests[1], block, 1));
        MUST(read(replies[0], block, 1));
    }
    wait_for_child();
}

static void *answer_pings(void *unused)
{
    while (MUST(sem_wait(&ping)) == 0)
        MUST(sem_post(&pong));
    return unused;
}

static void run_threads(long round_trips)
{
    pthread_t thread;
    MUST(sem_init(&ping, 0, 0));
    MUST(sem_init(&pong, 0, 0));
    if (pthread_create(&thread, NULL, answer_pings, NULL) != 0)
        errx(1, "cannot create a thread");
    while (round_trips-- > 0) {
        MUST(sem_post(&ping));
        MUST(sem_wait(&pong));
    }
}

/* No page equals an earlier one of this run. */
static void write_blocks(int fd, long mebibytes)
{
    for (long left = mebibytes << 20; left > 0; left -= MUST(write(fd, block, BLOCK_BYTES))) {
        for (size_t at = 0; at < BLOCK_BYTES; at += PAGE_BYTES)
            block[at / sizeof *block] = xorshift();
    }
}

static void run_loopback(long mebibytes)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    const int listener = (int)MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(bind(listener, (struct sockaddr *)&address, length));
    MUST(listen(listener, 1));
    MUST(getsockname(listener, (struct sockaddr *)&address, &length));
    if (MUST(fork()) == 0) {
        const int sender = (int)MUST(socket(AF_INET, SOCK_STREAM, 0));
        MUST(connect(sender, (struct sockaddr *)&address, length));
        write_blocks(sender, mebibytes);
        _exit(0);
    }
    const int receiver = (int)MUST(accept(listener, NULL, NULL));
    while (MUST(read(receiver, block, BLOCK_BYTES)) > 0)
        continue;
    wait_for_child();
}

static void run_write(long mebibytes)
{
    write_blocks(STDOUT_FILENO, mebibytes);
    MUST(fsync(STDOUT_FILENO));
}

static const char *file_name(long number)
{
    static char name[32];
    (void)snprintf(name, sizeof name, "file%ld", number);
    return name;
}

static void run_files(long files)
{
    struct stat status;
    for (long i = 0; i < files; i++) {
        const int fd = (int)MUST(creat(file_name(i), 0644));
        MUST(write(fd, block + i % FILE_BYTES, FILE_BYTES));
        MUST(close(fd));
    }
    for (long i = 0; i < files; i++)
        MUST(stat(file_name(i), &status));
    sync();
    for (long i = 0; i < files; i++)
        MUST(unlink(file_name(i)));
}

static void run_text(long lines)
{
    for (long i = 0; i < lines; i++) {
        const unsigned long key = xorshift() % 99991, item = xorshift() % 977;
        printf("%lu item-%lx,%ld\n", key, item * item, i);
    }
}

static const struct {
    const char *name;
    void (*run)(long count);
} workloads[] = {
    {"null", run_null},   {"scatter", run_scatter}, {"touch", run_touch},
    {"spawn", run_spawn}, {"pipe", run_pipe},       {"threads", run_threads},
    {"write", run_write}, {"files", run_files},     {"loopback", run_loopback},
    {"text", run_text},
};

int main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof block / sizeof *block; i++)
        block[i] = xorshift();
    for (size_t i = 0; argc == 3 && i < sizeof workloads / sizeof *workloads; i++) {
        if (strcmp(argv[1], workloads[i].name) == 0) {
            workloads[i].run(strtol(argv[2], NULL, 10));
            return 0;
        }
    }
    errx(2, "usage: microbench NAME COUNT");
}
