/* The numbers by which a process names its open files.
 *
 * The lowest that is free is given next, as on Linux, without a look at all others. A table has room
 * for as many as the process used, so that a fork copies no more. */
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
    int32_t free; /* none below is */
};

/* The file of a number. NULL: it has none. */
struct file *number_file(const struct process *process, int number);
/* The next number in use from `number` on, or -1. */
int number_next(const struct process *process, int number);
/* An execve closes it. */
bool number_closes(const struct process *process, int number);
void number_set_closes(struct process *process, int number, bool closes);

/* Give the file a number, and take its reference: the lowest free one from `least` on, or just that
 * one, which has no file. A negative error number: nothing was taken. */
int64_t number_give(struct process *process, struct file *file, int least, bool closes);
int64_t number_set(struct process *process, int number, struct file *file, bool closes);
/* The number is free; the reference is the caller's. NULL: it had none. */
struct file *number_take(struct process *process, int number);

/* The one that it uses: see namespaces/context.h. */
const struct fdtable *fdtable_of(const struct process *process);
/* NULL: the number has none. */
struct file *fdtable_file(const struct fdtable *table, int number);
/* A new table has the same files. False: there is no memory, and it has none. */
bool fdtable_copy(struct fdtable *table, const struct fdtable *from);
/* Once all files are closed. */
void fdtable_free(struct process *process);

#endif
