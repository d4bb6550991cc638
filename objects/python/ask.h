/* Requests to the Linux layer, through prctl (objects/world/python/requests.h). */
#ifndef OBJECTS_PYTHON_ASK_H
#define OBJECTS_PYTHON_ASK_H

#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/world/python/requests.h"

/* Returns -1 and sets errno on failure. */
static inline long ask(enum python_request request, uint64_t number, const void *buffer,
                       size_t bytes)
{
    return syscall(SYS_prctl, PYTHON_CONTROL, (long)request, number, buffer, bytes);
}

#endif
