/* Peer groups: which mounts receive the mount and unmount events of which (mount_namespaces(7)).
 *
 * Each mount that is not private is in a group. A slave that is not shared is alone in one without
 * a number. Groups form trees, from masters to slaves, and a group ends with its last member. */
#ifndef OBJECTS_LINUX_MOUNTS_PEERS_H
#define OBJECTS_LINUX_MOUNTS_PEERS_H

#include "objects/linux/mounts/mount.h"

struct peer_group {
    uint32_t number;     /* 0: its only member is not shared */
    struct mount *first; /* the others follow by `next_peer` */
    struct peer_group *master, *slaves, *next_slave;
    struct mount *received; /* during a propagation: the new tree of one of its members */
    uint64_t reserved[2];
};

/* False for NULL. */
bool mount_is_shared(const struct mount *mount);

/* These return false if there is no memory; nothing has changed then. */
bool peers_make_shared(struct mount *mount);
bool peers_make_slave(struct mount *mount);
/* The private mount `copy` gets the peers and the master of `original`. */
bool peers_inherit(struct mount *copy, const struct mount *original);

void peers_make_private(struct mount *mount);

/* Lists `top` and the groups that receive from it, each after its master. NULL: the end. */
struct peer_group *peers_next_group(const struct peer_group *group, const struct peer_group *top);

#endif
