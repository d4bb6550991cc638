/* The Linux layer's only access to user memory, like Linux's uaccess.h.
 *
 * User addresses are uint64_t elsewhere, so that none is dereferenced by mistake. These functions
 * resolve them in the current task's space, fault pages in, and refuse what the program may not
 * touch, above all the world's own memory.
 *
 * Threads on other cores can change this memory at any instruction. So arguments are copied once,
 * and only the copy is examined. Large buffers are used in place, through pointers that are valid
 * until the task next waits. Their bytes are opaque, except after programs_stop_writing. Each such
 * use is listed in tests/lint/in_place. */
#ifndef OBJECTS_LINUX_MEMORY_PROGRAM_MEMORY_H
#define OBJECTS_LINUX_MEMORY_PROGRAM_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROGRAM_END 0x7ffffffff000ull /* Linux's TASK_SIZE_MAX */

/* Linux's access_ok. System calls check it first, even for an empty buffer. */
static inline bool program_could_have(uint64_t at, size_t bytes)
{
    return at < PROGRAM_END && bytes <= PROGRAM_END - at;
}

/* copy_from_user and copy_to_user. False: a bad address; a part may have been copied.
 * An aligned word of 4 or 8 bytes takes a single access. */
bool program_take(void *to, uint64_t from, size_t bytes);
bool program_give(uint64_t to, const void *from, size_t bytes);

/* Atomically replaces the aligned word if it has the value `expected`. Returns 0, -EFAULT, or
 * -EAGAIN: it has another. Then programs_stop_writing was called, so one more attempt suffices. */
int64_t program_compare_and_swap(uint64_t at, uint32_t expected, uint32_t value);

/* No program changes the buffer until the caller yields. It recalls the threads that could, so it
 * is for rare calls. The buffer is from program_read, or the Linux layer's own. */
void programs_stop_writing(const void *buffer, size_t bytes);

/* memcpy from or to memory that programs can write. The compiler cannot turn a use of the copy into
 * a second read, and a word takes a single access. */
void program_copy(void *to, const void *from, size_t bytes);

/* copy_struct_from_user: zero-fills what `reported_bytes` lacks; any excess must be zero. Returns
 * 0, -EFAULT, -E2BIG, or -EINVAL: smaller than `bytes_min`. */
int64_t program_take_growing(void *to, size_t bytes, uint64_t from, size_t reported_bytes,
                             size_t bytes_min);

/* Copies a string. Returns its length, -EFAULT, or -ENAMETOOLONG: no NUL within `bytes_max`,
 * which were all copied. */
int64_t program_take_text(char *to, uint64_t from, size_t bytes_max);

/* Access a buffer in place, reducing *bytes to its accessible prefix. NULL: there is none. An empty
 * buffer's address is not checked, so the result must not be dereferenced. */
const void *program_read(uint64_t from, size_t *bytes);
void *program_write(uint64_t to, size_t *bytes);
/* Converts a user address to a pointer, unchecked. Call space_reach on its pages first. */
void *program_pointer(uint64_t at, size_t bytes);

#endif
