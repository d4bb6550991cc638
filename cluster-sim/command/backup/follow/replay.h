/* Applies segments to the pages of their backup, in at most 256 MiB of memory: if they change more
 * pages than fit, they are read again for each range of pages. */
#ifndef EIDOLON_COMMAND_FOLLOW_REPLAY_H
#define EIDOLON_COMMAND_FOLLOW_REPLAY_H

#include "cluster-sim/command/backup/follow/changes.h"
#include "cluster-sim/command/backup/repository/catalog.h"
#include "cluster-sim/command/disks/backup_content.h"

/* Zeros: no segment is applied. Free `changes`. */
struct replay {
    struct repository *repository;
    uint64_t stream;
    uint32_t first, end; /* the segments that are applied */
    uint32_t missing;    /* of those; a bridge replaces them */
    struct changes changes;
    bool is_cut; /* the next one is missing or damaged */
};

/* Waits for a file of the repository that is missing or partial. False: that is futile. */
typedef bool replay_await(const char *name);

/* Choose the segments of `entry` up to the second `until_s`, and give `content` their last state.
 * UINT64_MAX: as far as they can be read. `await` may be NULL. FAILED, reported: that second may
 * need a missing one. */
MUST_CHECK enum outcome replay_open(struct replay *replay, struct repository *repository,
                                    const struct catalog_entry *entry, uint64_t until_s,
                                    replay_await *await, struct backup_content *content);
/* When the state has been used. DEGRADED, reported: it is cut. */
MUST_CHECK enum outcome replay_conclude(const struct replay *replay);

/* These two return CORRUPT if a segment cannot be read again. */

/* The first changed page from `from` on, or an earlier one; UINT32_MAX: there is none. */
MUST_CHECK enum status replay_next(struct replay *replay, uint32_t from, uint32_t *page);
/* `content` is the backup's. */
MUST_CHECK enum status replay_apply(struct replay *replay, uint32_t page, uint8_t *content);

#endif
