#include "cluster-sim/command/backup/follow/base.h"

#include <sys/file.h>

#include "cluster-sim/command/backup/follow/source.h"
#include "cluster-sim/command/backup/repository/prune.h"
#include "cluster-sim/command/backup/unfinished.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/past.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/node_identity.h"

enum { COMMIT_WAIT_MS = 5000, COMMIT_ASK_MS = 50, KEPT_MIN = 3 };

static uint64_t epoch_min;

/* A world that was replayed from a log may end with entries that a new leader drops. */
static bool await_commit(const struct world_source *source)
{
    for (const uint64_t end_ms = clock_ms() + COMMIT_WAIT_MS; source->term != 0;
         sleep_ms(COMMIT_ASK_MS)) {
        const struct tail_view view = tail_parse_view(follow_source_ask(NULL, "status"));
        if (view.term == source->term && view.epoch >= source->record.epoch) {
            break;
        }
        if (clock_ms() > end_ms) {
            return false;
        }
    }
    return source->record.epoch >= epoch_min;
}

static enum status read_source(void *backup, struct world_source *source, bool *failed)
{
    struct unfinished unfinished;
    const enum status status = unfinished_find(source, 0, &unfinished);
    *failed = unfinished.point != 0 || (status == STATUS_OK && !await_commit(source));
    if (*failed) {
        (void)outcome_fail(OUTCOME_FAILED, "no backup is taken now, as %s is unfinished",
                           unfinished.point != 0 ? unfinished.what : "a commit");
        return STATUS_REFUSED;
    }
    source->may_be_behind = false; /* the segments have the rest */
    return status == STATUS_OK ? incremental_write(backup, source, failed) : status;
}

enum outcome follow_base_take(struct cluster *cluster, struct incremental *backup, uint64_t epoch)
{
    const struct world_taker taker = {.what = "backup", .read = read_source, .context = backup};
    epoch_min = epoch;
    TRY(repository_relock(&backup->repository, REPOSITORY_ADD));
    TRY(world_take(cluster, &taker));
    if ((backup->save.entry.root.flags & ROOT_INCOMPLETE) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "pages of the world are lost, so no segment can follow; save the rest: "
                            "%s backup %s FILE",
                            command_name(), cluster->shown);
    }
    TRY(incremental_finish(backup, 0));
    progress("backup %s is in %s", backup->save.entry.id, backup->repository.shown);
    /* As a file: the cluster may have no repository with the administrator's key. */
    if (node_identity_here() != 0) {
        status_past_note_backup(node_identity_here(), true);
    } else {
        node_ops(cluster)->note_backup(cluster, true);
    }
    return incremental_report_damage(backup);
}

/* The last few stay in any case, as the clock may have jumped. */
enum outcome follow_base_prune(struct incremental *backup, uint64_t keep_s)
{
    struct repository *repository = &backup->repository;
    const struct catalog_entry *newest = &backup->save.entry;
    unsigned kept = 0, unwanted = 0;
    uint64_t next_s = newest->root.made_s, freed_bytes;
    if (flock(repository->lock, LOCK_EX | LOCK_NB) != 0) {
        return OUTCOME_OK;
    }
    TRY(repository_relock(repository, REPOSITORY_PRUNE));
    for (size_t at = repository->backup_count; at-- > 0;) {
        struct catalog_entry *entry = &repository->backups[at];
        if (entry->root.stream != 0 && catalog_same_cluster(entry, newest)) {
            entry->is_unwanted = ++kept > KEPT_MIN && next_s + keep_s < newest->root.made_s;
            unwanted += entry->is_unwanted;
            next_s = entry->root.made_s;
        }
    }
    const struct prune_options options = {.unused_percent_max = PRUNE_UNUSED_PERCENT};
    return unwanted > 0 ? prune_repository(repository, &options, &freed_bytes) : OUTCOME_OK;
}
