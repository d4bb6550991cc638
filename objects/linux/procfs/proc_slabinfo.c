/* /proc/slabinfo: what the Linux layer holds, so that a leak shows. The format is Linux's, with the
 * limit as num_objs. Only rows that count memory have an object size. */
#include "objects/core/threads.h"
#include "objects/linux/cgroups/cgroup.h"
#include "objects/linux/events/epoll.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/leases.h"
#include "objects/linux/files/locks.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/own_heap.h"
#include "objects/linux/memory/region_slab.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/load.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/limits.h"
#include "objects/linux/sockets/socket.h"
#include "objects/linux/terminals/terminal.h"
#include "objects/network/census.h"

static const struct {
    const char *name;
    struct table_use (*use)(void);
} tables[] = {
    {"mappings", table_use_mappings},
    {"epoll_watches", table_use_epoll_watches},
    {"inotify_instances", table_use_inotify_instances},
    {"inotify_watches", table_use_inotify_watches},
    {"aio_events", table_use_aio_events},
    {"file_locks", table_use_file_locks},
    {"leases", table_use_leases},
    {"timers", table_use_timers},
    {"queued_signals", table_use_queued_signals},
    {"terminals", table_use_terminals},
    {"shm_segments", table_use_shm_segments},
    {"semaphores", table_use_semaphores},
    {"message_queues", table_use_message_queues},
    {"message_bytes", table_use_message_bytes},
    {"mounts", table_use_mounts},
    {"file_systems", table_use_file_systems},
    {"cgroups", table_use_cgroups},
    {"namespaces", table_use_namespaces},
};

static void add_row(struct text *text, const char *name, uint64_t used, uint64_t limit,
                    uint64_t object_bytes)
{
    text_add(text, "%-24s %10lu %10lu %6lu 1 1 : tunables 0 0 0 : slabdata 0 0 0\n", name, used,
             limit, object_bytes);
}

static void add_memory(struct text *text)
{
    const struct own_heap_use heap = own_heap_use();
    const uint64_t frames = frames_used() + frames_free();
    add_row(text, "heap_blocks", heap.blocks, heap.blocks, 0);
    add_row(text, "heap_bytes", heap.bytes, heap.bytes, 1);
    add_row(text, "stacks", threads_program_stacks(), budget_threads_max(),
            THREAD_PROGRAM_STACK_BYTES);
    add_row(text, "heap_pages", own_heap_frames(), frames, PAGE_BYTES);
    add_row(text, "file_pages", pages_with_tables(), frames, PAGE_BYTES);
    add_row(text, "program_pages", budget_program_frames(), budget_program_frames_max(),
            PAGE_BYTES);
    add_row(text, "longest_free_run", frames_longest_run(), frames_free(), PAGE_BYTES);
}

static void add_network(struct text *text)
{
    uint64_t sockets = 0;
    for (const struct socket *socket = NULL; (socket = sockets_next(socket)) != NULL;)
        sockets++;
    add_row(text, "sockets", sockets, SOCKETS_MAX, 0);
    struct network_census_row row;
    for (unsigned i = 0; network_census(i, &row); i++)
        add_row(text, row.name, row.used, row.limit, 0);
    add_row(text, "tcp_clock_s", network_tcp_clock_ms() / 1000, INT32_MAX, 0);
}

int64_t proc_fill_slabinfo(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "slabinfo - version: 2.1\n"
                   "# name <active_objs> <num_objs> <objsize> <objperslab> <pagesperslab>"
                   " : tunables <limit> <batchcount> <sharedfactor>"
                   " : slabdata <active_slabs> <num_slabs> <sharedavail>\n");
    add_memory(text);
    add_row(text, "processes", census_processes(), budget_processes_max(), 0);
    add_row(text, "threads", census_tasks(), sysctl_get(SYSCTL_THREADS_MAX), 0);
    add_row(text, "open_files", load_counters()->open_files, sysctl_get(SYSCTL_FILE_MAX), 0);
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        const struct table_use use = tables[i].use();
        add_row(text, tables[i].name, use.used, use.limit, 0);
    }
    add_network(text);
    return 0;
}
