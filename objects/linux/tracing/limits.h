/* The bounds of this directory, with their reasons. */
#ifndef OBJECTS_LINUX_TRACING_LIMITS_H
#define OBJECTS_LINUX_TRACING_LIMITS_H

#include "objects/core/limits.h"

/* Instructions of all seccomp filters of a thread, each with a surcharge: as on Linux. */
#define SECCOMP_THREAD_INSTRUCTIONS_MAX 32768
#define SECCOMP_FILTER_SURCHARGE 4
#define SECCOMP_BYTES_MAX (16u << 20) /* in total: 64 threads with maximal filters */

/* One user can trace every thread, and nearly as many that it has not waited for. */
#define TRACEES_MAX (4ull * THREADS_PROGRAM_MAX)

#define CORE_PATTERN_BYTES 128  /* with the NUL, as on Linux */
#define CORE_SEGMENTS_MAX 65000 /* ELF counts them in 16 bits */
#define CORE_FILES_MAX 4096     /* mappings listed in NT_FILE: each needs its path */
#define CORE_STEPS_A_TURN 128   /* pages, mappings or threads written between yields */

#endif
