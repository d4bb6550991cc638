/* The undo points that `eidolon run` keeps before it deploys an application, or replaces source
 * that was changed in the world. */
#ifndef EIDOLON_COMMAND_CLIENT_RUN_UNDO_H
#define EIDOLON_COMMAND_CLIENT_RUN_UNDO_H

#include "cluster-sim/command/state/cluster.h"

/* Ask the world whether running `literal`, a path as a Python string, deploys anything, and keep a
 * restore point if so. `*is_kept` is set then. FAILED: none could be kept, which is reported. */
MUST_CHECK enum outcome run_undo_prepare(const struct cluster *cluster, const char *literal,
                                         bool *is_kept);

/* Keep one before source is replaced. FAILED: reported. */
MUST_CHECK enum outcome run_undo_keep_source(const struct cluster *cluster);

#endif
