/* Keeps `backup` from taking a missing repository, as on a disk that is not mounted, for a new one.
 * A job that mirrors it would then delete all earlier backups. Works in the cluster's directory.
 *
 * DIR/repositories only grows. It has lines with the paths of the repositories that were written
 * to, and a line `unknown` if there may be one at a path that is not known. */
#ifndef EIDOLON_COMMAND_BACKUP_KNOWN_REPOSITORIES_H
#define EIDOLON_COMMAND_BACKUP_KNOWN_REPOSITORIES_H

#include "cluster-sim/command/backup/repository/repository.h"
#include "cluster-sim/command/state/cluster.h"

#define NEW_REPOSITORY_OPTION "--new-repository"

/* For a directory that is restored from a repository, or loses its nodes' record of backups.
 * Returns 0 or an errno value. */
MUST_CHECK int known_repositories_mark_unknown(void);

/* May the located repository be created without the option? FAILED: reported. */
MUST_CHECK enum outcome known_repositories_check_new(const struct cluster *cluster,
                                                     const struct repository *repository);

/* Remember an open repository. A failure only warns: a full disk must not prevent a backup. */
void known_repositories_add(const struct cluster *cluster, const struct repository *repository);

#endif
