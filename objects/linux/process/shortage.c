#include "objects/linux/process/shortage.h"

#include <stddef.h>

#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/credentials.h"

/* A shortage ends 1/32 of the limit below the users' share, so that it does not come and go with
 * each call of a program that keeps trying. */
#define RELIEF_SHARE 32

static uint32_t exhausted;

bool shortage_is_exempt(void)
{
    return credentials_current()->uids[EFFECTIVE] == 0 && !pid_namespace_confines_caller();
}

bool shortage_admits(enum shortage shortage, uint64_t used, uint64_t limit)
{
    if (used < shortage_share(limit) || (used < limit && shortage_is_exempt())) {
        shortage_released(shortage, used, limit);
        return true;
    }
    shortage_set(shortage, true);
    return false;
}

void shortage_released(enum shortage shortage, uint64_t used, uint64_t limit)
{
    if (used < shortage_share(limit) - limit / RELIEF_SHARE)
        shortage_set(shortage, false);
}

/* Writes only what changes: each page that an epoch writes to costs a fault. */
void shortage_set(enum shortage shortage, bool is_exhausted)
{
    uint32_t bit = 1u << shortage;
    if (((exhausted & bit) != 0) != is_exhausted)
        exhausted ^= bit;
}

uint32_t shortages_now(void)
{
    return exhausted;
}

const char *shortage_name(enum shortage shortage)
{
    static const char *const names[] = {
        [SHORTAGE_HEAP] = "heap",
        [SHORTAGE_MEMORY] = "memory",
        [SHORTAGE_PROCESSES] = "processes",
        [SHORTAGE_THREADS] = "threads",
        [SHORTAGE_OPEN_FILES] = "open-files",
        [SHORTAGE_LOCKS] = "file-locks",
        [SHORTAGE_TIMERS] = "timers",
        [SHORTAGE_SIGNALS] = "queued-signals",
        [SHORTAGE_SHARED_MEMORY] = "shared-memory-segments",
        [SHORTAGE_SEMAPHORES] = "semaphores",
        [SHORTAGE_MESSAGE_QUEUES] = "message-queues",
        [SHORTAGE_POSIX_QUEUES] = "posix-message-queues",
        [SHORTAGE_MESSAGES] = "queued-messages",
        [SHORTAGE_TERMINALS] = "terminals",
        [SHORTAGE_PIPES] = "pipe-buffers",
        [SHORTAGE_EPOLL_WATCHES] = "epoll-watches",
        [SHORTAGE_INOTIFY_INSTANCES] = "inotify-instances",
        [SHORTAGE_INOTIFY_WATCHES] = "inotify-watches",
        [SHORTAGE_AIO] = "aio-events",
        [SHORTAGE_CGROUPS] = "cgroups",
        [SHORTAGE_MOUNTS] = "mounts",
        [SHORTAGE_SOCKETS] = "sockets",
        [SHORTAGE_CONNECTIONS] = "connections",
        [SHORTAGE_LISTENERS] = "listening-sockets",
        [SHORTAGE_UDP_SOCKETS] = "udp-sockets",
        [SHORTAGE_SOCKET_BUFFERS] = "socket-buffers",
        [SHORTAGE_FILES_IN_FLIGHT] = "descriptors-in-flight",
        [SHORTAGE_MAPPINGS] = "memory-mappings",
        [SHORTAGE_NETWORK_BUFFERS] = "network-buffers",
    };
    return (size_t)shortage < sizeof names / sizeof *names ? names[shortage] : NULL;
}
