/* Corners of the calls for files and pipes. */
#include <fcntl.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/uio.h>

#include "said.h"

static char buffer[20000];

static void packets(void)
{
    const struct iovec parts[] = {{buffer, 2}, {buffer + 2, 2}, {buffer + 4, 2}};
    int ends[2], count = 0;
    SAY(pipe2(ends, O_DIRECT | O_NONBLOCK));
    SAY(fcntl(ends[0], F_GETFL));
    while (write(ends[1], "abcd", 4) == 4)
        count++;
    SAY(count == fcntl(ends[0], F_GETPIPE_SZ) / 4096);
    SAY(fcntl(ends[0], F_SETPIPE_SZ, 4096));
    SAY(read(ends[0], buffer, 1));
    SAY(read(ends[0], buffer, 99));
    SAY(readv(ends[0], parts, 1));
    SAY(readv(ends[0], parts, 3));
    puts(buffer);
    while (read(ends[0], buffer, 99) == 4)
        count--;
    SAY(count);
    SAY(write(ends[1], buffer, 5000));
    SAY(writev(ends[1], parts, 3));
    for (int i = 0; i < 4; i++)
        SAY(read(ends[0], buffer, sizeof buffer));
    SAY(fcntl(ends[1], F_SETFL, 0) + write(ends[1], buffer, 4096));
    SAY(fcntl(ends[1], F_SETFL, O_DIRECT) + write(ends[1], buffer, 7) + write(ends[1], buffer, 8));
    SAY(read(ends[0], buffer, 96));
    SAY(read(ends[0], buffer, sizeof buffer));
    SAY(read(ends[0], buffer, sizeof buffer));
    SAY(lseek(ends[0], 0, 99));
}

static volatile sig_atomic_t signals;

static void count_signal(int number)
{
    signals += number == SIGPIPE;
}

static void broken_pipe(void)
{
    int from[2], to[2];
    (void)signal(SIGPIPE, count_signal);
    SAY(pipe(from) + pipe(to));
    SAY(close(to[0]) + write(from[1], "x", 1));
    SAY(write(to[1], "", 0));
    SAY(tee(from[0], to[1], 1, 0));
    SAY(splice(from[0], NULL, to[1], NULL, 1, 0));
    SAY(signals);
}

static void access_modes(int file)
{
    struct flock lock = {.l_type = F_WRLCK};
    const int neither = open("file", O_ACCMODE | O_NOFOLLOW);
    SAY(fcntl(neither, F_GETFL));
    SAY(read(neither, buffer, 1));
    SAY(write(neither, buffer, 1));
    SAY(pread(neither, buffer, 1, 0));
    SAY(ftruncate(neither, 1));
    SAY(flock(neither, LOCK_SH));
    SAY(fcntl(neither, F_SETLK, &lock));
    SAY(mmap(NULL, 1, PROT_READ, MAP_PRIVATE, neither, 0));
    SAY(fcntl(file, F_SETLK, &lock));
    SAY(close(open("file", O_PATH)));
    SAY(fcntl(file, F_OFD_GETLK, &lock));
    SAY(lock.l_type);
    SAY(mkfifo("fifo", 0600));
    SAY(open("fifo", O_ACCMODE));
    SAY(flock(-1, 0));
    SAY(ftruncate(-1, -1));
}

static void names(void)
{
    char path[40];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", open(".", O_TMPFILE | O_RDWR, 0600));
    for (int i = 0; i < 2; i++) {
        SAY(linkat(AT_FDCWD, path, AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
        SAY(unlink("named"));
    }
    SAY(open("file/", O_PATH));
    SAY(open("file/", O_CREAT | O_RDWR, 0600));
    SAY(open("file/", O_CREAT | O_EXCL, 0600));
    SAY(open("fifo", O_DIRECTORY));
    SAY(open(".", O_CREAT | O_EXCL, 0600));
    SAY(symlink("missing", "link"));
    SAY(mkdir("link/", 0700));
    SAY(mkdir("file/.", 0700));
    SAY(link("file/", "other"));
    SAY(link("file", "other/"));
    const struct timespec invalid[2] = {{0, -1}};
    SAY(utimensat(AT_FDCWD, "missing", invalid, 0));
}

int main(void)
{
    const char *folder = enter_directory();
    const int file = open("file", O_CREAT | O_RDWR, 0600), counter = eventfd(0, 0);
    uint64_t value = 3;
    const struct iovec twice[] = {{&value, 8}, {&value, 8}};
    packets();
    broken_pipe();
    access_modes(file);
    names();
    SAY(write(file, buffer, 10));
    SAY(copy_file_range(file, &(off_t){2}, file, NULL, INT64_MAX, 0));
    SAY(copy_file_range(file, &(off_t){2}, file, NULL, SIZE_MAX, 0));
    SAY(writev(counter, twice, 2));
    SAY(read(counter, &value, 8));
    SAY(value);
    return leave_folder(folder);
}
