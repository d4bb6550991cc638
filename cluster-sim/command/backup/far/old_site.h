/* The old site's part of a take-over (backup/take_over.h), in `backup --follow --to`. It tells the
 * nodes what the far end has (replicate/node/node_site.h). Works in the cluster's directory.
 *
 * Each marker is obeyed once, so `world resume` lasts. */
#ifndef EIDOLON_COMMAND_BACKUP_FAR_OLD_SITE_H
#define EIDOLON_COMMAND_BACKUP_FAR_OLD_SITE_H

#include "cluster-sim/command/backup/far/sender.h"
#include "cluster-sim/command/backup/repository/repository.h"
#include "cluster-sim/command/state/cluster.h"

/* After each far_sender_round. True: a take-over waits for the last segment. */
bool old_site_round(const struct cluster *cluster, const struct repository *repository,
                    const struct far_news *news);

#endif
