/* What is in a file: holes, lengths, positions, and memory that shows it. */
#include <fcntl.h>
#include <linux/falloc.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "said.h"

#define PAGE 4096l

static char page[PAGE], got[4 * PAGE];

static long bytes_of(int file)
{
    struct stat told;
    return fstat(file, &told) == 0 ? told.st_size : -1;
}

static unsigned sum(const char *data, long bytes)
{
    unsigned all = 0;
    for (long i = 0; i < bytes; i++)
        all = all * 31 + (unsigned char)data[i];
    return all;
}

static void holes(void)
{
    int file = open("holes", O_CREAT | O_RDWR, 0644);
    SAY(pwrite(file, "end", 3, 1l << 40));
    SAY(pwrite(file, page, PAGE, 100 * PAGE));
    SAY(bytes_of(file));
    SAY(lseek(file, 0, SEEK_DATA));
    SAY(lseek(file, 100 * PAGE + 5, SEEK_DATA));
    SAY(lseek(file, 100 * PAGE + 5, SEEK_HOLE));
    SAY(lseek(file, 101 * PAGE, SEEK_DATA));
    SAY(lseek(file, 1l << 41, SEEK_DATA));
    SAY(pread(file, got, 10, (1l << 40) - 4));
    printf("before the end: %d %d %d %d %s\n", got[0], got[1], got[2], got[3], got + 4);
    SAY(ftruncate(file, 100 * PAGE + 10));
    SAY(ftruncate(file, 102 * PAGE));
    SAY(pread(file, got, 2 * PAGE, 100 * PAGE));
    printf("cut and grown: %d %d, %u\n", got[9], got[10], sum(got, 2 * PAGE));
    SAY(lseek(file, 0, SEEK_END));
    SAY(lseek(file, -1000 * PAGE, SEEK_CUR));
    SAY(lseek(file, 0, 7));
    close(file);
}

static void reserved(void)
{
    int file = open("reserved", O_CREAT | O_RDWR, 0644);
    SAY(fallocate(file, 0, 10, 3 * PAGE));
    SAY(bytes_of(file));
    SAY(fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 10 * PAGE));
    SAY(bytes_of(file));
    memset(got, 'x', sizeof got);
    SAY(pwrite(file, got, 3 * PAGE, 0));
    SAY(fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 100, 2 * PAGE));
    SAY(pread(file, got, 3 * PAGE, 0));
    printf("with a hole: %c %d %d %c, %u\n", got[99], got[100], got[2 * PAGE + 99],
           got[2 * PAGE + 100], sum(got, 3 * PAGE));
    SAY(fallocate(file, FALLOC_FL_PUNCH_HOLE, 0, PAGE));
    SAY(fallocate(file, 0, -1, PAGE));
    SAY(fallocate(file, 0, 0, 0));
    close(file);
}

static void appended(void)
{
    int file = open("log", O_CREAT | O_RDWR | O_APPEND, 0644);
    SAY(write(file, "one", 3));
    SAY(lseek(file, 0, SEEK_SET));
    SAY(write(file, "two", 3));
    SAY(pwrite(file, "three", 5, 0));
    SAY(pread(file, got, 100, 0));
    printf("%.11s\n", got);
    SAY(pread(file, got, 100, -1));
    SAY(pread(file, got, 100, 11));
    SAY(write(file, nowhere, 5));
    SAY(read(file, nowhere, 5));
    SAY(pread(file, nowhere, 5, 0));
    SAY(pwrite(file, nowhere, 0, 0));
    SAY(close(file));
    SAY(write(file, "x", 1));
    file = open("log", O_RDONLY);
    SAY(write(file, "x", 1));
    SAY(ftruncate(file, 0));
    SAY(truncate("log", 3));
    SAY(truncate(".", 3));
    SAY(truncate("log", -3));
    SAY(bytes_of(file));
    close(file);
}

