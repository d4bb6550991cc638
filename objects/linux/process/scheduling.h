/* The scheduling policy and nice value of a task (sched(7)). */
#ifndef OBJECTS_LINUX_PROCESS_SCHEDULING_H
#define OBJECTS_LINUX_PROCESS_SCHEDULING_H

#include <stdbool.h>
#include <stdint.h>

struct credentials;
struct task;

struct scheduling {
    int16_t nice;
    uint8_t policy;
    bool resets_on_fork;
};

/* At clone(2): copies the affinity mask. Copies the policy, priority and nice value, or applies
 * SCHED_RESET_ON_FORK. */
void scheduling_inherit(struct task *child, const struct task *parent);
/* Whether the current task may change the scheduling of a task with these credentials. */
bool scheduling_may_change(const struct credentials *theirs);

#endif
