/* How full each table with a limit is, for /proc/slabinfo. Its owner defines the function. */
#ifndef OBJECTS_LINUX_LIB_TABLE_USE_H
#define OBJECTS_LINUX_LIB_TABLE_USE_H

#include <stdint.h>

struct table_use {
    uint64_t used, limit;
};

struct table_use table_use_mappings(void);
struct table_use table_use_epoll_watches(void);
struct table_use table_use_inotify_instances(void);
struct table_use table_use_inotify_watches(void);
struct table_use table_use_aio_events(void);
struct table_use table_use_file_locks(void);
struct table_use table_use_leases(void);
struct table_use table_use_timers(void);
struct table_use table_use_queued_signals(void);
struct table_use table_use_terminals(void);
struct table_use table_use_shm_segments(void);
struct table_use table_use_semaphores(void);
struct table_use table_use_message_queues(void);
struct table_use table_use_message_bytes(void);
struct table_use table_use_mounts(void);
struct table_use table_use_file_systems(void);
struct table_use table_use_cgroups(void);
struct table_use table_use_namespaces(void);

#endif
