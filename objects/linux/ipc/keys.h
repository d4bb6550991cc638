/* Keys, ids and permissions of System V IPC objects, as in Linux's ipc/util.c.
 *
 * An id (`number`) combines a table index (`place`) and a sequence number, so a stale id does not
 * match a reused slot. Lookups see only the caller's IPC namespace. */
#ifndef OBJECTS_LINUX_IPC_KEYS_H
#define OBJECTS_LINUX_IPC_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/ipc/limits.h"

struct ipc64_perm;

/* The first member of each IPC object. */
struct kern_ipc_perm {
    int32_t key; /* 0: IPC_PRIVATE */
    int32_t number;
    uint32_t user, group, cuid, cgid;
    uint32_t mode; /* 16 bits, and above them the number of its IPC namespace */
    uint64_t ctime_s;
};

/* Zeros: empty. */
struct ipc_ids {
    uint32_t end, count, sequence; /* slots from `end` on are free */
    struct kern_ipc_perm *places[IPC_IDS_MAX];
};

/* Look up a key, as for shmget. 0 with *found NULL: create one. -ENOENT, -EEXIST, -EACCES. */
int64_t ipc_ids_find(const struct ipc_ids *table, int32_t key, int flags,
                     struct kern_ipc_perm **found);
/* Call after ipc_ids_find, with a slot free. Borrows `perm` until removal. Returns its id. */
int64_t ipc_ids_add(struct ipc_ids *table, struct kern_ipc_perm *perm, int32_t key, int flags);
void ipc_ids_remove(struct ipc_ids *table, const struct kern_ipc_perm *perm);
/* Look up by id, or by index. NULL: not found. */
void *ipc_ids_lookup(const struct ipc_ids *table, int number);
void *ipc_ids_at(const struct ipc_ids *table, int place);
/* Iterate: returns the first object at or after *place, and advances that. NULL at the end. */
void *ipc_ids_next(const struct ipc_ids *table, uint64_t *place);
uint32_t ipc_ids_count(const struct ipc_ids *table);
/* The sum of `weigh` (NULL: 1) over the objects that `user` has created, in all namespaces. */
uint64_t ipc_ids_sum(const struct ipc_ids *table, uint32_t user,
                     uint64_t (*weigh)(const void *object));
/* As ipc_ids_next, but detaches the object from `namespace`. The caller removes it. */
void *ipc_ids_take_next(const struct ipc_ids *table, uint32_t namespace, uint64_t *place);
/* What IPC_INFO returns. */
int64_t ipc_ids_last_place(const struct ipc_ids *table);

/* MAY_READ and so on. 0 or -EACCES. */
int64_t ipc_perm_check(const struct kern_ipc_perm *perm, unsigned wanted);
/* Permission for IPC_SET and IPC_RMID: 0 or -EPERM. */
int64_t ipc_perm_may_change(const struct kern_ipc_perm *perm);
void ipc_perm_stat(const struct kern_ipc_perm *perm, struct ipc64_perm *reported);
/* 0, -EPERM or -EINVAL. */
int64_t ipc_perm_set(struct kern_ipc_perm *perm, const struct ipc64_perm *wanted);
uint64_t ipc_now_s(void);

static inline uint32_t ipc_perm_mode(const struct kern_ipc_perm *perm)
{
    return perm->mode & UINT16_MAX;
}

/* Apply IPC_RMID to all objects of the namespace (shm.c, sem.c, msg.c). */
void segments_remove_all(uint32_t namespace);
void semaphores_remove_all(uint32_t namespace);
void msg_queues_remove_all(uint32_t namespace);

#endif
