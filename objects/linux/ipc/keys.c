#include "objects/linux/ipc/keys.h"

#include <asm-generic/errno.h>
#include <linux/ipc.h>
#include <stddef.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/process/identity.h"

#define PLACE_BITS 15 /* of a number, as on Linux */
#define MODE_BITS 16

_Static_assert(KEYED_MAX <= 1 << PLACE_BITS, "a number has room for each place");

static int place_of(int number)
{
    return number & ((1 << PLACE_BITS) - 1);
}

static bool is_in(const struct keyed *keyed, uint32_t namespace)
{
    return keyed != NULL && keyed->mode >> MODE_BITS == namespace;
}

int64_t keyed_find(const struct keyed_table *table, int32_t key, int flags, struct keyed **found)
{
    uint32_t namespace = ipc_namespace_number();
    *found = NULL;
    for (uint32_t i = 0; key != IPC_PRIVATE && i < table->end; i++) {
        if (!is_in(table->places[i], namespace) || table->places[i]->key != key)
            continue;
        *found = table->places[i];
        if ((flags & (IPC_CREAT | IPC_EXCL)) == (IPC_CREAT | IPC_EXCL))
            return -EEXIST;
        return keyed_may(*found, (unsigned)(flags >> 6 | flags >> 3 | flags) & 7);
    }
    return key != IPC_PRIVATE && (flags & IPC_CREAT) == 0 ? -ENOENT : 0;
}

int64_t keyed_add(struct keyed_table *table, struct keyed *keyed, int32_t key, int flags)
{
    const struct identity *own = identity_current();
    uint32_t place = 0, user = own->users[EFFECTIVE], group = own->groups[EFFECTIVE];
    while (table->places[place] != NULL)
        place++;
    *keyed =
        (struct keyed){.key = key,
                       .number = (int32_t)((table->births++ << PLACE_BITS | place) & INT32_MAX),
                       .user = user,
                       .group = group,
                       .maker = user,
                       .maker_group = group,
                       .mode = ((uint32_t)flags & 0777) | ipc_namespace_number() << MODE_BITS,
                       .changed_s = keyed_now_s()};
    table->places[place] = keyed;
    table->count++;
    table->end = place < table->end ? table->end : place + 1;
    return keyed->number;
}

void keyed_remove(struct keyed_table *table, const struct keyed *keyed)
{
    table->places[place_of(keyed->number)] = NULL;
    table->count--;
    while (table->end > 0 && table->places[table->end - 1] == NULL)
        table->end--;
}

void *keyed_at(const struct keyed_table *table, int place)
{
    if (place < 0 || place_of(place) >= KEYED_MAX)
        return NULL;
    struct keyed *keyed = table->places[place_of(place)];
    return is_in(keyed, ipc_namespace_number()) ? keyed : NULL;
}

void *keyed_of(const struct keyed_table *table, int number)
{
    struct keyed *keyed = keyed_at(table, number);
    return keyed != NULL && keyed->number == number ? keyed : NULL;
}

static struct keyed *next_in(const struct keyed_table *table, uint32_t namespace, uint64_t *place)
{
    while (*place < table->end && !is_in(table->places[*place], namespace))
        ++*place;
    return *place < table->end ? table->places[(*place)++] : NULL;
}

void *keyed_next(const struct keyed_table *table, uint64_t *place)
{
    return next_in(table, ipc_namespace_number(), place);
}

uint32_t keyed_count(const struct keyed_table *table)
{
    uint32_t count = 0;
    for (uint64_t place = 0; keyed_next(table, &place) != NULL;)
        count++;
    return count;
}

void *keyed_take_next(const struct keyed_table *table, uint32_t namespace, uint64_t *place)
{
    struct keyed *keyed = next_in(table, namespace, place);
    if (keyed != NULL)
        keyed->mode |= (uint32_t)IPC_NAMESPACE_GONE << MODE_BITS;
    return keyed;
}

int64_t keyed_last_place(const struct keyed_table *table)
{
    return table->end == 0 ? 0 : table->end - 1;
}

static bool owns(const struct keyed *keyed)
{
    uint32_t user = identity_current()->users[EFFECTIVE];
    return user == keyed->user || user == keyed->maker;
}

int64_t keyed_may(const struct keyed *keyed, unsigned wanted)
{
    const struct identity *own = identity_current();
    bool in_group =
        identity_has_group(own, keyed->group) || identity_has_group(own, keyed->maker_group);
    unsigned shift = owns(keyed) ? 6 : in_group ? 3 : 0;
    return (wanted & ~(keyed->mode >> shift)) == 0 || identity_can(own, CAP_IPC_OWNER) ? 0
                                                                                       : -EACCES;
}

int64_t keyed_may_change(const struct keyed *keyed)
{
    return owns(keyed) || identity_can(identity_current(), CAP_SYS_ADMIN) ? 0 : -EPERM;
}

void keyed_tell(const struct keyed *keyed, struct ipc64_perm *told)
{
    *told = (struct ipc64_perm){.key = keyed->key,
                                .uid = keyed->user,
                                .gid = keyed->group,
                                .cuid = keyed->maker,
                                .cgid = keyed->maker_group,
                                .mode = keyed_mode(keyed),
                                .seq = (uint16_t)(keyed->number >> PLACE_BITS)};
}

int64_t keyed_set(struct keyed *keyed, const struct ipc64_perm *wanted)
{
    int64_t error = keyed_may_change(keyed);
    if (error != 0 || wanted->uid == UINT32_MAX || wanted->gid == UINT32_MAX)
        return error != 0 ? error : -EINVAL;
    keyed->user = wanted->uid;
    keyed->group = wanted->gid;
    keyed->mode = (keyed->mode & ~0777u) | (wanted->mode & 0777);
    keyed->changed_s = keyed_now_s();
    return 0;
}

uint64_t keyed_now_s(void)
{
    return node_now_ns() / 1000000000u;
}
