/* The content of a core file: an ELF header, a program header for each mapping, notes with the
 * registers of all threads, and the memory. Pages that were never touched are holes. */
#ifndef OBJECTS_LINUX_TRACING_ELF_CORE_H
#define OBJECTS_LINUX_TRACING_ELF_CORE_H

#include <stdbool.h>

struct inode;
struct signal_info;

/* Writes the current process into the empty `file`, as far as RLIMIT_CORE, RLIMIT_FSIZE and the room
 * allow. Others run meanwhile. False: SIGKILL came. */
bool elf_core_write(struct inode *file, const struct signal_info *info);

#endif
