/* The system call table (table.c) and its dispatcher. Each subsystem declares its handlers. */
#ifndef OBJECTS_LINUX_SYSCALLS_CALLS_H
#define OBJECTS_LINUX_SYSCALLS_CALLS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/entry/registers.h"

/* Arguments come in the registers of a C call, so a function that takes fewer, or narrower ones, is
 * called rightly all the same. */
typedef int64_t linux_call(uint64_t, uint64_t, uint64_t, uint64_t, uint64_t, uint64_t);

/* By their numbers. `answer` NULL: it is not implemented; `name` NULL: the number is unknown. */
extern const struct call {
    linux_call *answer;
    const char *name;
} calls[CALLS];

/* Write to the log which calls were made, and which of them are missing. */
void calls_report(void);
/* The name of a system call, for any number. */
const char *calls_name(uint64_t number);
/* Each call is written to the log. */
extern bool calls_traced;

#endif
