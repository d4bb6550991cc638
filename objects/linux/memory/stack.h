/* A program's initial stack (arguments, environment, auxiliary vector), and stack growth. */
#ifndef OBJECTS_LINUX_MEMORY_STACK_H
#define OBJECTS_LINUX_MEMORY_STACK_H

#include <stdint.h>

#include "objects/linux/memory/argv.h"
#include "objects/linux/memory/image.h"
#include "objects/linux/memory/layout.h"

struct process;
struct region;

struct start {
    const char *path; /* as passed to execve(2) */
    struct argv argv;
    uint64_t arguments; /* argc; the remaining strings are the environment */
    struct elf_image program, loader;
};

/* Maps and fills the initial stack in the process's space, which must be entered, and records where
 * the strings are. Returns the stack pointer, or -ENOMEM. */
int64_t stack_make(struct process *process, const struct start *start, const struct layout *layout,
                   bool is_executable);

/* An address in the initial stack, above all its frames. */
uint64_t stack_start(const struct process *process);

/* Whether a fault at `page` may extend `stack`. `below` is the preceding region, or NULL. */
bool stack_may_grow(const struct space *space, const struct region *stack,
                    const struct region *below, uint64_t page);

#endif
