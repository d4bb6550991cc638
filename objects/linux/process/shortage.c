#include "objects/linux/process/shortage.h"

#include <stddef.h>

#include "objects/core/state.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/limits.h"

#define TABLES_MAX 48
#define REPORTED_MAX (SHORTAGE_CGROUPS + 1)

static_assert(SHORTAGE_MULTICAST_GROUPS < TABLES_MAX, "each table has its counts");

/* What the scans of one table have found. It is forgotten when the table is no longer scarce. */
struct shortage_counts {
    bool is_in_use;
    bool has_refused; /* nothing was taken or released since, so that user's count is exact */
    uint32_t refused_user;
    uint64_t refused_at; /* the table's use */
    struct shortage_holder {
        uint32_t user;
        bool is_counted;
        uint64_t held_max; /* the count, plus all that was admitted since */
    } holders[SHORTAGE_HOLDERS];
    uint64_t reserved[2];
};

static uint32_t exhausted;
STATE_VARIABLE(struct shortage_counts[TABLES_MAX], shortage_counts);

bool shortage_is_exempt(void)
{
    return credentials_current()->uids[EFFECTIVE] == 0 && !pid_namespace_confines_caller();
}

uint32_t shortage_user(void)
{
    return shortage_is_exempt() ? SHORTAGE_ROOT : credentials_current()->uids[EFFECTIVE];
}

/* How many entries a user may hold for each that remains free. */
static uint64_t weight_of(enum shortage shortage, uint64_t limit)
{
    if (shortage != SHORTAGE_PROCESSES && shortage != SHORTAGE_THREADS &&
        shortage != SHORTAGE_CONNECTIONS)
        return 1;
    const uint64_t weight = 1 + limit / SHORTAGE_ENTRIES_PER_WEIGHT;
    return weight < SHORTAGE_WEIGHT_MAX ? weight : SHORTAGE_WEIGHT_MAX;
}

/* What a user may hold who is alone. Up to this use of the table, nobody is refused. */
static uint64_t lone_user_max(enum shortage shortage, uint64_t limit)
{
    const uint64_t weight = weight_of(shortage, limit);
    return shortage_share(limit) * weight / (weight + 1);
}

static bool is_limited_per_user(enum shortage shortage)
{
    return shortage == SHORTAGE_EPOLL_WATCHES || shortage == SHORTAGE_INOTIFY_INSTANCES ||
           shortage == SHORTAGE_INOTIFY_WATCHES || shortage == SHORTAGE_POSIX_QUEUES;
}

/* What `user` may hold when `used` are taken. */
static uint64_t allowance_of(uint32_t user, enum shortage shortage, uint64_t used, uint64_t limit)
{
    const uint64_t share = shortage_share(limit);
    if (user != SHORTAGE_ROOT)
        return used < share ? (share - used) * weight_of(shortage, limit) : 0;
    if (used > limit)
        return 0;
    return is_limited_per_user(shortage) ? lone_user_max(shortage, limit) : limit;
}

static bool fits_allowance(struct shortage_counts *counts, uint32_t user, uint64_t used,
                           uint64_t more, uint64_t allowance, uint64_t (*count)(uint32_t user))
{
    struct shortage_holder *holder = &counts->holders[user % SHORTAGE_HOLDERS];
    const bool is_known = holder->is_counted && holder->user == user;
    const bool is_exact =
        counts->has_refused && counts->refused_user == user && counts->refused_at == used;
    if (!is_known || (!is_exact && holder->held_max + more > allowance))
        *holder = (struct shortage_holder){user, true, count(user)};
    counts->is_in_use = true;
    counts->has_refused = holder->held_max + more > allowance;
    counts->refused_user = user;
    counts->refused_at = used;
    if (!counts->has_refused)
        holder->held_max += more;
    return !counts->has_refused;
}

bool shortage_admits_for(uint32_t user, enum shortage shortage, uint64_t used, uint64_t more,
                         uint64_t limit, uint64_t (*count)(uint32_t user))
{
    struct shortage_counts *counts = &STATE(shortage_counts)[shortage];
    if (used + more <= lone_user_max(shortage, limit)) {
        if (counts->is_in_use)
            *counts = (struct shortage_counts){0};
        shortage_released(shortage, used, limit);
        return true;
    }
    const uint64_t allowance = allowance_of(user, shortage, used + more, limit);
    if (user == SHORTAGE_ROOT && used + more <= allowance) {
        shortage_released(shortage, used, limit);
        return true;
    }
    if (more <= allowance && fits_allowance(counts, user, used, more, allowance, count))
        return true;
    if (more <= allowance_of(user, shortage, more, limit))
        shortage_set(shortage, true);
    return false;
}

bool shortage_admits(enum shortage shortage, uint64_t used, uint64_t more, uint64_t limit,
                     uint64_t (*count)(uint32_t user))
{
    return shortage_admits_for(shortage_user(), shortage, used, more, limit, count);
}

void shortage_released(enum shortage shortage, uint64_t used, uint64_t limit)
{
    struct shortage_counts *counts = &STATE(shortage_counts)[shortage];
    if (counts->has_refused)
        counts->has_refused = false;
    if (exhausted != 0 && used + limit / SHORTAGE_RELIEF_SHARE < lone_user_max(shortage, limit))
        shortage_set(shortage, false);
}

/* Writes only what changes: each page that an epoch writes to costs a fault. */
void shortage_set(enum shortage shortage, bool is_exhausted)
{
    const uint32_t bit = shortage < REPORTED_MAX ? 1u << shortage : 0;
    if (bit != 0 && ((exhausted & bit) != 0) != is_exhausted)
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
