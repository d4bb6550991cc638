/* A signal to a process group also reaches the child that a member is creating, and a signal to the
 * member alone does not. The member has so many page tables that others run during its fork(2). */
#include <err.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TABLES = 600, TABLE_COVERS = 2 << 20, ROUNDS = 10 };
enum { CHILD_MISSED = 10, CHILD_HANDLED, CHILD_INHERITED };

static volatile sig_atomic_t handled_by;

static void handle(int number)
{
    (void)number;
    handled_by = getpid();
}

/* Forks right after it has written to `started`. The end of `sent` follows the signal. */
static _Noreturn void run_member(int started, int sent)
{
    char byte;
    int status;
    if (setpgid(0, 0) != 0 || write(started, "", 1) != 1)
        err(1, "start a member");
    const pid_t child = fork();
    if (child < 0 || read(sent, &byte, 1) != 0)
        err(1, "fork");
    if (child == 0 && handled_by == 0)
        _exit(CHILD_MISSED);
    if (child == 0)
        _exit(handled_by == getpid() ? CHILD_HANDLED : CHILD_INHERITED);
    if (waitpid(child, &status, 0) != child || handled_by != getpid())
        errx(1, "the member has missed the signal");
    _exit(WEXITSTATUS(status));
}

/* Returns the exit status of the member's child. */
static int signal_member(bool whole_group)
{
    int started[2], sent[2], status;
    char byte;
    if (pipe(started) != 0 || pipe(sent) != 0)
        err(1, "pipe");
    const pid_t member = fork();
    if (member == 0 && close(sent[1]) == 0)
        run_member(started[1], sent[0]);
    if (member < 0 || read(started[0], &byte, 1) != 1 ||
        kill(whole_group ? -member : member, SIGINT) != 0 || close(sent[1]) != 0 ||
        waitpid(member, &status, 0) != member || WEXITSTATUS(status) < CHILD_MISSED)
        err(1, "signal a member");
    close(sent[0]);
    close(started[0]);
    close(started[1]);
    return WEXITSTATUS(status);
}

/* Only the first thread blocks SIGCHLD, so this one's child ends unnoticed. */
static void *await_child(void *signals)
{
    struct epoll_event event;
    (void)pthread_sigmask(SIG_UNBLOCK, signals, NULL);
    const int events = epoll_create1(0);
    const pid_t child = fork();
    if (child == 0)
        _exit(usleep(10000));
    printf("a wait beside an ignored SIGCHLD returns %d\n", epoll_wait(events, &event, 1, 200));
    (void)waitpid(child, NULL, 0);
    return NULL;
}

static void fork_in_thread(void)
{
    pthread_t thread;
    sigset_t signals;
    if (sigemptyset(&signals) != 0 || sigaddset(&signals, SIGCHLD) != 0 ||
        pthread_sigmask(SIG_BLOCK, &signals, NULL) != 0 ||
        pthread_create(&thread, NULL, await_child, &signals) != 0 ||
        pthread_join(thread, NULL) != 0)
        errx(1, "fork in a thread");
}

int main(void)
{
    const size_t bytes = (size_t)TABLES * TABLE_COVERS;
    char *all = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (all == MAP_FAILED || signal(SIGINT, handle) == SIG_ERR)
        err(1, "set up");
    (void)madvise(all, bytes, MADV_NOHUGEPAGE);
    for (size_t at = 0; at < bytes; at += TABLE_COVERS)
        all[at] = 1;
    int missed = 0, handled = 0;
    for (int round = 0; round < ROUNDS; round++) {
        missed += signal_member(true) == CHILD_MISSED;
        handled += signal_member(false) == CHILD_HANDLED;
    }
    printf("children that missed their group's signal: %d\n", missed);
    printf("children that got their parent's signal: %d\n", handled);
    fork_in_thread();
    return 0;
}
