/* Which backups a retention policy keeps. */
#ifndef EIDOLON_COMMAND_REPOSITORY_RETENTION_H
#define EIDOLON_COMMAND_REPOSITORY_RETENTION_H

#include "cluster-sim/command/backup/repository/catalog.h"

enum retention_rule { KEEP_LAST, KEEP_DAILY, KEEP_WEEKLY, KEEP_MONTHLY, RETENTION_RULES };

/* Set `is_unwanted` in `entries`, which are oldest first. For each cluster, a rule keeps the newest
 * backup in each of the last `keep[rule]` periods that have one, in local time. These stay too: the
 * one written last, as a clock may be wrong; those that the rules keep if incomplete ones do not
 * count; unreadable ones; and unfinished ones that no finished one follows. A backup that is dated
 * after its successor uses up no period. */
void retention_apply(struct catalog_entry *entries, size_t count,
                     const unsigned keep[RETENTION_RULES]);

#endif
