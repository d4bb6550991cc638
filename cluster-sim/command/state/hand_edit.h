/* Finds edits of DIR/cluster that nodes would ignore, or apply only in part.
 *
 * Nodes start from their boot.conf. So a line is edited if no boot.conf agrees with it, or if
 * it contradicts the roster. Other lines, such as `accel`, apply at the next start or `deploy`. */
#ifndef EIDOLON_COMMAND_STATE_HAND_EDIT_H
#define EIDOLON_COMMAND_STATE_HAND_EDIT_H

#include "cluster-sim/command/state/cluster.h"

/* FAILED: a line was edited; reported, with the command that changes it. The lines that `verb`
 * itself sets do not count: for `network set`, those in `network`, which is otherwise NULL. */
MUST_CHECK enum outcome hand_edit_refuse(const struct cluster *cluster, const char *verb,
                                         const struct hosts_options *network);

/* The same before any command that installs or changes nodes. `status`, `start` and `node start`
 * only report the edit: an interrupted command can look the same, and must not keep a world down. */
MUST_CHECK enum outcome hand_edit_check_command(const struct cluster *cluster, const char *verb);

#endif
