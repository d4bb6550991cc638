/* Requests to the Linux layer, through prctl (objects/world/python/requests.h), and its clock. */
#ifndef OBJECTS_PYTHON_ASK_H
#define OBJECTS_PYTHON_ASK_H

#include <stddef.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "objects/world/python/requests.h"

/* Returns -1 and sets errno on failure. */
static inline long ask(enum python_request request, uint64_t number, const void *buffer,
                       size_t bytes)
{
    return syscall(SYS_prctl, PYTHON_CONTROL, (long)request, number, buffer, bytes);
}

static inline long fact(enum python_fact which)
{
    return ask(PYTHON_FACT, which, NULL, 0);
}

static inline int64_t now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000ll + now.tv_nsec;
}

#endif
