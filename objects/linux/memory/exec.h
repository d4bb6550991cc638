/* Replaces a process's program, as execve(2) does. */
#ifndef OBJECTS_LINUX_MEMORY_EXEC_H
#define OBJECTS_LINUX_MEMORY_EXEC_H

#include <stdint.h>

struct inode;
struct process;
struct registers;

/* Starts a program without a system call, like Linux's kernel_execve: loads `inode`, or `path` if
 * that is NULL, and sets the initial `registers`. Returns 0 or -errno; after an error the process
 * is unchanged or exiting. */
int64_t exec_load(struct process *process, struct inode *inode, const char *path,
                  const char *const *arguments, const char *const *environment,
                  struct registers *registers);

#endif
