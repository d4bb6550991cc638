/* The only way from the personality to a program's memory.
 *
 * What a program names as an address is a number (uint64_t) in all other code, so that nobody uses
 * it by mistake. These functions look it up in the space of the task that the personality works for,
 * bring pages that are missing, and refuse what the program may not touch: the world's own memory
 * above all.
 *
 * Arguments are copied once, before anything is decided by them: other threads may change them while
 * the call waits. Large buffers are used in place, by pointers that hold until the task waits next. */
#ifndef OBJECTS_LINUX_MEMORY_PROGRAM_MEMORY_H
#define OBJECTS_LINUX_MEMORY_PROGRAM_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROGRAM_END 0x7ffffffff000ull /* no program has memory from there on */

/* Could this buffer be a program's? Calls ask before they do anything with it, also if it is empty. */
static inline bool program_could_have(uint64_t at, size_t bytes)
{
    return at < PROGRAM_END && bytes <= PROGRAM_END - at;
}

/* Copy all, or say false: some of it cannot be read, or written. Then a part may have been copied. */
bool program_take(void *to, uint64_t from, size_t bytes);
bool program_give(uint64_t to, const void *from, size_t bytes);

/* A structure that grows with Linux's versions, of which the program has `reported_bytes`: what it lacks
 * is zeros, what it has more has to be. 0, -EFAULT, -E2BIG, or -EINVAL: it is below `bytes_min`. */
int64_t program_take_growing(void *to, size_t bytes, uint64_t from, size_t reported_bytes,
                             size_t bytes_min);

/* A text up to its zero, which is copied, too. Returns its length; -EFAULT; -ENAMETOOLONG: there is no
 * zero in the first `bytes_max` bytes. */
int64_t program_take_text(char *to, uint64_t from, size_t bytes_max);

/* A buffer in place. *bytes is what is wanted, and becomes how much of it can be used in one piece:
 * less where the rest cannot be read, or written. NULL: nothing can. Of no bytes at all it is an
 * address that nobody may use, and no error. */
const void *program_read(uint64_t from, size_t *bytes);
void *program_write(uint64_t to, size_t *bytes);
/* Where the Linux layer sees a range of the entered space whose pages were reached. */
void *program_pointer(uint64_t at, size_t bytes);

#endif
