/* Tells the user how many files a rewind takes back, and how to keep some.
 *
 * Files of the root file system are compared by size, modification time, mode and owner, without
 * reading their content. A failure is reported, but must not prevent a rewind. */
#ifndef EIDOLON_COMMAND_RESUME_REWIND_CHANGES_H
#define EIDOLON_COMMAND_RESUME_REWIND_CHANGES_H

#include "cluster-sim/command/state/cluster.h"

/* `undo`: that of a rewind to `target` that is done; 0: it is yet to come. */
void rewind_changes_report(struct cluster *cluster, uint64_t target, uint64_t undo);

#endif
