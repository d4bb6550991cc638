/* A change of the cluster's settings (include/agent/settings.h), as several commands make it.
 *
 * It begins with the highest revision that DIR or an agent has, and so finishes an interrupted one.
 * The result gets a higher revision, and goes to the directory and then to all agents. A rolling
 * restart applies it. For a new address all nodes stop first, so that the world never has two.
 *
 * A silent agent lags until `network set` reaches it. If all are silent, there is no new revision.
 *
 * All functions work in the cluster's directory, and report their failures. */
#ifndef EIDOLON_COMMAND_SETTINGS_CHANGE_H
#define EIDOLON_COMMAND_SETTINGS_CHANGE_H

#include "cluster-sim/command/nodes/node_settings.h"

struct settings_change {
    const char *verb;
    char options[OPERATION_WORDS_BYTES]; /* as for operation_step */
    struct cluster_status status;
    struct settings_survey survey;
    struct agent_settings target;
};

/* Set `survey`, and `target` to the newest settings, for the caller to edit. The caller has claimed
 * the operation, and collected `status`. */
MUST_CHECK enum outcome settings_change_read(const struct cluster *cluster,
                                             struct settings_change *change);

/* Would all agents accept `target`? Changes nothing. */
MUST_CHECK enum outcome settings_change_check(const struct cluster *cluster,
                                              const struct settings_change *change);

/* Give all nodes `target` for their next start. The caller ends the operation. */
MUST_CHECK enum outcome settings_change_store(struct cluster *cluster,
                                              struct settings_change *change);

/* Restart the nodes that run with other settings, after rolling_begin. */
MUST_CHECK enum outcome settings_change_restart(struct cluster *cluster,
                                                struct settings_change *change);

/* Raise the revision of a cluster on hosts, for sizes or an `accel` that the operation `verb` sends
 * by itself. `options`: as for operation_step. */
MUST_CHECK enum outcome settings_change_revise(struct cluster *cluster, const char *verb,
                                               const char *options);

/* Has a node missed a change that needs its restart? */
bool settings_change_is_pending(const struct settings_change *change);

#endif
