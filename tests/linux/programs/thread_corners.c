/* Single threads: requeueing to a PI lock, pidfds, and an own umask. Also fchmodat2. Some of it
 * needs Linux 6.9, so the output is recorded. */
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>

#include "said.h"

enum { FCHMODAT2 = 452, THREAD_PIDFD = O_EXCL };

static unsigned condition, lock;
static _Atomic int thread_id, owners;

static long futex(unsigned *word, int command, long value, long second, unsigned *other)
{
    return syscall(SYS_futex, word, command | FUTEX_PRIVATE_FLAG, value, second, other, 0);
}

static void *wait_for_lock(void *unused)
{
    while (futex(&condition, FUTEX_WAIT_REQUEUE_PI, 0, 0, &lock) != 0 && errno == EAGAIN)
        continue;
    owners += (int)(lock & FUTEX_TID_MASK) == gettid();
    (void)futex(&lock, FUTEX_UNLOCK_PI, 0, 0, NULL);
    return unused;
}

static void requeue(unsigned owner)
{
    pthread_t threads[3];
    lock = owner;
    for (int i = 0; i < 3; i++)
        (void)pthread_create(&threads[i], NULL, wait_for_lock, NULL);
    while (futex(&condition, FUTEX_WAKE, 1, 0, NULL) == 0) /* EINVAL once one waits */
        (void)usleep(1000);
    for (long moved = 0; moved >= 0 && moved < 3; (void)usleep(1000))
        moved += futex(&condition, FUTEX_CMP_REQUEUE_PI, 1, 9, &lock);
    if (owner != 0) {
        SAY(lock == (owner | FUTEX_WAITERS));
        SAY(futex(&lock, FUTEX_UNLOCK_PI, 0, 0, NULL));
    }
    for (int i = 0; i < 3; i++)
        (void)pthread_join(threads[i], NULL);
    SAY(owners);
}

static void *wait_for_signal(void *set)
{
    SAY(unshare(CLONE_FS));
    (void)umask(057);
    thread_id = gettid();
    (void)sigwaitinfo(set, NULL);
    return NULL;
}

static void watch_thread(void)
{
    pthread_t thread;
    sigset_t set, pending;
    char text[200] = {0};
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGUSR1);
    (void)sigfillset(&pending);
    (void)sigprocmask(SIG_BLOCK, &pending, NULL);
    (void)pthread_create(&thread, NULL, wait_for_signal, &set);
    while (thread_id == 0)
        (void)usleep(1000);
    (void)snprintf(text, sizeof text, "/proc/self/task/%d/status", thread_id);
    SAY(read(open(text, O_RDONLY), text, 199) > 0 && strstr(text, "Umask:\t0057") != NULL);
    struct pollfd end = {(int)syscall(SYS_pidfd_open, thread_id, THREAD_PIDFD), POLLIN, 0};
    SAY(poll(&end, 1, 0));
    for (int scope = 0; scope < 4; scope++) {
        SAY(syscall(SYS_pidfd_send_signal, end.fd, SIGUSR2, NULL, scope));
        SAY(sigpending(&pending) == 0 && sigismember(&pending, SIGUSR2));
    }
    SAY(syscall(SYS_pidfd_send_signal, end.fd, SIGUSR1, NULL, 0));
    SAY(poll(&end, 1, -1));
    (void)pthread_join(thread, NULL);
}

int main(void)
{
    const char *folder = enter_directory();
    struct stat state;
    SAY(futex(&lock, FUTEX_WAIT_REQUEUE_PI, 0, 0, &lock));
    SAY(futex(&condition, FUTEX_WAIT_REQUEUE_PI, 1, 0, &lock));
    SAY(futex(&condition, FUTEX_WAIT_REQUEUE_PI, 0, (long)&(struct timespec){0}, &lock));
    SAY(futex(&condition, FUTEX_CMP_REQUEUE_PI, 2, 0, &lock));
    SAY(futex(&condition, FUTEX_WAKE | FUTEX_CLOCK_REALTIME, 1, 0, NULL));
    requeue(0);
    requeue((unsigned)gettid());
    watch_thread();
    SAY(symlink(".", "link"));
    SAY(syscall(FCHMODAT2, AT_FDCWD, "link", 0700, AT_SYMLINK_NOFOLLOW));
    SAY(syscall(FCHMODAT2, AT_FDCWD, "link", 0700, 1));
    SAY(syscall(FCHMODAT2, open(".", O_PATH), "", 0710, AT_EMPTY_PATH));
    SAY(stat(".", &state) == 0 && state.st_mode == (S_IFDIR | 0710));
    return leave_folder(folder);
}
