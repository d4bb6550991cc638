/* Files with holes, seals of a memfd, and times before 1970. */
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "apart.h"

#define PAGE 4096
#define PUNCH (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE)

static char bytes[4 * PAGE];

static void show(int file)
{
    struct stat told;
    fstat(file, &told);
    printf("%ld bytes, %ld blocks:", told.st_size, told.st_blocks);
    for (off_t at = 0; (at = lseek(file, at, SEEK_DATA)) >= 0;) {
        printf(" %ld", at);
        at = lseek(file, at, SEEK_HOLE);
        printf("-%ld", at);
    }
    long got = pread(file, bytes, sizeof bytes, 0), set = 0;
    for (long i = 0; i < got; i++)
        set += bytes[i] != 0;
    printf(", %ld are set\n", set);
}

static void holes(void)
{
    int file = open("file", O_CREAT | O_RDWR, 0644), reader = open("file", O_RDONLY);
    memset(bytes, 1, sizeof bytes);
    SAY(write(file, bytes, sizeof bytes));
    SAY(pwrite(file, "x", 1, 1L << 40));
    show(file);
    SAY(fallocate(file, PUNCH, 10, 20));
    SAY(fallocate(file, PUNCH, PAGE - 5, PAGE + 10));
    SAY(fallocate(file, PUNCH, 3L * PAGE - 1, 2));
    show(file);
    SAY(lseek(file, PAGE + 7, SEEK_HOLE));
    SAY(lseek(file, -1, SEEK_DATA));
    SAY(lseek(file, (1L << 40) + 1, SEEK_HOLE));
    SAY(fallocate(file, PUNCH, 3L * PAGE, 1L << 50));
    show(file);
    SAY(ftruncate(file, 100));
    SAY(fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 3L * PAGE));
    show(file);
    SAY(ftruncate(file, 50));
    show(file);
    SAY(fallocate(file, FALLOC_FL_PUNCH_HOLE, 0, 1));
    SAY(fallocate(file, FALLOC_FL_COLLAPSE_RANGE, 0, PAGE));
    SAY(fallocate(file, 0, INT64_MAX, 2));
    SAY(fallocate(reader, 0, 0, 0));
    SAY(fallocate(reader, 0, 0, 1));
    /* Linux's tmpfs cannot do this in one step, as its others can. */
    if (fallocate(file, FALLOC_FL_ZERO_RANGE, 40, 100) != 0 &&
        (fallocate(file, PUNCH, 40, 100) != 0 || fallocate(file, 0, 40, 100) != 0))
        exit(1);
    show(file);
    struct stat told;
    SAY(futimens(file, (struct timespec[]){{-1, 5}, {-86400L * 365, 999999999}}));
    SAY(fstat(file, &told));
    printf("%ld %ld %ld %ld\n", told.st_atime, told.st_atim.tv_nsec, told.st_mtime,
           told.st_mtim.tv_nsec);
    SAY(fcntl(file, F_GET_SEALS));
    close(file), close(reader);
}

static int map(int file, int rights, int how)
{
    void *at = mmap(NULL, PAGE, rights, how, file, 0);
    int result = at == MAP_FAILED ? -1 : mprotect(at, PAGE, PROT_WRITE);
    return result != 0 ? result : munmap(at, PAGE);
}

static void seals(void)
{
    char name[60] = "", path[40];
    int plain = memfd_create("plain", 0), file = memfd_create("a name", MFD_ALLOW_SEALING);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    SAY(readlink(path, name, sizeof name));
    printf("%s\n", name);
    SAY(linkat(AT_FDCWD, path, AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
    SAY(fcntl(plain, F_GET_SEALS));
    SAY(fcntl(plain, F_ADD_SEALS, F_SEAL_GROW));
    SAY(fcntl(file, F_ADD_SEALS, 0x1000));
    SAY(ftruncate(file, PAGE) + fcntl(file, F_ADD_SEALS, F_SEAL_GROW));
    SAY(ftruncate(file, PAGE + 1));
    SAY(pwrite(file, "ab", 2, PAGE)); /* Linuxes differ on one that begins within */
    SAY(fallocate(file, 0, PAGE, 1));
    SAY(pwrite(file, "ab", 2, 0));
    SAY(fcntl(file, F_ADD_SEALS, F_SEAL_SHRINK));
    SAY(ftruncate(file, 1));
    SAY(open(path, O_RDWR | O_TRUNC));
    void *mapped = mmap(NULL, PAGE, PROT_READ, MAP_SHARED, file, 0);
    SAY(fcntl(file, F_ADD_SEALS, F_SEAL_WRITE));
    SAY(munmap(mapped, PAGE) + fcntl(file, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SEAL));
    SAY(pwrite(file, "ab", 2, 0));
    SAY(fallocate(file, PUNCH, 0, 1));
    SAY(map(file, PROT_WRITE, MAP_SHARED));
    SAY(map(file, PROT_READ, MAP_SHARED));
    SAY(map(file, PROT_WRITE, MAP_PRIVATE));
    SAY(fcntl(file, F_ADD_SEALS, F_SEAL_GROW));
    SAY(fcntl(file, F_GET_SEALS));
}

int main(void)
{
    const char *folder = enter_memory();
    holes();
    seals();
    return leave_memory(folder);
}
