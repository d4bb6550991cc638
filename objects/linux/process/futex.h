/* The part of futex(2) that other modules need: the key of a waiting task, and its exit. */
#ifndef OBJECTS_LINUX_PROCESS_FUTEX_H
#define OBJECTS_LINUX_PROCESS_FUTEX_H

#include <stdbool.h>
#include <stdint.h>

struct task;

/* Identifies a futex word. */
struct futex_key {
    const void *where; /* a file or an address space; NULL: no futex */
    uint64_t at;
    bool private;
};

/* At exit or exec: releases robust futexes, and wakes the waiter on `clear_child_tid`. */
void futexes_leave(struct task *task);
/* Part of that: each PI futex of the task that has waiters goes to the highest one. */
void futexes_release_waiters(struct task *task);

#endif
