/* The settings of /proc/sys/vm, fs and kernel that root can change. They hold for the whole world.
 * A value that the world cannot honour is refused. */
#ifndef OBJECTS_LINUX_LIB_SYSCTL_H
#define OBJECTS_LINUX_LIB_SYSCTL_H

#include <stddef.h>
#include <stdint.h>

struct text;

/* The state has their values in this order, so add new ones at the end. */
enum sysctl {
    SYSCTL_MAX_MAP_COUNT,
    SYSCTL_FILE_MAX,
    SYSCTL_NR_OPEN,
    SYSCTL_AIO_MAX_NR,
    SYSCTL_PIPE_MAX_SIZE,
    SYSCTL_LEASE_BREAK_TIME,
    SYSCTL_EPOLL_WATCHES,
    SYSCTL_INOTIFY_EVENTS,
    SYSCTL_INOTIFY_INSTANCES,
    SYSCTL_INOTIFY_WATCHES,
    SYSCTL_MQUEUE_MSG_MAX,
    SYSCTL_MQUEUE_MSGSIZE_MAX,
    SYSCTL_MQUEUE_QUEUES_MAX,
    SYSCTL_PID_MAX,
    SYSCTL_THREADS_MAX,
    SYSCTL_MSGMAX,
    SYSCTL_MSGMNB,
    SYSCTL_MSGMNI,
    SYSCTL_SHMMAX,
    SYSCTL_SHMALL,
    SYSCTL_SHMMNI,
    SYSCTL_SEMMSL,
    SYSCTL_SEMMNS,
    SYSCTL_SEMOPM,
    SYSCTL_SEMMNI,
    /* These tune what a world does not have: swap, writeback, NUMA, strict overcommit. */
    SYSCTL_SWAPPINESS,
    SYSCTL_VFS_CACHE_PRESSURE,
    SYSCTL_DIRTY_RATIO,
    SYSCTL_DIRTY_BACKGROUND_RATIO,
    SYSCTL_DIRTY_BYTES,
    SYSCTL_DIRTY_BACKGROUND_BYTES,
    SYSCTL_DIRTY_EXPIRE_CENTISECS,
    SYSCTL_DIRTY_WRITEBACK_CENTISECS,
    SYSCTL_OVERCOMMIT_RATIO,
    SYSCTL_ZONE_RECLAIM_MODE,
    SYSCTL_NUMA_BALANCING,
    SYSCTL_KPTR_RESTRICT,
    /* Real-time scheduling. */
    SYSCTL_SCHED_RT_PERIOD_US,
    SYSCTL_SCHED_RT_RUNTIME_US,
    SYSCTL_SCHED_RR_TIMESLICE_MS,
    SYSCTL_SCHED_LEND_ALWAYS, /* for tests: a hand-off to another core at every entry */
    SYSCTL_PROTECTED_FIFOS,
    SYSCTL_PROTECTED_REGULAR,
    SYSCTL_RANDOMIZE_VA_SPACE,
};

#define SYSCTLS_MAX 64

/* procfs/ defines the table, because it needs the limits of all other directories. */
extern const struct sysctl_setting {
    const char *path;
    uint64_t initial, min, max; /* max 0: the initial value */
    unsigned (*compute)(void);  /* replaces `initial` if that depends on the world's size */
} sysctl_table[SYSCTLS_MAX];

uint64_t sysctl_get(enum sysctl setting);

/* Its file below /proc. Several in a row may share one. NULL: there is no such setting. */
const char *sysctl_path(enum sysctl setting);
/* Read and write the file whose first setting this is. -EINVAL: a value is no number or out of
 * range, and none has changed. */
void sysctl_read(enum sysctl first, struct text *text);
int64_t sysctl_write(enum sysctl first, const char *text, size_t bytes);

#endif
