/* Tracing system calls. Each returns a result, or a negative error number. */
#ifndef OBJECTS_LINUX_TRACING_CALLS_H
#define OBJECTS_LINUX_TRACING_CALLS_H

#include <stdint.h>

int64_t linux_ptrace(uint64_t request, int id, uint64_t at, uint64_t data);
int64_t linux_seccomp(uint32_t operation, uint32_t flags, uint64_t argument);

#endif
