/* Tells what a rewind has done to access: what stays withdrawn (objects/world/access/record.h), and
 * which logins are data, and so are back. For a Linux world. Failures are reported. */
#ifndef EIDOLON_COMMAND_RESUME_REWOUND_ACCESS_H
#define EIDOLON_COMMAND_RESUME_REWOUND_ACCESS_H

#include "cluster-sim/command/state/cluster.h"

/* Asks the running world. *has_updated: its Linux layer got the live update for that. */
MUST_CHECK enum outcome rewound_access_report(const struct cluster *cluster, bool *has_updated);

/* Names the passwords and users' key files that restore point `target` has, and `undo` has not.
 * `target` 0: the present. `undo` 0: there is none. It reads the disks, not the world. */
void rewound_access_name_logins(struct cluster *cluster, uint64_t target, uint64_t undo);

#endif
