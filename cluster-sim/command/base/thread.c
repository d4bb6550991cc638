#include "cluster-sim/command/base/thread.h"

#include <signal.h>
#include <stdint.h>
#include <unistd.h>

bool thread_begin(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool begun = pthread_create(thread, NULL, run, context) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return begun;
}

void thread_wake(int wake)
{
    const uint64_t one = 1;
    if (write(wake, &one, sizeof one) < 0) {
        return; /* it is awake already */
    }
}
