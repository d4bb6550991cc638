/* Finds the address spaces in which one thread could write code that another executes. An emulator
 * may run stale code if the two are on different cores (ABI_CORES_STALE_CODE), so both stay on
 * core 0.
 *
 * Nothing is tracked until the scheduler first asks. A space keeps its mark until it ends. */
#ifndef OBJECTS_LINUX_MEMORY_WRITABLE_CODE_H
#define OBJECTS_LINUX_MEMORY_WRITABLE_CODE_H

#include <stdbool.h>

struct inode;
struct region;
struct space;

/* Whether the space's threads must stay on core 0. Either it has several threads and a mapping that
 * is writable and executable, or it writes or executes a file that is mapped both ways, by any
 * spaces. `has_threads`: the asking process has more than one. */
bool writable_code_pins(const struct space *space, bool has_threads);

/* Call when the region has been added or has new rights, before its pages get them. Recalls the
 * threads of the spaces that it marks. */
void writable_code_note_region(struct space *space, const struct region *region);
/* Call before the Linux layer writes to a file. Recalls the threads that may be executing it. */
void writable_code_note_write(const struct inode *inode);

#endif
