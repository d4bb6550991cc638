/* Locks of a file: whose they are, what they join and cut, and who waits for whom. */
#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "said.h"

static int file;

static long lock(int command, short type, long first, long bytes)
{
    struct flock lock = {.l_type = type, .l_start = first, .l_len = bytes};
    long result = fcntl(file, command, &lock);
    if (command == F_GETLK && result == 0 && lock.l_type != F_UNLCK)
        printf("  %s %ld to %ld\n", lock.l_type == F_WRLCK ? "written" : "read", lock.l_start,
               lock.l_len == 0 ? -1 : lock.l_start + lock.l_len);
    return result;
}

/* What another process finds. */
static void look(const char *when)
{
    printf("%s:\n", when);
    fflush(stdout);
    if (fork() == 0) {
        for (long at = 0; at < 60; at += 10)
            lock(F_GETLK, F_WRLCK, at, 10);
        fflush(stdout);
        _exit(0);
    }
    wait(NULL);
}

static void ranges(void)
{
    SAY(lock(F_SETLK, F_WRLCK, 0, 10));
    SAY(lock(F_SETLK, F_WRLCK, 20, 10));
    SAY(lock(F_SETLK, F_WRLCK, 10, 10));
    look("joined");
    SAY(lock(F_SETLK, F_RDLCK, 12, 6));
    look("cut");
    SAY(lock(F_SETLK, F_UNLCK, 5, 20));
    look("unlocked amid");
    SAY(lock(F_SETLK, F_WRLCK, 40, 0));
    look("to the end");
    SAY(lock(F_SETLK, F_WRLCK, 10, -20));
    SAY(lock(F_SETLK, F_WRLCK, 10, -10));
    SAY(lock(F_SETLK, 7, 0, 0));
    SAY(fcntl(file, F_SETLK, nowhere));
    SAY(close(dup(file)));
    look("closed once");
}

/* Each has one and wants the other's. The one who asks last is told so. */
static void circle(void)
{
    int ends[2];
    char byte = 0;
    SAY(pipe(ends));
    SAY(lock(F_SETLK, F_WRLCK, 0, 1));
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        lock(F_SETLK, F_WRLCK, 1, 1);
        if (write(ends[1], &byte, 1) != 1)
            _exit(9);
        long result = lock(F_SETLKW, F_WRLCK, 0, 1);
        _exit(result == 0 ? 0 : errno);
    }
    SAY(read(ends[0], &byte, 1));
    usleep(200000); /* until it waits: nothing tells that */
    SAY(lock(F_SETLKW, F_WRLCK, 1, 1));
    SAY(lock(F_SETLK, F_UNLCK, 0, 1));
    int status = 1;
    wait(&status);
    printf("the other one: %d\n", WEXITSTATUS(status));
}

static void of_files(void)
{
    int other = open("file", O_RDWR);
    SAY(flock(file, LOCK_SH));
    SAY(flock(other, LOCK_SH | LOCK_NB));
    SAY(flock(other, LOCK_EX | LOCK_NB));
    SAY(flock(file, LOCK_EX | LOCK_NB));
    SAY(flock(other, LOCK_SH | LOCK_NB));
    SAY(flock(file, LOCK_UN));
    SAY(flock(other, LOCK_SH | LOCK_NB));
    SAY(flock(other, 77));
    struct flock wanted = {.l_type = F_WRLCK, .l_len = 10};
    SAY(fcntl(other, F_OFD_SETLK, &wanted));
    SAY(fcntl(file, F_OFD_SETLK, &wanted));
    SAY(fcntl(file, F_SETLK, &wanted));
    SAY(close(other));
    SAY(fcntl(file, F_OFD_SETLK, &wanted));
}

int main(void)
{
    const char *folder = enter_directory();
    file = open("file", O_CREAT | O_RDWR, 0644);
    ranges();
    circle();
    of_files();
    close(file);
    return leave_folder(folder);
}
