/* How users share the bounded tables of the Linux layer, and which resources are exhausted.
 *
 * 1. Ordinary users (effective user id not 0) together may fill 7/8 of a table: their share. The
 *    rest is for root and for the Linux layer itself, so that root can log in and remove the cause.
 *    Root in a container (pid_namespace_confines_caller) is an ordinary user.
 * 2. An ordinary user may not hold more than remains free of that share. So one who is alone gets
 *    half of it, and the user who holds most is refused first (Choudhury and Hahne, "Dynamic queue
 *    length thresholds", 1998). Nobody can be refused before the share is half full.
 * 3. A single server may need nearly all processes, threads and TCP sockets. There a user may hold
 *    a multiple of what remains free, which rises with the table's size (limits.h).
 *
 * A resource is exhausted from a refusal until its use is clearly below what one user may hold.
 * Its owner calls shortage_admits before it takes, and shortage_released after it gives back. */
#ifndef OBJECTS_LINUX_PROCESS_SHORTAGE_H
#define OBJECTS_LINUX_PROCESS_SHORTAGE_H

#include <stdbool.h>
#include <stdint.h>

/* One value for each table with a limit of its own. The state has them, so add new ones at the end.
 * Only those that shortage_name knows are reported, and they must be below 31. */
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
    SHORTAGE_LEASES,
    SHORTAGE_LOCKED_PAGES,
    SHORTAGE_SEMAPHORE_SETS, /* these three are reported as SHORTAGE_SEMAPHORES */
    SHORTAGE_SEMAPHORE_VALUES,
    SHORTAGE_SEMAPHORE_UNDO,
    SHORTAGE_SOCKET_FILTERS,
    SHORTAGE_SECCOMP_FILTERS,
    SHORTAGE_TRACEES,
    SHORTAGE_MEMBERSHIPS,
    SHORTAGE_MULTICAST_GROUPS,
};

/* In place of a user id: root outside containers, and the Linux layer. 0 is root in a container. */
#define SHORTAGE_ROOT UINT32_MAX

/* How much of `limit` ordinary users may fill. */
static inline uint64_t shortage_share(uint64_t limit)
{
    return limit - limit / 8;
}

/* The limit of which ordinary users may fill `share`. */
static inline uint64_t shortage_limit_for_share(uint64_t share)
{
    return share + share / 7;
}

/* The limit of a table that Linux bounds for each user. Root may not hold more than that either. */
static inline uint64_t shortage_limit_for_user(uint64_t user_max)
{
    return shortage_limit_for_share(2 * user_max);
}

/* Whether the caller may use the reserves: it is root, or the Linux layer works for itself. */
bool shortage_is_exempt(void);
/* The user for whom the caller takes: SHORTAGE_ROOT, or the effective user id. */
uint32_t shortage_user(void);

/* Whether the caller may take `more` when `used` of `limit` are taken. A refusal marks the resource
 * as exhausted, unless the request could never be met.
 *
 * `count` scans the table for what a user holds, and must not yield. It is called only above what
 * one user may hold. Its result is remembered, so it is called again only when the user may have
 * reached the bound, and not for a refusal that is merely repeated. Otherwise O(1). */
bool shortage_admits(enum shortage shortage, uint64_t used, uint64_t more, uint64_t limit,
                     uint64_t (*count)(uint32_t user));
/* Likewise, on behalf of `user`. */
bool shortage_admits_for(uint32_t user, enum shortage shortage, uint64_t used, uint64_t more,
                         uint64_t limit, uint64_t (*count)(uint32_t user));
/* Call after a release; `used` is the remaining count. O(1). */
void shortage_released(enum shortage shortage, uint64_t used, uint64_t limit);
/* Sets the state directly, for a module with its own admission rule. */
void shortage_set(enum shortage shortage, bool is_exhausted);

/* Bit 1 << value for each resource that is exhausted now. O(1). */
uint32_t shortages_now(void);
/* For `status`: without spaces or commas. NULL: there is no such value. */
const char *shortage_name(enum shortage shortage);

#endif
