/* Side tables: a module's private per-task or per-process arrays. They cover the static slots
 * (objects/core/table.h). A dynamically allocated slot has its entries appended to it. */
#ifndef OBJECTS_LINUX_PROCESS_SIDE_TABLE_H
#define OBJECTS_LINUX_PROCESS_SIDE_TABLE_H

#include "objects/linux/process/task.h"

struct added_task {
    struct task task;
    uint64_t account[10], throttle[3], lead_ns, spared_writes;
    struct seccomp_filter *filter;
    struct tracee *tracee;
    uint64_t reserved[4];
};

struct added_process {
    struct process process;
    uint64_t account[25];
    uint64_t reserved[4];
};

/* A pointer to the entry. It does not compile if `member` is too small for it. */
#define TASK_ENTRY(array, task, member) \
    SIDE_ENTRY(array, task_index(task), ((struct added_task *)(uintptr_t)(task))->member)
#define PROCESS_ENTRY(array, process, member) \
    SIDE_ENTRY(array, process_index(process), \
               ((struct added_process *)(uintptr_t)(process))->member)

#define SIDE_ENTRY(array, index, room)                                                      \
    ((void)sizeof(char[sizeof(__typeof__(room)) >= sizeof(__typeof__(*(array))) ? 1 : -1]), \
     (index) < sizeof(array) / sizeof(__typeof__(*(array)))                                 \
         ? &(array)[index]                                                                  \
         : (__typeof__(&*(array)))(void *)&(room))

#endif
