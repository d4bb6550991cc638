/* Calls that must not block for ever: by a flag, or because a lock's owner has died. */
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/uio.h>

#include "said.h"

static pthread_mutex_t mutex;

static void await_bits(unsigned bits)
{
    while (((unsigned)__atomic_load_n(&mutex.__data.__lock, __ATOMIC_SEQ_CST) & bits) == 0)
        sched_yield();
}

static void *die_with_lock(void *unused)
{
    pthread_mutex_lock(&mutex);
    await_bits(FUTEX_WAITERS);
    return unused;
}

int main(void)
{
    int ends[2];
    char byte;
    const struct iovec piece = {&byte, 1};
    SAY(pipe(ends));
    SAY(vmsplice(ends[0], &piece, 1, SPLICE_F_NONBLOCK));
    SAY(preadv2(ends[0], &piece, 1, -1, RWF_NOWAIT) < 0); /* EOPNOTSUPP before Linux 6.4 */

    pthread_t owner;
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutexattr_setprotocol(&kind, PTHREAD_PRIO_INHERIT);
    SAY(pthread_mutex_init(&mutex, &kind));
    SAY(pthread_create(&owner, NULL, die_with_lock, NULL));
    await_bits(FUTEX_TID_MASK);
    SAY(pthread_mutex_lock(&mutex) == EOWNERDEAD);
    return 0;
}
