/* Uses up all memory of its world, in several ways, beside a process that wants little. Not for
 * Linux itself, which would end others, too. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define PIECE (1ul << 20)

static char *take(void)
{
    char *piece = mmap(NULL, PIECE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return piece == MAP_FAILED ? NULL : piece;
}

static void by_touch(void)
{
    for (char *piece; (piece = take()) != NULL;)
        memset(piece, 1, PIECE);
}

static void by_calls(void)
{
    int zeros = open("/dev/zero", O_RDONLY);
    for (char *piece; (piece = take()) != NULL;)
        (void)!read(zeros, piece, PIECE);
}

/* Children share all until they write. */
static void by_forks(void)
{
    char *pieces[40];
    for (unsigned i = 0; i < 40; i++) {
        pieces[i] = take();
        if (pieces[i] == NULL)
            return;
        memset(pieces[i], 1, PIECE);
    }
    while (fork() >= 0) {
        for (unsigned i = 0; i < 40; i++)
            memset(pieces[i], 2, PIECE);
    }
    (void)pause();
}

static void by_files(void)
{
    static char text[PIECE];
    int file = open("/full", O_CREAT | O_WRONLY, 0600);
    while (write(file, text, sizeof text) > 0)
        ;
    printf("write: %s\n", strerror(errno));
    char *piece = take();
    if (piece != NULL)
        memset(piece, 1, PIECE);
    printf("a program still has memory: %d\n", piece != NULL && piece[PIECE - 1]);
    (void)unlink("/full");
    fflush(stdout);
    _exit(0);
}

/* A buffer that is larger than all memory costs no more than what is read into it. */
static void by_buffers(void)
{
    char *buffer = mmap(NULL, 1ul << 34, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    int file = open("/small", O_CREAT | O_RDWR, 0600);
    (void)!write(file, "content", 7);
    printf("read: %zd", pread(file, buffer, 1ul << 30, 0));
    printf(", behind the end: %zd\n", read(file, buffer, 1ul << 30));
    (void)unlink("/small");
    fflush(stdout);
    _exit(0);
}

/* One that has said so ends first, though it has less. */
static void beside_a_willing_one(void)
{
    int status = 0, ready[2];
    char byte = 0;
    (void)!pipe(ready);
    pid_t willing = fork();
    if (willing == 0) {
        (void)!write(open("/proc/self/oom_score_adj", O_WRONLY), "1000", 4);
        for (unsigned i = 0; i < 3; i++)
            memset(take(), 1, PIECE);
        (void)!write(ready[1], &byte, 1);
        (void)pause();
    }
    (void)!read(ready[0], &byte, 1);
    while (waitpid(willing, &status, WNOHANG) == 0) {
        memset(take(), 1, PIECE / 4);
        (void)sched_yield();
    }
    printf("the willing one: signal %d\n", WTERMSIG(status));
    fflush(stdout);
    _exit(0);
}

int main(void)
{
    static void (*const ways[])(void) = {by_touch, by_calls,   by_forks,
                                         by_files, by_buffers, beside_a_willing_one};
    int question[2], answer[2], status;
    char byte = 0;
    if (pipe(question) != 0 || pipe(answer) != 0)
        return 1;
    if (fork() == 0) { /* wants little */
        (void)close(question[1]);
        while (read(question[0], &byte, 1) == 1)
            (void)!write(answer[1], &byte, 1);
        _exit(0);
    }
    for (unsigned i = 0; i < sizeof ways / sizeof *ways; i++) {
        fflush(stdout);
        pid_t child = fork();
        if (child == 0) {
            (void)setpgid(0, 0);
            ways[i]();
            _exit(1);
        }
        (void)waitpid(child, &status, 0);
        (void)kill(-child, 9);
        printf("way %u: signal %d, status %d", i, WTERMSIG(status), WEXITSTATUS(status));
        byte = (char)('a' + i);
        (void)!write(question[1], &byte, 1);
        byte = 0;
        (void)!read(answer[0], &byte, 1);
        printf(", the other one says %c\n", byte);
    }
    return 0;
}