/* Who maps a file sees what is written, however much it grows. */
static void mapped(void)
{
    int file = open("mapped", O_CREAT | O_RDWR, 0644);
    SAY(write(file, "first", 5));
    char *shared = mmap(NULL, 4 * PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    const char *private = mmap(NULL, PAGE, PROT_READ, MAP_PRIVATE, file, 0);
    printf("%.5s %.5s\n", shared, private);
    for (int i = 0; i < 3000; i++) {
        if (write(file, page, PAGE) != PAGE)
            printf("it is full at %d\n", i);
    }
    SAY(pwrite(file, "again", 5, 0));
    printf("%.5s\n", shared);
    strcpy(shared + 2 * PAGE, "by memory");
    SAY(pread(file, got, 10, 2 * PAGE));
    printf("%s\n", got);
    SAY(ftruncate(file, PAGE));
    SAY(ftruncate(file, 4 * PAGE));
    printf("cut and grown: %d\n", shared[2 * PAGE]);
    SAY(munmap(shared, 4 * PAGE));
    close(file);
}

static void copied(void)
{
    int from = open("from", O_CREAT | O_RDWR, 0644), to = open("to", O_CREAT | O_RDWR, 0644);
    for (int i = 0; i < 40; i++) {
        memset(page, 'a' + i % 26, sizeof page);
        if (write(from, page, PAGE) != PAGE)
            return;
    }
    off_t at = 10, to_at = 5;
    SAY(sendfile(to, from, &at, 200 * PAGE));
    SAY(at);
    SAY(bytes_of(to));
    SAY(lseek(from, 39 * PAGE, SEEK_SET));
    SAY(sendfile(to, from, NULL, 200 * PAGE));
    SAY(sendfile(to, from, NULL, 200 * PAGE));
    SAY(pread(to, got, PAGE, 3 * PAGE - 20));
    printf("%u\n", sum(got, PAGE));
    at = 0;
    SAY(copy_file_range(from, &at, to, &to_at, 3 * PAGE, 0));
    printf("%ld %ld\n", at, to_at);
    at = 0;
    to_at = 100;
    SAY(copy_file_range(from, &at, from, &to_at, 3 * PAGE, 0));
    SAY(copy_file_range(from, nowhere, to, &to_at, 3 * PAGE, 0));
    SAY(copy_file_range(from, NULL, to, NULL, 3 * PAGE, 1));
    SAY(sendfile(to, from, nowhere, 5));
    SAY(ftruncate(to, 3));
    SAY(pwrite(to, "abc", 3, 0));
    SAY(lseek(to, 3, SEEK_SET));
    at = 1;
    SAY(sendfile(to, to, &at, 200001));
    SAY(pread(to, got, PAGE, 200004 - PAGE));
    printf("its own end: %ld, %u\n", bytes_of(to), sum(got, PAGE));
    close(from);
    close(to);
}

static void pieces(void)
{
    int file = open("pieces", O_CREAT | O_RDWR, 0644);
    char text[3][4] = {{0}}, abc[] = "abc", defg[] = "defg";
    struct iovec parts[3] = {{abc, 3}, {nowhere, 0}, {defg, 4}};
    SAY(pwritev(file, parts, 3, 2));
    for (int i = 0; i < 3; i++)
        parts[i] = (struct iovec){text[i], 3};
    SAY(preadv(file, parts, 3, 2));
    printf("%s %s %s\n", text[0], text[1], text[2]);
    parts[1].iov_base = nowhere;
    SAY(preadv(file, parts, 3, 2));
    SAY(pwritev(file, parts, 3, 0));
    SAY(preadv(file, nowhere, 3, 2));
    SAY(syscall(SYS_preadv, file, parts, -1, 2, 0));
    SAY(syscall(SYS_preadv, file, parts, 1025, 2, 0));
    SAY(pwritev2(file, parts, 1, 0, RWF_APPEND));
    SAY(bytes_of(file));
    close(file);
}

static void too_long(void)
{
    signal(SIGXFSZ, SIG_IGN);
    int file = open("long", O_CREAT | O_RDWR, 0644);
    struct rlimit limit = {3 * PAGE, 3 * PAGE};
    SAY(setrlimit(RLIMIT_FSIZE, &limit));
    SAY(pwrite(file, got, 2 * PAGE, 2 * PAGE));
    SAY(pwrite(file, got, 1, 3 * PAGE));
    SAY(ftruncate(file, 4 * PAGE));
    SAY(bytes_of(file));
    close(file);
}

int main(void)
{
    const char *folder = enter_directory();
    memset(page, 'p', sizeof page);
    holes();
    reserved();
    appended();
    mapped();
    copied();
    pieces();
    fflush(stdout);
    too_long();
    return leave_folder(folder);
}
