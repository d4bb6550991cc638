/* `rewind --keep`: the programs go back, and the data stays.
 *
 * It is a cold reboot (history/cold_reboot.h) with the files of a restore point, except for the
 * kept paths. So the restore point is only read, and none of its programs resumes. */
#ifndef EIDOLON_COMMAND_RESUME_REWIND_KEEP_H
#define EIDOLON_COMMAND_RESUME_REWIND_KEEP_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

extern const struct command_option rewind_keep_option;

/* Asks first. DEGRADED: files or objects were damaged. Every failure is reported. */
MUST_CHECK enum outcome rewind_keep(struct cluster *cluster, const struct arguments *arguments);

#endif
