/* The path, default and range of each writable setting in /proc/sys (lib/sysctl.h). */
#include "objects/core/abi_calls.h"
#include "objects/linux/events/limits.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/ipc/limits.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/process/limits.h"

static unsigned initial_epoll_watches(void)
{
    const uint64_t count = abi_info()->memory_bytes / PAGE_BYTES;
    return count < EPOLL_WATCHES_MIN   ? EPOLL_WATCHES_MIN
           : count < EPOLL_WATCHES_MAX ? (unsigned)count
                                       : EPOLL_WATCHES_MAX;
}

const struct sysctl_setting sysctl_table[SYSCTLS_MAX] = {
    [SYSCTL_MAX_MAP_COUNT] = {.path = "sys/vm/max_map_count", REGIONS_MAX, 1024, REGIONS_ALL_MAX},
    [SYSCTL_FILE_MAX] = {.path = "sys/fs/file-max", 1048576, 0, INT64_MAX},
    [SYSCTL_NR_OPEN] = {.path = "sys/fs/nr_open", FILES_MAX, FILES_DEFAULT, FILES_MAX},
    [SYSCTL_AIO_MAX_NR] = {.path = "sys/fs/aio-max-nr", AIO_RESULTS_MAX, 0, INT32_MAX},
    [SYSCTL_PIPE_MAX_SIZE] = {.path = "sys/fs/pipe-max-size",
                              PIPE_BYTES_MAX,
                              PAGE_BYTES,
                              PIPE_BYTES_ALLOWED},
    [SYSCTL_LEASE_BREAK_TIME] = {.path = "sys/fs/lease-break-time", 45, 1, INT32_MAX},
    [SYSCTL_EPOLL_WATCHES] =
        {.path = "sys/fs/epoll/max_user_watches", 0, 0, INT32_MAX, initial_epoll_watches},
    [SYSCTL_INOTIFY_EVENTS] = {.path = "sys/fs/inotify/max_queued_events",
                               WATCH_EVENTS_MAX,
                               0,
                               INT32_MAX},
    [SYSCTL_INOTIFY_INSTANCES] = {.path = "sys/fs/inotify/max_user_instances",
                                  WATCHERS_MAX,
                                  0,
                                  INT32_MAX},
    [SYSCTL_INOTIFY_WATCHES] = {.path = "sys/fs/inotify/max_user_watches",
                                WATCHES_MAX,
                                0,
                                INT32_MAX},
    [SYSCTL_MQUEUE_MSG_MAX] = {.path = "sys/fs/mqueue/msg_max",
                               QUEUE_MESSAGES_USUAL,
                               QUEUE_MESSAGES_USUAL,
                               QUEUE_MESSAGES_MAX},
    [SYSCTL_MQUEUE_MSGSIZE_MAX] = {.path = "sys/fs/mqueue/msgsize_max",
                                   MESSAGE_BYTES_MAX,
                                   MESSAGE_BYTES_MAX,
                                   MESSAGES_ALL_BYTES_MAX / 2},
    [SYSCTL_MQUEUE_QUEUES_MAX] = {.path = "sys/fs/mqueue/queues_max", QUEUES_MAX, 0, INT32_MAX},
    [SYSCTL_PID_MAX] = {.path = "sys/kernel/pid_max", PID_MAX + 1, PID_MAX_MIN, PID_MAX + 1},
    [SYSCTL_THREADS_MAX] =
        {.path = "sys/kernel/threads-max", 0, THREADS_MAX_MIN, 0, budget_threads_max},
    [SYSCTL_MSGMAX] = {.path = "sys/kernel/msgmax",
                       MESSAGE_BYTES_MAX,
                       0,
                       MESSAGES_ALL_BYTES_MAX / 2},
    [SYSCTL_MSGMNB] = {.path = "sys/kernel/msgmnb",
                       MESSAGES_BYTES_USUAL,
                       0,
                       MESSAGES_ALL_BYTES_MAX},
    [SYSCTL_MSGMNI] = {.path = "sys/kernel/msgmni", IPC_IDS_MAX, 0, IPC_IDS_MAX},
    [SYSCTL_SHMMAX] = {.path = "sys/kernel/shmmax", SEGMENT_BYTES_MAX, 0, UINT64_MAX},
    [SYSCTL_SHMALL] = {.path = "sys/kernel/shmall", SEGMENT_BYTES_MAX, 0, UINT64_MAX},
    [SYSCTL_SHMMNI] = {.path = "sys/kernel/shmmni", SEGMENTS_MAX, 0, IPC_IDS_MAX},
    [SYSCTL_SEMMSL] = {.path = "sys/kernel/sem", SEMAPHORES_MAX, 0, SEMAPHORES_MAX},
    [SYSCTL_SEMMNS] = {.path = "sys/kernel/sem", 1024000000, 0, INT32_MAX},
    [SYSCTL_SEMOPM] = {.path = "sys/kernel/sem",
                       SEMAPHORE_OPERATIONS_MAX,
                       0,
                       SEMAPHORE_OPERATIONS_MAX},
    [SYSCTL_SEMMNI] = {.path = "sys/kernel/sem", IPC_IDS_MAX, 0, IPC_IDS_MAX},
    [SYSCTL_SWAPPINESS] = {.path = "sys/vm/swappiness", 0, 0, 200},
    [SYSCTL_VFS_CACHE_PRESSURE] = {.path = "sys/vm/vfs_cache_pressure", 100, 0, INT32_MAX},
    [SYSCTL_DIRTY_RATIO] = {.path = "sys/vm/dirty_ratio", 20, 0, 100},
    [SYSCTL_DIRTY_BACKGROUND_RATIO] = {.path = "sys/vm/dirty_background_ratio", 10, 0, 100},
    [SYSCTL_DIRTY_BYTES] = {.path = "sys/vm/dirty_bytes", 0, 0, INT64_MAX},
    [SYSCTL_DIRTY_BACKGROUND_BYTES] = {.path = "sys/vm/dirty_background_bytes", 0, 0, INT64_MAX},
    [SYSCTL_DIRTY_EXPIRE_CENTISECS] = {.path = "sys/vm/dirty_expire_centisecs", 3000, 0, INT32_MAX},
    [SYSCTL_DIRTY_WRITEBACK_CENTISECS] = {.path = "sys/vm/dirty_writeback_centisecs",
                                          500,
                                          0,
                                          INT32_MAX},
    [SYSCTL_OVERCOMMIT_RATIO] = {.path = "sys/vm/overcommit_ratio", 100, 0, INT32_MAX},
    [SYSCTL_ZONE_RECLAIM_MODE] = {.path = "sys/vm/zone_reclaim_mode", 0, 0, 7},
    [SYSCTL_NUMA_BALANCING] = {.path = "sys/kernel/numa_balancing", 0, 0, 1},
    [SYSCTL_KPTR_RESTRICT] = {.path = "sys/kernel/kptr_restrict", 2, 0, 2},
    [SYSCTL_SCHED_RT_PERIOD_US] = {.path = "sys/kernel/sched_rt_period_us",
                                   RT_PERIOD_US,
                                   RT_PERIOD_US,
                                   RT_PERIOD_US},
    [SYSCTL_SCHED_RT_RUNTIME_US] = {.path = "sys/kernel/sched_rt_runtime_us",
                                    RT_RUNTIME_US_MAX,
                                    RT_RUNTIME_US_MIN,
                                    RT_RUNTIME_US_MAX},
    [SYSCTL_SCHED_RR_TIMESLICE_MS] = {.path = "sys/kernel/sched_rr_timeslice_ms",
                                      RR_TIMESLICE_MS,
                                      1,
                                      RR_TIMESLICE_MS_MAX},
    [SYSCTL_SCHED_LEND_ALWAYS] = {.path = "sys/kernel/sched_lend_always", 0, 0, 1},
    [SYSCTL_PROTECTED_FIFOS] = {.path = "sys/fs/protected_fifos", 0, 0, 2},
    [SYSCTL_PROTECTED_REGULAR] = {.path = "sys/fs/protected_regular", 0, 0, 2},
    [SYSCTL_RANDOMIZE_VA_SPACE] = {.path = "sys/kernel/randomize_va_space", 2, 0, 2},
};
