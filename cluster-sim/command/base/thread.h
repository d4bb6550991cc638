/* Worker threads of the background process, which keep disk I/O out of its event loop. They share
 * only what each module's lock guards, and signal completion on the eventfd `wake`. */
#ifndef EIDOLON_COMMAND_THREAD_H
#define EIDOLON_COMMAND_THREAD_H

#include <pthread.h>
#include <stdbool.h>

#include "include/status.h"

/* Start `run` in a thread with signals blocked. False: it cannot be created. */
MUST_CHECK bool thread_begin(pthread_t *thread, void *(*run)(void *context), void *context);

/* Wake the event loop to collect a thread's results. */
void thread_wake(int wake);

#endif
