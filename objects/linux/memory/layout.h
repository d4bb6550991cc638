/* Chooses where the parts of a new program go, as Linux does on x86-64: the stack at the top, the
 * mappings downwards from below it, and a position-independent program at two thirds. Sanitizers
 * rely on these ranges. Called by exec.c. */
#ifndef OBJECTS_LINUX_MEMORY_LAYOUT_H
#define OBJECTS_LINUX_MEMORY_LAYOUT_H

#include <stdint.h>

struct process;

struct layout {
    uint64_t stack_end;
    uint64_t stack_padding; /* bytes between the strings and the vectors on the stack */
    uint64_t mmap_base;
    uint64_t pie_base;
    uint64_t brk_offset; /* bytes between the program's end and its heap */
};

/* Random, unless kernel.randomize_va_space or the process's personality(2) says otherwise. */
struct layout layout_choose(const struct process *process);

#endif
