/* seccomp(2): a thread restricts its own system calls, and those of all that it creates.
 *
 * Filters form a tree: each points to the one installed before it, and threads share them. A call
 * that the filters allow whatever its arguments are costs one bit test from its second time on. */
#ifndef OBJECTS_LINUX_TRACING_SECCOMP_H
#define OBJECTS_LINUX_TRACING_SECCOMP_H

#include <stdint.h>

struct task;

enum seccomp_verdict {
    SECCOMP_ALLOWS,
    SECCOMP_REFUSES, /* the call's result is in rax */
    SECCOMP_ASKS_TRACER,
};

/* Judges the call `number` with the current task's registers. Does not return if that kills the
 * task. *message is for the tracer. */
enum seccomp_verdict seccomp_judge(struct task *task, int number, uint16_t *message);

/* `child` gets the mode and the filters of the current task. */
void seccomp_inherit(struct task *child);
/* The task ends. */
void seccomp_release(struct task *task);
unsigned seccomp_filter_count(const struct task *task);

/* PR_SET_SECCOMP. */
int64_t seccomp_set_mode(uint64_t mode, uint64_t program);

#endif
