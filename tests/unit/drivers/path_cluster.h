/* A group_cluster whose links are the kernel's TCP, over simulated paths in virtual time.
 *
 * Each ordered pair of nodes has its own path: a queue that drops frames when it is full, a rate
 * and a delay. The kernel's network starts only once, so a process can have only one cluster. */
#ifndef EIDOLON_TESTS_PATH_CLUSTER_H
#define EIDOLON_TESTS_PATH_CLUSTER_H

#include "include/disk/roster.h"
#include "tests/unit/support/group_cluster.h"

struct path {
    unsigned round_trip_ms, megabits, mtu, buffer_bytes;
    unsigned busy_ms;     /* a node polls its NIC after a random time up to this */
    unsigned drop_frames; /* the next so many full frames are lost, on the path to `drop_node` */
    unsigned drop_node;
    /* Counted by the paths. */
    unsigned full_frames, overflows, links_ended;
};

/* A cluster with a leader. `path` is borrowed for ever; all but its MTU may change later. */
struct cluster *path_cluster_create(unsigned count, struct path *path);
/* Only these nodes have links from now on. Raft's configuration stays. */
void path_cluster_link(node_set members);
/* Let one millisecond pass. */
void path_cluster_step(void);

#endif
