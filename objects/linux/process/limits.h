/* Bounds of processes and of what they share, each with its reason. Threads have theirs in
 * objects/core/world_bounds.h: the library needs to know it, too. `ulimit` shows those that Linux
 * has. */
#ifndef OBJECTS_LINUX_PROCESS_LIMITS_H
#define OBJECTS_LINUX_PROCESS_LIMITS_H

#include <assert.h>

#include "objects/core/limits.h"

#define PROCESSES_MAX 4096   /* of a large world: fork, exit and wait visit all */
#define PROCESSES_STATIC 512 /* of a small one (objects/core/table.h) */
#define IDS_SEARCHED_MAX 64  /* in a longer table, a lookup tries where it found the id last */
#define PLACES_KEPT 8        /* of both: programs leave them to who comes from outside to help */
#define PLACES_KEPT_BY_SESSIONS 24 /* of threads: what sessions start leaves some to new ones */
/* A session that has so many threads leaves more, for the threads of others. */
#define PLACES_OF_SESSION 48
#define PLACES_KEPT_BY_LARGE_SESSIONS 40
#define FILES_DEFAULT \
    4096                  /* the soft RLIMIT_NOFILE: some programs close each descriptor below it */
#define FILES_MAX 1048576 /* the hard one, as on Linux; such a table takes 16 MiB */
#define SIGNALS_QUEUED_MAX \
    4096 /* of a process, or of a task, that nobody took yet: 150 bytes each */
/* Real-time signals that wait in the whole world: 5 MB. A process or task may have a few whatever
 * others do, as the C library's threads depend on them. */
#define SIGNALS_ALL_MAX 32768
#define SIGNALS_SURE 8
#define SIGNALS_A_TURN 32          /* that a task takes at once: each is a search of its queue */
#define COPY_PAGES_A_TURN 256      /* of another process's memory */
#define GROUPS_MAX 32              /* of a task, besides its own: they are copied with each fork */
#define GROUP_LIST_MAX 1024        /* with those kept apart; a Unix socket copies its peer's */
#define ROBUST_LOCKS_MAX 2048      /* that an ended thread held: Linux looks at so many, too */
#define SHARES_MAX 64              /* users whose use of the processor is remembered at a time */
#define TURN_NS 10000000ull        /* for which a task computes while others want to */
#define TURN_ALONE_NS 100000000ull /* ... while none does */
/* Others have computed for half of what the kernel allows an epoch; closing one may take a pause. */
#define TURN_EPOCH_NS 50000000ull
#define TURN_PAUSE_NS 8000000ull
#define TURN_FIRST_NS 1000000ull /* likewise, among those that come first */
#define TURN_BRIEF_NS 250000ull  /* of a throttled writer, which dirties a small batch in it */

#define PID_MAX 4194303    /* below /proc/sys/kernel/pid_max */
#define PID_MAX_MIN 32768  /* of that setting: tasks, groups and sessions leave some ids free */
#define THREADS_MAX_MIN 20 /* of kernel.threads-max, as on Linux */
#define PID_AFTER_WRAP 300 /* the lowest that is used again, as on Linux */

static_assert(PROCESSES_MAX <= THREADS_PROGRAM_MAX, "each process has a thread");

#endif
