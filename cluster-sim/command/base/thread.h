/* Threads of the background process: each waits for a disk, so that its event loop never does.
 *
 * They share nothing with the loop but what each module's lock guards, and tell it of what they
 * have done by writing to `wake` (an eventfd). */
#ifndef EIDOLON_COMMAND_THREAD_H
#define EIDOLON_COMMAND_THREAD_H

#include <pthread.h>
#include <stdbool.h>

#include "include/status.h"

/* Begin `run` with `context`; signals stay with the caller. False: the system gives no thread. */
MUST_CHECK bool thread_begin(pthread_t *thread, void *(*run)(void *context), void *context);

/* Let the event loop look after what a thread has done. */
void thread_wake(int wake);

#endif
