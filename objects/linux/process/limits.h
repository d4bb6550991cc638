/* Limits of processes, with their reasons. Thread limits are in objects/core/world_bounds.h,
 * because objects/core needs them too. `ulimit` shows those that Linux has. */
#ifndef OBJECTS_LINUX_PROCESS_LIMITS_H
#define OBJECTS_LINUX_PROCESS_LIMITS_H

#include <assert.h>

#include "objects/core/limits.h"

#define PROCESSES_MAX 4096         /* in a large world: fork, exit and wait scan all */
#define PROCESSES_STATIC 512       /* in a small world (objects/core/table.h) */
#define IDS_SEARCHED_MAX 64        /* in a longer table, a lookup tries a cached index first */
#define PLACES_KEPT 8              /* process and thread slots reserved for new logins */
#define PLACES_KEPT_BY_SESSIONS 24 /* thread slots that sessions leave for new ones */
/* A session with this many threads must leave more slots free. */
#define PLACES_OF_SESSION 48
#define PLACES_KEPT_BY_LARGE_SESSIONS 40
#define FILES_DEFAULT 4096      /* soft RLIMIT_NOFILE: some programs close all below it */
#define FILES_MAX 1048576       /* the hard one, as on Linux; such a table takes 16 MiB */
#define SIGNALS_QUEUED_MAX 4096 /* pending per process or task: 150 bytes each */
/* Pending real-time signals in the whole world: 10 MB. Each process or task is guaranteed a few,
 * because the C library's threads depend on them. */
#define SIGNALS_ALL_MAX 65536
#define SIGNALS_SURE 8
#define SIGNALS_A_TURN 32          /* delivered between yields: each searches the queue */
#define COPY_PAGES_A_TURN 256      /* another process's pages copied between yields */
#define GROUPS_MAX 32              /* supplementary groups stored inline: fork copies them */
#define GROUP_LIST_MAX 1024        /* all supplementary groups; a Unix socket copies its peer's */
#define ROBUST_LOCKS_MAX 2048      /* Linux's ROBUST_LIST_LIMIT */
#define SHARES_MAX 64              /* users, and their nice levels, tracked at once */
#define TURN_NS 10000000ull        /* time slice while other tasks are runnable */
#define TURN_ALONE_NS 100000000ull /* time slice of a task that runs alone */
/* After ordinary tasks compute for half of the kernel's epoch limit, close the epoch in a gap of
 * TURN_PAUSE_NS before the next real-time thread. */
#define TURN_EPOCH_NS 50000000ull
#define TURN_PAUSE_NS 8000000ull
#define TURN_FIRST_NS 1000000ull /* time slice among control tasks */
#define TURN_BRIEF_NS 250000ull  /* a throttled writer's slice: one small batch */

/* Sharing tables (shortage.h). For each free process, thread or TCP socket, a user may hold one,
 * and one more for each 256 of the table. So others find about 200, or 1/17 of a large table. */
#define SHORTAGE_ENTRIES_PER_WEIGHT 256
#define SHORTAGE_WEIGHT_MAX 16
#define SHORTAGE_HOLDERS 8 /* users whose count is remembered, for each table */
/* A shortage ends 1/32 of the limit below what one user may hold, so that it does not come and go
 * with each call of a program that keeps trying. */
#define SHORTAGE_RELIEF_SHARE 32

/* Lending (balance.h). Under emulation, a hand-off costs each busy core 100 to 200 us. */
#define ENTRY_COST_US 200
#define LOAN_COST_US 300         /* in addition, so that loans are rare where they barely pay */
#define CREDIT_US_MAX 3200       /* a burst of 16 entries keeps a task on core 0, */
#define DEBT_US_MAX 10000        /* ... and one quiet time slice makes up for any burst */
#define FUTILE_LOAN_NS 50000     /* a shorter loan has gained nothing, */
#define FUTILE_LOAN_COST_US 1000 /* ... so it must be rare */
#define LOAN_RETRY_NS 2000000ull /* after the kernel has refused one */
#define LOAN_POLL_NS 50000000ull /* between looks at loans that nobody waits for */
#define LOAN_CHARGE_NS 1000000   /* each charge searches the run queue */
#define LOAN_PAGES_MAX 512       /* dirtied before throttling counts them: half an epoch */
/* How far a lent thread may fall behind all waiting ones in CPU time, and be owed for it. */
#define LOAN_LAG_NS (2 * TURN_NS)
#define CPUS_SHORT_NS 4000000000ull /* of waiting for a core, before `status` suggests more */

#define RT_PRIORITY_MAX 99
#define CONTROL_PRIORITY 50 /* of control tasks: programs can choose to be above or below */
#define RT_PERIOD_US 1000000
/* Linux's default is the maximum: no reboot would end a loop that left no time for a login. */
#define RT_RUNTIME_US_MAX 950000
#define RT_RUNTIME_US_MIN 100000
#define CONTROL_RUNTIME_US 875000     /* control tasks leave an eighth */
#define RT_THROTTLED_NS 2500000ull    /* ordinary threads get their share in such pieces */
#define RT_CHARGE_NS_MAX 100000000ull /* of a longer turn, most was a snapshot or a failover */
#define RR_TIMESLICE_MS 100           /* as on Linux */
#define RR_TIMESLICE_MS_MAX 1000000   /* fits into 32 bits as microseconds */

#define PID_MAX 4194303    /* below /proc/sys/kernel/pid_max */
#define PID_MAX_MIN 32768  /* lowest pid_max: some ids always remain free */
#define THREADS_MAX_MIN 20 /* lowest kernel.threads-max, as on Linux */
#define PID_AFTER_WRAP 300 /* Linux's RESERVED_PIDS */

#define OUTAGE_EVENTS_MAX 16u             /* killed processes that get an event of their own */
#define OUTAGE_COMMIT_POLL_NS 20000000ull /* while those events wait for a commit */

static_assert(PROCESSES_MAX <= THREADS_PROGRAM_MAX, "each process has a thread");

#endif
