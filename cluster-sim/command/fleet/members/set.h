/* `eidolon node set`: changes the settings of a member, or the spares' delay. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_SET_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_SET_H

#include "cluster-sim/command/state/cluster.h"

/* All values are in range. NULL and 0: unchanged. */
struct set_request {
    const char *node; /* its number or host; NULL: only `spare_after_s` is set */
    const char *host;
    bool has_lead;
    unsigned lead, memory_mib, cores, spare_after_s;
};

/* All failures are reported. */
MUST_CHECK enum outcome set_member(struct cluster *cluster, const struct set_request *request);

#endif
