/* Root's reserve of each resource that all users share, and which resources are exhausted.
 *
 * An ordinary user (effective user id not 0) may fill 7/8 of a resource. The rest is for root and
 * for the Linux layer itself, so that root can log in and remove the cause. Root in a
 * container (pid_namespace_confines_caller) is an ordinary user.
 *
 * A resource is exhausted from a refusal until its use has fallen clearly below the users' share.
 * Its owner calls shortage_admits before it takes, and shortage_released after it gives back. */
#ifndef OBJECTS_LINUX_PROCESS_SHORTAGE_H
#define OBJECTS_LINUX_PROCESS_SHORTAGE_H

#include <stdbool.h>
#include <stdint.h>

/* One value for each table with a limit of its own, at most 31. The state has a bit for each, so
 * add new ones at the end. */
enum shortage {
    SHORTAGE_HEAP,
    SHORTAGE_MEMORY,
    SHORTAGE_PROCESSES,
    SHORTAGE_THREADS,
    SHORTAGE_OPEN_FILES,
    SHORTAGE_LOCKS,
    SHORTAGE_TIMERS,
    SHORTAGE_SIGNALS,
    SHORTAGE_SHARED_MEMORY,
    SHORTAGE_SEMAPHORES,
    SHORTAGE_MESSAGE_QUEUES,
    SHORTAGE_POSIX_QUEUES,
    SHORTAGE_MESSAGES,
    SHORTAGE_TERMINALS,
    SHORTAGE_PIPES,
    SHORTAGE_EPOLL_WATCHES,
    SHORTAGE_INOTIFY_INSTANCES,
    SHORTAGE_INOTIFY_WATCHES,
    SHORTAGE_AIO,
    SHORTAGE_MOUNTS,
    SHORTAGE_SOCKETS,
    SHORTAGE_CONNECTIONS,
    SHORTAGE_LISTENERS,
    SHORTAGE_UDP_SOCKETS,
    SHORTAGE_SOCKET_BUFFERS,
    SHORTAGE_FILES_IN_FLIGHT,
    SHORTAGE_MAPPINGS,
    SHORTAGE_NETWORK_BUFFERS,
    SHORTAGE_CGROUPS,
};

/* How much of `limit` ordinary users may fill. */
static inline uint64_t shortage_share(uint64_t limit)
{
    return limit - limit / 8;
}

/* Whether the caller may use the reserves: it is root, or the Linux layer works for itself. */
bool shortage_is_exempt(void);

/* Whether the caller may take one more when `used` of `limit` are taken; to take n, pass
 * used + n - 1. A refusal marks the resource as exhausted. O(1). */
bool shortage_admits(enum shortage shortage, uint64_t used, uint64_t limit);
/* Call after a release; `used` is the remaining count. O(1). */
void shortage_released(enum shortage shortage, uint64_t used, uint64_t limit);
/* Sets the state directly, for a module with its own admission rule. */
void shortage_set(enum shortage shortage, bool is_exhausted);

/* Bit 1 << value for each resource that is exhausted now. O(1). */
uint32_t shortages_now(void);
/* For `status`: without spaces or commas. NULL: there is no such value. */
const char *shortage_name(enum shortage shortage);

#endif
