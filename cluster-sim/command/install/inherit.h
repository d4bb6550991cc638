/* What a newly installed node takes over from those that run on other hosts. */
#ifndef EIDOLON_COMMAND_INSTALL_INHERIT_H
#define EIDOLON_COMMAND_INSTALL_INHERIT_H

#include "cluster-sim/command/nodes/status/status.h"

/* After an `upgrade` from another directory: if nodes run this command's kernel, make it DIR's copy
 * of theirs. FAILED: reported. */
MUST_CHECK enum outcome inherit_own_kernel(const struct cluster *cluster,
                                           const struct cluster_status *status);

/* DIR's copy of the kernel that they run. False: none answers, or DIR lacks it. */
MUST_CHECK bool inherit_find_kernel(const struct cluster *cluster,
                                    const struct cluster_status *status, char path[PATH_MAX]);

/* Make that kernel, if there is one, that of the next bundle of `node`. FAILED: reported. */
MUST_CHECK enum outcome inherit_kernel(const struct cluster *cluster,
                                       const struct cluster_status *status, unsigned node);

/* Send it the read-only key and the follow key: DIR's unless revoked, or else that of most other
 * nodes. DEGRADED: reported. */
enum outcome inherit_monitor_key(const struct cluster *cluster,
                                 const struct cluster_status *current, unsigned new_node);

#endif
