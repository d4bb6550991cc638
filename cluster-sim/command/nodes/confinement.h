/* Confines the QEMU of a node on a host: it runs under seccomp, and gives up root once it has
 * opened its files. Works in the node's directory.
 *
 * Its user and group id is CONFINEMENT_ID_FIRST + 65536 * SLOT + the agent's port. No two agents of
 * a host have one port, so no two clusters have one user. SLOT comes from the cluster's id, for
 * agents in different network namespaces, and advances past ids that an account or a group has. */
#ifndef EIDOLON_COMMAND_NODES_CONFINEMENT_H
#define EIDOLON_COMMAND_NODES_CONFINEMENT_H

#include <stdbool.h>
#include <sys/types.h>

#include "cluster-sim/command/state/cluster.h"

/* Above the default ranges of /etc/subuid, systemd's containers and SSSD, and below 2^31. */
enum { CONFINEMENT_ID_FIRST = 0x78000000, CONFINEMENT_SLOTS = 1024 };

struct confinement_options {
    const char *words[5]; /* ends with NULL; may point into `user` */
    char user[32];
};

/* Choose those options that the program `qemu` accepts and this process can use, and warn of the
 * others. Runs `qemu` up to three times with -version. `has_helper`: it runs the bridge helper. */
void confinement_choose(const struct cluster *cluster, unsigned node, const char *qemu,
                        bool has_helper, struct confinement_options *options);

/* What a running QEMU lacks. All false: nothing, or it is not known. */
struct confinement_gaps {
    bool is_root, lacks_seccomp;
};

/* QEMU is root until it has started, so ask only when its node has answered. */
struct confinement_gaps confinement_inspect(pid_t qemu);

#endif
