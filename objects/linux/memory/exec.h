/* Programs take the place of what a process runs. */
#ifndef OBJECTS_LINUX_MEMORY_EXEC_H
#define OBJECTS_LINUX_MEMORY_EXEC_H

#include <stdint.h>

struct inode;
struct process;
struct registers;

/* For the personality itself: the program of `path`, or of `node` if it is not NULL; `registers` are
 * those that it begins with. 0, or a negative error number: then the process is as it was, or it
 * ends. */
int64_t exec_load(struct process *process, struct inode *inode, const char *path,
                  const char *const *arguments, const char *const *environment,
                  struct registers *registers);

#endif
