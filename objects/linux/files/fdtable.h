/* File descriptor tables; `number` means a descriptor. The lowest free one is allocated without a
 * full scan. A table grows on demand, so that fork copies little. */
#ifndef OBJECTS_LINUX_FILES_FDTABLE_H
#define OBJECTS_LINUX_FILES_FDTABLE_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct process;

/* A member of struct process; zeros: nothing is open. */
struct fdtable {
    struct fdtable_entry *first;
    int32_t room;
    int32_t free; /* no lower descriptor is free */
};

/* NULL: not open. */
struct file *number_file(const struct process *process, int number);
/* The next number in use from `number` on, or -1. */
int number_next(const struct process *process, int number);
/* FD_CLOEXEC. */
bool number_closes(const struct process *process, int number);
void number_set_closes(struct process *process, int number, bool closes);

/* Install the file at the lowest free descriptor >= `least`, or at the unused `number`. Both take
 * the reference, unless they return -errno. */
int64_t number_give(struct process *process, struct file *file, int least, bool closes);
int64_t number_set(struct process *process, int number, struct file *file, bool closes);
/* Frees the descriptor and returns its reference. NULL: not open. */
struct file *number_take(struct process *process, int number);

/* The table in use, which may be shared (namespaces/context.h). */
const struct fdtable *fdtable_of(const struct process *process);
/* NULL: not open. */
struct file *fdtable_file(const struct fdtable *table, int number);
/* Initializes `table` as a copy. False: out of memory or file references; it is then empty. */
bool fdtable_copy(struct fdtable *table, const struct fdtable *from);
/* All files must be closed first. */
void fdtable_free(struct process *process);

#endif
