/* `backup --incremental`: connects a world (nodes/world_source.h) to a repository
 * (backup/repository/save.h). Works in the cluster's directory. Failures are reported. */
#ifndef EIDOLON_COMMAND_BACKUP_INCREMENTAL_H
#define EIDOLON_COMMAND_BACKUP_INCREMENTAL_H

#include "cluster-sim/command/backup/repository/save.h"
#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/nodes/world_source.h"

struct incremental {
    const struct cluster *cluster;
    struct repository repository;
    bool reads_all;
    struct {
        uint64_t stream;
        uint32_t first_segment, ordinal;
    } link; /* for the root, from `backup --follow` */
    struct save save;
    struct catalog_head head;
};

/* `directory` is as the user wrote it. `may_create`: even where known_repositories.h objects.
 * Call incremental_close, also after a failure. */
MUST_CHECK enum outcome incremental_open(struct incremental *backup, const struct cluster *cluster,
                                         const char *directory, const char *passphrase_file,
                                         bool reads_all, bool may_create);
/* Store the pages, as `read` of struct world_taker. Updates the source's `lost_count`. */
MUST_CHECK enum status incremental_write(struct incremental *backup, struct world_source *source,
                                         bool *failed);
/* The last world that was written becomes a backup. `point_ms`: the time of its restore point;
 * 0: it is the present, by this machine's clock. */
MUST_CHECK enum outcome incremental_finish(struct incremental *backup, uint64_t point_ms);
/* Print the result, or add it to `json` if that is not NULL. */
void incremental_report(const struct incremental *backup, json_t *json);
/* DEGRADED: the backup has met damage in the repository. */
MUST_CHECK enum outcome incremental_report_damage(struct incremental *backup);
void incremental_close(struct incremental *backup);

/* As amount_of_bytes, but to a tenth of a MiB for small sizes. */
const char *backup_size_text(uint64_t bytes, char text[AMOUNT_BYTES]);

#endif
