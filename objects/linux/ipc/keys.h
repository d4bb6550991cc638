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
struct keyed {
    int32_t key; /* 0: nobody finds it */
    int32_t number;
    uint32_t user, group, maker, maker_group;
    uint32_t mode; /* 16 bits, and above them the number of its IPC namespace */
    uint64_t changed_s;
};

/* Zeros: there is none. */
struct keyed_table {
    uint32_t end, count, births; /* none stands from `end` on */
    struct keyed *places[KEYED_MAX];
};

/* Of a call like shmget. 0 with *found NULL: a new one is to be made. -ENOENT, -EEXIST, -EACCES. */
int64_t keyed_find(const struct keyed_table *table, int32_t key, int flags, struct keyed **found);
/* After keyed_find, if there are fewer than KEYED_MAX. It is borrowed until keyed_remove. Returns
 * its number. */
int64_t keyed_add(struct keyed_table *table, struct keyed *keyed, int32_t key, int flags);
void keyed_remove(struct keyed_table *table, const struct keyed *keyed);
/* By its number, or by its place. NULL: there is none. */
void *keyed_of(const struct keyed_table *table, int number);
void *keyed_at(const struct keyed_table *table, int place);
/* The first from *place on, which then is the place behind it. NULL: there is none. */
void *keyed_next(const struct keyed_table *table, uint64_t *place);
uint32_t keyed_count(const struct keyed_table *table);
/* Like keyed_next, in any namespace, which that object leaves. The caller removes it. */
void *keyed_take_next(const struct keyed_table *table, uint32_t namespace, uint64_t *place);
/* What IPC_INFO returns. */
int64_t keyed_last_place(const struct keyed_table *table);

/* MAY_READ and so on. 0 or -EACCES. */
int64_t keyed_may(const struct keyed *keyed, unsigned wanted);
/* Change or remove it. 0 or -EPERM. */
int64_t keyed_may_change(const struct keyed *keyed);
void keyed_tell(const struct keyed *keyed, struct ipc64_perm *told);
/* 0, -EPERM or -EINVAL. */
int64_t keyed_set(struct keyed *keyed, const struct ipc64_perm *wanted);
uint64_t keyed_now_s(void);

static inline uint32_t keyed_mode(const struct keyed *keyed)
{
    return keyed->mode & UINT16_MAX;
}

/* shm.c, sem.c, msg.c: as by IPC_RMID, all of the namespace with this number. */
void segments_remove_all(uint32_t namespace);
void semaphores_remove_all(uint32_t namespace);
void keyed_queues_remove_all(uint32_t namespace);

#endif
