/* `backup --follow --to`: keeps a far copy of a repository. No call waits for the far end.
 *
 * Jobs (rclone.h) run side by side. Three send the newest segments. One sends all else, and
 * deletes. One lists the top directory, which shows a take-over and an emptied far end.
 *
 * 1. A point is confirmed when the far end has a backup of its stream, and all changes between.
 * 2. A root is sent after all packs, and deleted before them.
 * 3. A file is deleted only if the journal REPOSITORY_PRUNED names it, and after the far end has
 *    everything that the repository had then.
 * 4. After an outage a bridge (repository/format.h) or a backup replaces the backlog,
 *    which is sent last.
 * 5. After the far end was emptied, a point is confirmed only by listings that began after it had
 *    arrived, until a minute has shown no further loss. The backlog waits meanwhile. */
#ifndef EIDOLON_COMMAND_BACKUP_FAR_SENDER_H
#define EIDOLON_COMMAND_BACKUP_FAR_SENDER_H

#include <glib.h>
#include <stdbool.h>

#include "cluster-sim/command/backup/follow/point.h"
#include "cluster-sim/command/base/outcome.h"

/* What has happened in one round. Pointers are valid until the next. */
struct far_news {
    const struct follow_point *confirmed; /* the newest; NULL: the far end has none */
    GHashTable *top;                      /* a new listing of its top (files.h), or NULL */
    bool is_unreachable;                  /* that listing has failed */
    uint64_t backlog_stream;              /* not 0: it wants a bridge, or else a backup */
    uint32_t backlog_first;               /* the first segment that the far end lacks */
    bool is_busy;                         /* the next round should come soon */
};

/* `repository` is absolute; both stay borrowed. The top is listed each `every_ms`. */
MUST_CHECK enum outcome far_sender_start(const char *remote, const char *repository,
                                         unsigned every_ms);
/* The repository has all of `point`. */
void far_sender_offer(const struct follow_point *point);
/* The last segment that was offered is the bridge that this round has asked for. */
void far_sender_take_bridge(void);
/* The repository has a new file that is no part of a point. */
void far_sender_look_again(void);
struct far_news far_sender_round(void);

#endif
