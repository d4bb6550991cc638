#include "objects/session/failures.h"

#include <stdbool.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/threads.h"

static struct failure failures[FAILURES_MAX];
static uint32_t last_order;

#define FAILURES_END (failures + FAILURES_MAX)

const struct failure *failures_next(const struct session *session, const struct failure *previous)
{
    const struct failure *next = NULL;
    for (const struct failure *failure = failures; failure < FAILURES_END; failure++) {
        bool behind = previous == NULL || failure->order > previous->order;
        if (failure->session == session && behind && (next == NULL || failure->order < next->order))
            next = failure;
    }
    return next;
}

static unsigned count(const struct session *session)
{
    unsigned found = 0;
    for (const struct failure *failure = failures; failure < FAILURES_END; failure++)
        found += failure->session == session;
    return found;
}

static struct failure *find_free(void)
{
    struct failure *failure = failures;
    while (failure < FAILURES_END && failure->session != NULL)
        failure++;
    return failure < FAILURES_END ? failure : NULL;
}

/* The oldest failure of the session (NULL: of the one that has most). */
static struct failure *find_oldest(const struct session *session)
{
    struct failure *oldest = NULL;
    unsigned most = 0;
    for (struct failure *failure = failures; failure < FAILURES_END; failure++) {
        unsigned own = session == NULL ? count(failure->session) : 1;
        bool fits = session == NULL || failure->session == session;
        if (fits &&
            (oldest == NULL || own > most || (own == most && failure->order < oldest->order))) {
            oldest = failure;
            most = own;
        }
    }
    return oldest;
}

static struct failure *of_thread(const struct thread *thread)
{
    struct failure *failure = failures;
    while (failure < FAILURES_END &&
           (failure->session != thread->session || failure->thread != thread->number))
        failure++;
    return failure < FAILURES_END ? failure : NULL;
}

static void begin(const struct thread *thread)
{
    struct failure *failure = of_thread(thread);
    if (failure == NULL && count(thread->session) == FAILURES_SESSION_MAX)
        failure = find_oldest(thread->session);
    if (failure == NULL)
        failure = find_free();
    if (failure == NULL)
        failure = find_oldest(NULL);
    failure->session = thread->session;
    failure->thread = thread->number;
    failure->order = ++last_order;
    failure->at_ns = (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
    failure->bytes = 0;
}

static void add(const struct thread *thread, const char *text, size_t bytes)
{
    struct failure *failure = of_thread(thread);
    if (failure == NULL)
        return; /* the record was evicted meanwhile */
    if (bytes > FAILURE_BYTES_MAX) {
        text += bytes - FAILURE_BYTES_MAX;
        bytes = FAILURE_BYTES_MAX;
    }
    size_t room = FAILURE_BYTES_MAX - failure->bytes, cut = bytes > room ? bytes - room : 0;
    failure->bytes -= cut;
    memmove(failure->text, failure->text + cut, failure->bytes);
    memcpy(failure->text + failure->bytes, text, bytes);
    failure->bytes += bytes;
}

void failure_keep(const struct thread *thread, const char *text, size_t bytes)
{
    begin(thread);
    add(thread, text, bytes);
}

void failures_forget(const struct session *session)
{
    for (struct failure *failure = failures; failure < FAILURES_END; failure++) {
        if (failure->session == session)
            failure->session = NULL;
    }
}
