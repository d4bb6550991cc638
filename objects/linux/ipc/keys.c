#include "objects/linux/ipc/keys.h"

#include <asm-generic/errno.h>
#include <linux/ipc.h>
#include <stddef.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/process/credentials.h"

#define PLACE_BITS 15 /* of a number, as on Linux */
#define MODE_BITS 16

_Static_assert(IPC_IDS_MAX <= 1 << PLACE_BITS, "a number has room for each place");

static int place_of(int number)
{
    return number & ((1 << PLACE_BITS) - 1);
}

static bool is_in(const struct kern_ipc_perm *perm, uint32_t namespace)
{
    return perm != NULL && perm->mode >> MODE_BITS == namespace;
}

int64_t ipc_ids_find(const struct ipc_ids *table, int32_t key, int flags,
                     struct kern_ipc_perm **found)
{
    uint32_t namespace = ipc_namespace_number();
    *found = NULL;
    for (uint32_t i = 0; key != IPC_PRIVATE && i < table->end; i++) {
        if (!is_in(table->places[i], namespace) || table->places[i]->key != key)
            continue;
        *found = table->places[i];
        if ((flags & (IPC_CREAT | IPC_EXCL)) == (IPC_CREAT | IPC_EXCL))
            return -EEXIST;
        return ipc_perm_check(*found, (unsigned)(flags >> 6 | flags >> 3 | flags) & 7);
    }
    return key != IPC_PRIVATE && (flags & IPC_CREAT) == 0 ? -ENOENT : 0;
}

int64_t ipc_ids_add(struct ipc_ids *table, struct kern_ipc_perm *perm, int32_t key, int flags)
{
    const struct credentials *own = credentials_current();
    uint32_t place = 0, user = own->uids[EFFECTIVE], group = own->gids[EFFECTIVE];
    while (table->places[place] != NULL)
        place++;
    *perm = (struct kern_ipc_perm){
        .key = key,
        .number = (int32_t)((table->sequence++ << PLACE_BITS | place) & INT32_MAX),
        .user = user,
        .group = group,
        .cuid = user,
        .cgid = group,
        .mode = ((uint32_t)flags & 0777) | ipc_namespace_number() << MODE_BITS,
        .ctime_s = ipc_now_s()};
    table->places[place] = perm;
    table->count++;
    table->end = place < table->end ? table->end : place + 1;
    return perm->number;
}

void ipc_ids_remove(struct ipc_ids *table, const struct kern_ipc_perm *perm)
{
    table->places[place_of(perm->number)] = NULL;
    table->count--;
    while (table->end > 0 && table->places[table->end - 1] == NULL)
        table->end--;
}

void *ipc_ids_at(const struct ipc_ids *table, int place)
{
    if (place < 0 || place_of(place) >= IPC_IDS_MAX)
        return NULL;
    struct kern_ipc_perm *perm = table->places[place_of(place)];
    return is_in(perm, ipc_namespace_number()) ? perm : NULL;
}

void *ipc_ids_lookup(const struct ipc_ids *table, int number)
{
    struct kern_ipc_perm *perm = ipc_ids_at(table, number);
    return perm != NULL && perm->number == number ? perm : NULL;
}

static struct kern_ipc_perm *next_in(const struct ipc_ids *table, uint32_t namespace,
                                     uint64_t *place)
{
    while (*place < table->end && !is_in(table->places[*place], namespace))
        ++*place;
    return *place < table->end ? table->places[(*place)++] : NULL;
}

void *ipc_ids_next(const struct ipc_ids *table, uint64_t *place)
{
    return next_in(table, ipc_namespace_number(), place);
}

uint32_t ipc_ids_count(const struct ipc_ids *table)
{
    uint32_t count = 0;
    for (uint64_t place = 0; ipc_ids_next(table, &place) != NULL;)
        count++;
    return count;
}

uint64_t ipc_ids_sum(const struct ipc_ids *table, uint32_t user,
                     uint64_t (*weigh)(const void *object))
{
    uint64_t sum = 0;
    for (uint32_t place = 0; place < table->end; place++) {
        const struct kern_ipc_perm *perm = table->places[place];
        if (perm != NULL && perm->cuid == user)
            sum += weigh == NULL ? 1 : weigh(perm);
    }
    return sum;
}

void *ipc_ids_take_next(const struct ipc_ids *table, uint32_t namespace, uint64_t *place)
{
    struct kern_ipc_perm *perm = next_in(table, namespace, place);
    if (perm != NULL)
        perm->mode |= (uint32_t)IPC_NAMESPACE_GONE << MODE_BITS;
    return perm;
}

int64_t ipc_ids_last_place(const struct ipc_ids *table)
{
    return table->end == 0 ? 0 : table->end - 1;
}

static bool owns(const struct kern_ipc_perm *perm)
{
    uint32_t user = credentials_current()->uids[EFFECTIVE];
    return user == perm->user || user == perm->cuid;
}

int64_t ipc_perm_check(const struct kern_ipc_perm *perm, unsigned wanted)
{
    const struct credentials *own = credentials_current();
    bool in_group =
        credentials_has_group(own, perm->group) || credentials_has_group(own, perm->cgid);
    unsigned shift = owns(perm) ? 6 : in_group ? 3 : 0;
    return (wanted & ~(perm->mode >> shift)) == 0 || credentials_capable(own, CAP_IPC_OWNER)
               ? 0
               : -EACCES;
}

int64_t ipc_perm_may_change(const struct kern_ipc_perm *perm)
{
    return owns(perm) || credentials_capable(credentials_current(), CAP_SYS_ADMIN) ? 0 : -EPERM;
}

void ipc_perm_stat(const struct kern_ipc_perm *perm, struct ipc64_perm *reported)
{
    *reported = (struct ipc64_perm){.key = perm->key,
                                    .uid = perm->user,
                                    .gid = perm->group,
                                    .cuid = perm->cuid,
                                    .cgid = perm->cgid,
                                    .mode = ipc_perm_mode(perm),
                                    .seq = (uint16_t)(perm->number >> PLACE_BITS)};
}

int64_t ipc_perm_set(struct kern_ipc_perm *perm, const struct ipc64_perm *wanted)
{
    int64_t error = ipc_perm_may_change(perm);
    if (error != 0 || wanted->uid == UINT32_MAX || wanted->gid == UINT32_MAX)
        return error != 0 ? error : -EINVAL;
    perm->user = wanted->uid;
    perm->group = wanted->gid;
    perm->mode = (perm->mode & ~0777u) | (wanted->mode & 0777);
    perm->ctime_s = ipc_now_s();
    return 0;
}

uint64_t ipc_now_s(void)
{
    return inode_now_ns() / 1000000000u;
}
