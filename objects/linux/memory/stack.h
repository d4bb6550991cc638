/* What a program finds on its stack when it begins, and how far a stack grows. */
#ifndef OBJECTS_LINUX_MEMORY_STACK_H
#define OBJECTS_LINUX_MEMORY_STACK_H

#include <stdint.h>

#include "objects/linux/memory/argv.h"
#include "objects/linux/memory/image.h"

struct process;
struct region;

struct start {
    const char *path; /* of the program, as it was named */
    struct argv argv;
    uint64_t arguments; /* so many of the texts; the others are the environment */
    struct elf_image program, loader;
};

/* Maps and fills the initial stack in the process's space, which must be entered, and records where
 * the strings are. Returns the stack pointer, or -ENOMEM. */
int64_t stack_make(struct process *process, const struct start *start, bool is_executable);

/* Whether the current task extends `stack` down to `page` by touching that. `below` is the region
 * before it, or NULL. */
bool stack_may_grow(const struct space *space, const struct region *stack,
                    const struct region *below, uint64_t page);

#endif
