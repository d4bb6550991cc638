/* The scheduling policy and nice value of a task (sched(7)). */
#ifndef OBJECTS_LINUX_PROCESS_SCHEDULING_H
#define OBJECTS_LINUX_PROCESS_SCHEDULING_H

#include <stdbool.h>
#include <stdint.h>

struct credentials;

struct scheduling {
    int16_t nice;
    uint8_t policy;
    bool resets_on_fork;
};

struct scheduling scheduling_of_child(const struct scheduling *parent);
/* Whether the current task may change the scheduling of a task with these credentials. */
bool scheduling_may_change(const struct credentials *theirs);

#endif
