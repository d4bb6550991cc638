/* Which files of a repository (repository/format.h) travel, and in which order.
 *
 * A table of files maps each name to its size, which is never 0. Files do not change, so a copy of
 * at least that size is whole, and is never written again. A shorter one was interrupted. */
#ifndef EIDOLON_COMMAND_BACKUP_FAR_FILES_H
#define EIDOLON_COMMAND_BACKUP_FAR_FILES_H

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/backup/repository/format.h"

/* Files of a take-over; only their names matter. Each ends with the text of far_files_sign. */
#define FAR_MARKER "take-over-" /* at the far end: the new site asks for the suspension */
#define FAR_SEEN "seen-"        /* at the old site: it has obeyed, and will not do so again */
#define FAR_RECEIPT "taken-"    /* from the old site: the far end has its last state */

/* Each needs those before it. */
enum far_kind { FAR_KEY, FAR_PACK, FAR_ROOT, FAR_SEGMENT, FAR_TAKEN, FAR_KINDS };

/* Of the newest segments at a far end, so many may have uploads still under way before them. */
enum { FAR_SEGMENTS_IN_FLIGHT = 24 };

/* To be listed in this order: a root that is found had its packs before they are listed. */
enum { FAR_TOP, FAR_BACKUPS, FAR_PACKS, FAR_SEGMENTS, FAR_DIRECTORIES };
extern const char *const far_directories[FAR_DIRECTORIES];

/* FAR_KINDS: it does not travel, as any name that could lead out of the repository. */
enum far_kind far_files_kind(const char *name);

GHashTable *far_files_new(void);
/* 0: it is absent. */
uint64_t far_files_size(GHashTable *files, const char *name);
uint64_t far_files_local_size(const char *repository, const char *name);
void far_files_add(GHashTable *files, GHashTable *more);
/* A new table of the local repository. */
GHashTable *far_files_scan(const char *repository);
/* The names of this `kind` that `from` has and `to` lacks, sorted, in a new array. */
GPtrArray *far_files_missing(GHashTable *from, GHashTable *to, enum far_kind kind);

/* `id`, and a signature of it and of `lineage` under the repository's key. The caller frees it. */
char *far_files_sign(const struct repository_key *key, const uint8_t lineage[16], uint32_t id);

#endif
