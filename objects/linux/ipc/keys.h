/* What System V's segments, semaphores and queues have in common: a key by which they are found, a
 * number by which they are named, owners and rights.
 *
 * A number is a place in the table of its kind, and above that a count: who names one that was
 * removed does not get its successor. Lookups see only the caller's IPC namespace. */
#ifndef OBJECTS_LINUX_IPC_KEYS_H
#define OBJECTS_LINUX_IPC_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/ipc/limits.h"

struct ipc64_perm;

/* The first member of each. */
struct kern_ipc_perm {
    int32_t key; /* 0: nobody finds it */
    int32_t number;
    uint32_t user, group, cuid, cgid;
    uint32_t mode; /* 16 bits, and above them the number of its IPC namespace */
    uint64_t ctime_s;
};

/* Zeros: there is none. */
struct ipc_ids {
    uint32_t end, count, sequence; /* none stands from `end` on */
    struct kern_ipc_perm *places[IPC_IDS_MAX];
};

/* Of a call like shmget. 0 with *found NULL: a new one is to be made. -ENOENT, -EEXIST, -EACCES. */
int64_t ipc_ids_find(const struct ipc_ids *table, int32_t key, int flags,
                     struct kern_ipc_perm **found);
/* After ipc_ids_find, if there are fewer than IPC_IDS_MAX. It is borrowed until ipc_ids_remove. Returns
 * its number. */
int64_t ipc_ids_add(struct ipc_ids *table, struct kern_ipc_perm *perm, int32_t key, int flags);
void ipc_ids_remove(struct ipc_ids *table, const struct kern_ipc_perm *perm);
/* By its number, or by its place. NULL: there is none. */
void *ipc_ids_lookup(const struct ipc_ids *table, int number);
void *ipc_ids_at(const struct ipc_ids *table, int place);
/* The first from *place on, which then is the place behind it. NULL: there is none. */
void *ipc_ids_next(const struct ipc_ids *table, uint64_t *place);
uint32_t ipc_ids_count(const struct ipc_ids *table);
/* Like ipc_ids_next, in any namespace, which that object leaves. The caller removes it. */
void *ipc_ids_take_next(const struct ipc_ids *table, uint32_t namespace, uint64_t *place);
/* What IPC_INFO returns. */
int64_t ipc_ids_last_place(const struct ipc_ids *table);

/* MAY_READ and so on. 0 or -EACCES. */
int64_t ipc_perm_check(const struct kern_ipc_perm *perm, unsigned wanted);
/* Change or remove it. 0 or -EPERM. */
int64_t ipc_perm_may_change(const struct kern_ipc_perm *perm);
void ipc_perm_stat(const struct kern_ipc_perm *perm, struct ipc64_perm *reported);
/* 0, -EPERM or -EINVAL. */
int64_t ipc_perm_set(struct kern_ipc_perm *perm, const struct ipc64_perm *wanted);
uint64_t ipc_now_s(void);

static inline uint32_t ipc_perm_mode(const struct kern_ipc_perm *perm)
{
    return perm->mode & UINT16_MAX;
}

/* shm.c, sem.c, msg.c: as by IPC_RMID, all of the namespace with this number. */
void segments_remove_all(uint32_t namespace);
void semaphores_remove_all(uint32_t namespace);
void msg_queues_remove_all(uint32_t namespace);

#endif
