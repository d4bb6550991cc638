#include "objects/linux/mounts/peers.h"

#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/lib/ida.h"

STATE_VARIABLE(uint32_t, last_group_number); /* of those that are not from group_ids */
STATE_VARIABLE(struct ida, group_ids);

bool mount_is_shared(const struct mount *mount)
{
    return mount != NULL && mount->peers != NULL && mount->peers->number != 0;
}

static void set_master(struct peer_group *group, struct peer_group *master)
{
    if (group->master != NULL) {
        struct peer_group **link = &group->master->slaves;
        while (*link != group)
            link = &(*link)->next_slave;
        *link = group->next_slave;
    }
    group->master = master;
    group->next_slave = master == NULL ? NULL : master->slaves;
    if (master != NULL)
        master->slaves = group;
}

static void join(struct mount *mount, struct peer_group *group)
{
    mount->peers = group;
    mount->next_peer = group->first;
    group->first = mount;
}

/* If `master` is the mount's own group and ends by this, the next master takes its place. */
static bool move_to_new_group(struct mount *mount, struct peer_group *master)
{
    struct peer_group *group = calloc(1, sizeof *group);
    if (group == NULL)
        return false;
    set_master(group, master);
    peers_make_private(mount);
    join(mount, group);
    return true;
}

bool peers_make_shared(struct mount *mount)
{
    if (mount->peers == NULL && !move_to_new_group(mount, NULL))
        return false;
    if (mount->peers->number == 0)
        mount->peers->number = ida_alloc(&STATE(group_ids), STATE(last_group_number));
    mount->unbindable = false;
    return true;
}

bool peers_make_slave(struct mount *mount)
{
    return !mount_is_shared(mount) || move_to_new_group(mount, mount->peers);
}

bool peers_inherit(struct mount *copy, const struct mount *original)
{
    if (!mount_is_shared(original))
        return original->peers == NULL || move_to_new_group(copy, original->peers->master);
    join(copy, original->peers);
    return true;
}

void peers_make_private(struct mount *mount)
{
    struct peer_group *group = mount->peers;
    if (group == NULL)
        return;
    struct mount **link = &group->first;
    while (*link != mount)
        link = &(*link)->next_peer;
    *link = mount->next_peer;
    mount->peers = NULL;
    if (group->first != NULL)
        return;
    while (group->slaves != NULL)
        set_master(group->slaves, group->master);
    set_master(group, NULL);
    ida_free(&STATE(group_ids), STATE(last_group_number), group->number);
    free(group);
}

struct peer_group *peers_next_group(const struct peer_group *group, const struct peer_group *top)
{
    if (group->slaves != NULL)
        return group->slaves;
    while (group != top && group->next_slave == NULL)
        group = group->master;
    return group == top ? NULL : group->next_slave;
}
