#include "objects/linux/ipc/keys.h"

#include <asm-generic/errno.h>
#include <linux/ipc.h>
#include <stddef.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/process/identity.h"

#define PLACE_BITS 15 /* of a number, as on Linux */

_Static_assert(KEYED_MAX <= 1 << PLACE_BITS, "a number has room for each place");

static int place_of(int number)
{
    return number & ((1 << PLACE_BITS) - 1);
}

int64_t keyed_find(const struct keyed_table *table, int32_t key, int flags, struct keyed **found)
{
    *found = NULL;
    for (uint32_t i = 0; key != IPC_PRIVATE && i < table->end; i++) {
        if (table->places[i] == NULL || table->places[i]->key != key)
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
                       .mode = (uint32_t)flags & 0777,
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
    return place < 0 || place_of(place) >= KEYED_MAX ? NULL : table->places[place_of(place)];
}

void *keyed_of(const struct keyed_table *table, int number)
{
    struct keyed *keyed = keyed_at(table, number);
    return keyed != NULL && keyed->number == number ? keyed : NULL;
}

void *keyed_next(const struct keyed_table *table, uint64_t *place)
{
    while (*place < table->end && table->places[*place] == NULL)
        ++*place;
    return *place < table->end ? table->places[(*place)++] : NULL;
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
                                .mode = keyed->mode,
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
