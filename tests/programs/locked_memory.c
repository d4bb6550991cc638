/* Locks 8 MiB each of private memory, of the file /locked and of a System V segment, and leaves
 * 8 MiB unlocked (tests/qemu/control/test_locked_memory.py). Each byte in the FIFO /tmp/ask is
 * answered by a line in /tmp/answer: `l` reads the locked pages, `u` the unlocked ones, `+` locks
 * 48 MiB more by page faults, and `-` unmaps those. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <err.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <unistd.h>

enum { PAGE = 4096, PAGES = 2048, BYTES = PAGES * PAGE, MORE_BYTES = 48 << 20 };

static void require(int holds, const char *what)
{
    if (!holds)
        err(1, "%s", what);
}

static char *map(size_t bytes, int fd)
{
    const int flags = fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED;
    return mmap(NULL, bytes, PROT_READ | PROT_WRITE, flags, fd, 0);
}

static char *fill(char *pages, size_t bytes)
{
    require(pages != MAP_FAILED, "mmap");
    for (size_t at = 0; at < bytes; at += PAGE)
        pages[at] = 1;
    return pages;
}

static void touch(const volatile char *pages)
{
    for (size_t at = 0; at < BYTES; at += PAGE)
        require(pages[at] == 1, "content");
}

int main(void)
{
    const int ask = open("/tmp/ask", O_RDWR), answer = open("/tmp/answer", O_RDWR);
    const int fd = open("/locked", O_RDWR | O_CREAT, 0600), id = shmget(IPC_PRIVATE, BYTES, 0600);
    require(ftruncate(fd, BYTES) == 0, "/locked");
    char *own = fill(map(BYTES, -1), BYTES), *file = fill(map(BYTES, fd), BYTES), *more = NULL;
    require(mlockall(MCL_CURRENT) == 0 && shmctl(id, SHM_LOCK, NULL) == 0, "lock");
    if (fork() == 0)
        pause();
    fill(own, BYTES); /* the locks move to the copies */
    const char *segment = fill(shmat(id, NULL, 0), BYTES), *unlocked = fill(map(BYTES, -1), BYTES);
    for (char request; read(ask, &request, 1) == 1;) {
        if (request == 'l') {
            touch(own);
            touch(file);
            touch(segment);
        } else if (request == 'u') {
            touch(unlocked);
        } else if (request == '+') {
            more = map(MORE_BYTES, -1);
            require(mlock2(more, MORE_BYTES, MLOCK_ONFAULT) == 0, "mlock2");
            fill(more, MORE_BYTES);
        } else if (request == '-') {
            munmap(more, MORE_BYTES);
        }
        require(write(answer, "\n", 1) == 1, "answer");
    }
    return 0;
}
