/* The accounting and the bounds of locked memory, as root in a world whose node has a cache of
 * 64 MiB (test_memory_locks.py). The argument names a case. A failed check prints its line. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>

#define MIB (1l << 20)
#define EXPECT(condition) expect(condition, __LINE__)

static long meminfo(const char *name)
{
    char text[4096] = "";
    const int fd = open("/proc/meminfo", O_RDONLY);
    if (read(fd, text, sizeof text - 1) < 0)
        abort();
    close(fd);
    return strtol(strstr(text, name) + strlen(name), NULL, 10) * 1024;
}

static long mlocked(void)
{
    return meminfo("Mlocked:");
}

static long unevictable(void)
{
    return meminfo("Unevictable:");
}

static void expect(int holds, int line)
{
    if (!holds) {
        printf("line %d: errno %d, %ld bytes locked\n", line, errno, mlocked());
        exit(1);
    }
}

static char *map(size_t bytes, int flags, int fd)
{
    flags |= fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED;
    return mmap(NULL, bytes, PROT_READ | PROT_WRITE, flags, fd, 0);
}

static void mappings(void)
{
    char *at = map(4 * MIB, 0, -1);
    EXPECT(mlock(at, 4 * MIB) == 0 && mlock(at, MIB) == 0 && mlocked() == 4 * MIB);
    EXPECT(munlock(at + 3 * MIB, MIB) == 0 && mlocked() == 3 * MIB);
    at = mremap(at, 3 * MIB, 5 * MIB, MREMAP_MAYMOVE);
    EXPECT(mlocked() == 5 * MIB);
    const pid_t child = fork();
    if (child == 0)
        pause();
    memset(at, 1, 5 * MIB);
    EXPECT(mlocked() == 5 * MIB && kill(child, SIGKILL) == 0 && wait(NULL) == child);
    EXPECT(munmap(at, MIB) == 0 && mlocked() == 4 * MIB);
    EXPECT(munlockall() == 0 && unevictable() == 0);
    EXPECT(mlockall(MCL_CURRENT | MCL_FUTURE) == 0);
    execl("/proc/self/exe", "locks", "none", NULL);
    EXPECT(0);
}

static void files(void)
{
    const int fd = open("/file", O_RDWR | O_CREAT, 0600),
              copy = open("/copy", O_RDWR | O_CREAT, 0600);
    char byte = 1;
    EXPECT(ftruncate(fd, 20 * MIB) == 0);
    char *one = map(20 * MIB, MAP_LOCKED, fd), *other = map(20 * MIB, MAP_LOCKED, fd);
    EXPECT(other != MAP_FAILED && mlocked() == 20 * MIB);
    EXPECT(munlock(other, 20 * MIB) == 0 && mlock(other, 20 * MIB) == 0);
    EXPECT(munmap(other, 20 * MIB) == 0 && mlocked() == 20 * MIB);
    EXPECT(ftruncate(fd, 3 * MIB) == 0 && mlocked() == 3 * MIB);
    one[MIB] = 1;
    EXPECT(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, MIB, MIB) == 0);
    EXPECT(mlocked() == 2 * MIB && ioctl(copy, FICLONE, fd) == 0 && mlocked() == 2 * MIB);
    one[0] = 1;
    EXPECT(read(copy, &byte, 1) == 1 && byte == 0 && mlocked() == 2 * MIB);
    EXPECT(one[MIB] == 0 && mlocked() > 2 * MIB);
}

static void bounds(void)
{
    char *at = map(40 * MIB, 0, -1);
    EXPECT(mlock(at, 40 * MIB) == -1 && errno == EAGAIN);
    EXPECT(mlockall(MCL_CURRENT) == -1 && errno == ENOMEM && unevictable() == 0);
    EXPECT(mlock(at, 30 * MIB) == 0 && mlock(at, 30 * MIB) == 0);
    EXPECT(map(2 * MIB, MAP_LOCKED, -1) == MAP_FAILED && errno == EAGAIN);
    EXPECT(mremap(at, 30 * MIB, 32 * MIB, MREMAP_MAYMOVE) == MAP_FAILED && errno == EAGAIN);
    EXPECT(mlockall(MCL_FUTURE) == 0 && sbrk(2 * MIB) == MAP_FAILED && mlocked() == 30 * MIB);
}

static void sparse(void)
{
    char *arena = mmap(NULL, 500 * MIB, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    EXPECT(mlockall(MCL_CURRENT | MCL_FUTURE) == 0);
    const long before = mlocked();
    EXPECT(mprotect(arena, MIB, PROT_READ | PROT_WRITE) == 0);
    memset(arena, 1, MIB);
    EXPECT(mlocked() == before + MIB && mlockall(MCL_FUTURE | MCL_ONFAULT) == 0);
    memset(map(500 * MIB, 0, -1), 1, MIB);
    EXPECT((mlocked() - before) / MIB == 2);
}

static void segments(void)
{
    EXPECT(shmctl(shmget(IPC_PRIVATE, 40 * MIB, 0600), SHM_LOCK, NULL) == -1 && errno == ENOMEM);
    EXPECT(setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){3 * MIB, 3 * MIB}) == 0 && setuid(1000) == 0);
    const int id = shmget(IPC_PRIVATE, 2 * MIB, 0600);
    char *at = memset(shmat(id, NULL, 0), 1, MIB);
    EXPECT(shmctl(id, SHM_LOCK, NULL) == 0 && unevictable() / MIB == 1);
    memset(at, 1, 2 * MIB);
    EXPECT(shmdt(at) == 0 && unevictable() / MIB == 2);
    EXPECT(shmctl(shmget(IPC_PRIVATE, 2 * MIB, 0600), SHM_LOCK, NULL) == -1 && errno == ENOMEM);
    EXPECT(shmctl(id, SHM_UNLOCK, NULL) == 0 && unevictable() == 0);
    EXPECT(mlockall(MCL_FUTURE) == 0 && shmat(id, NULL, 0) != MAP_FAILED && mlocked() == 2 * MIB);
    EXPECT(shmctl(id, SHM_LOCK, NULL) == 0 && shmctl(id, IPC_RMID, NULL) == 0);
}

static void none(void)
{
    EXPECT(mlocked() == 0 && unevictable() == 0);
}

int main(int count, char **arguments)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"mappings", mappings}, {"files", files},       {"bounds", bounds},
                 {"sparse", sparse},     {"segments", segments}, {"none", none}};
    for (size_t i = 0; count == 2 && i < sizeof cases / sizeof *cases; i++) {
        if (strcmp(arguments[1], cases[i].name) == 0) {
            cases[i].run();
            puts("ok");
        }
    }
    return 0;
}
