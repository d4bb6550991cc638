#include "cluster-sim/command/backup/incremental.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/backup_write.h"
#include "cluster-sim/command/backup/known_repositories.h"
#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/origin.h"
#include "cluster-sim/command/state/placement.h"

static_assert((int)BACKUP_HEAD_BYTES_MAX <= REPOSITORY_HEAD_BYTES_MAX, "a root has room for it");

enum outcome incremental_open(struct incremental *backup, const struct cluster *cluster,
                              const char *directory, const char *passphrase_file, bool reads_all,
                              bool may_create)
{
    char path[PATH_MAX];
    *backup =
        (struct incremental){.cluster = cluster, .repository.lock = -1, .reads_all = reads_all};
    if (!cluster_resolve(cluster, directory, path)) {
        return outcome_fail(OUTCOME_USAGE, "the name of the repository is too long");
    }
    TRY(files_refuse_reserved(path));
    TRY(repository_locate(&backup->repository, path, directory, REPOSITORY_ADD));
    if (backup->repository.is_new && !may_create) {
        TRY(known_repositories_check_new(cluster, &backup->repository));
    }
    TRY(backup_unlock_repository(&backup->repository, passphrase_file));
    known_repositories_add(cluster, &backup->repository);
    if (backup->repository.is_new) {
        progress("created the repository %s; without its passphrase nobody can open it, you "
                 "included",
                 backup->repository.shown);
    }
    return OUTCOME_OK;
}

/* Only once there is a world to read, so that a refused backup leaves no unfinished one. */
static enum outcome begin_run(struct incremental *backup)
{
    const struct cluster *cluster = backup->cluster;
    struct repository_root about = {.made_s = (uint64_t)time(NULL),
                                    .instance = origin_instance(cluster),
                                    .flags = backup->reads_all ? ROOT_READS_ALL : 0};
    static_assert(sizeof about.cluster_id == sizeof cluster->id, "a root has the whole ID");
    memcpy(about.cluster_id, cluster->id, sizeof about.cluster_id);
    text_copy(about.name, sizeof about.name, strrchr(cluster->directory, '/') + 1);
    TRY(save_begin(&backup->save, &backup->repository, &about));
    if (backup->save.parent != NULL && backup->save.parent->is_unfinished) {
        progress("resuming from the unfinished backup %s", backup->save.parent->id);
    }
    return OUTCOME_OK;
}

/* --- For struct save_source --- */

static enum status read_outline(void *context, uint32_t level, uint32_t index,
                                struct store_outline *out)
{
    struct world_source *source = context;
    const enum status status = page_rescue_outline(source->rescue, level, index, out);
    return status == STATUS_OK ? page_view_amend_outline(&source->pages, out) : status;
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content)
{
    const struct world_source *source = context;
    return page_view_read_ahead(&source->pages, page, ahead, content);
}

static bool has_loss(void *context)
{
    const struct world_source *source = context;
    return page_rescue_lost_count(source->rescue) > 0;
}

static void keep(void *context)
{
    world_source_keep(context);
}

/* --- The backup --- */

/* A host that runs `backup --follow` has the repository's passphrase. */
static bool may_store_keys(const struct incremental *backup)
{
    const struct repository *repository = &backup->repository;
    for (size_t at = 0; at < repository->backup_count && backup->link.stream == 0; at++) {
        if (repository->backups[at].root.stream != 0 && placement_of(backup->cluster)->has_agents) {
            progress("warning: the backup lacks the administrator's key, as `backup --follow` "
                     "writes to %s; for `restore --folder-only`, use another repository",
                     repository->shown);
            return false;
        }
    }
    return backup->link.stream == 0;
}

enum status incremental_write(struct incremental *backup, struct world_source *source, bool *failed)
{
    const struct save_source pages = {
        source, source->pages.sums.pages, read_outline, read_page, has_loss, keep};
    struct repository_root *root = &backup->save.entry.root;
    *failed = backup->save.writer == NULL && begin_run(backup) != OUTCOME_OK;
    if (*failed) {
        return STATUS_IO_ERROR;
    }
    if (source->host_disk != NULL && backup->save.parent != NULL && !backup->save.reads_all) {
        host_disk_expect_scattered(source->host_disk);
    }
    enum status status = save_pages(&backup->save, &pages, failed);
    status = status == STATUS_OK ? world_source_settle(source, root->hashes, root->pages) : status;
    if (status != STATUS_OK) {
        return status;
    }
    root->flags = source->lost_count > 0 || source->may_be_behind ? ROOT_INCOMPLETE : 0;
    *failed = backup_head_build(backup->cluster, source, may_store_keys(backup), &backup->head) !=
              OUTCOME_OK;
    return *failed ? STATUS_IO_ERROR : STATUS_OK;
}

enum outcome incremental_finish(struct incremental *backup, uint64_t point_ms)
{
    if (point_ms != 0) {
        backup->save.entry.root.made_s = point_ms / 1000;
        backup->save.entry.root.flags |= ROOT_OF_POINT;
    }
    backup->save.entry.root.stream = backup->link.stream;
    backup->save.entry.root.first_segment = backup->link.first_segment;
    backup->save.entry.root.ordinal = backup->link.ordinal;
    return save_finish(&backup->save, &backup->head);
}

const char *backup_size_text(uint64_t bytes, char text[AMOUNT_BYTES])
{
    (void)snprintf(text, AMOUNT_BYTES, "%.1f MiB", (double)bytes / (1 << 20));
    return bytes < 100 << 20 ? text : amount_of_bytes(bytes, text);
}

void incremental_report(const struct incremental *backup, json_t *json)
{
    const struct repository *repository = &backup->repository;
    const struct save *save = &backup->save;
    const uint64_t world_bytes = (uint64_t)save->entry.root.pages * REPOSITORY_PAGE_BYTES;
    const uint64_t read_bytes = world_source_read_bytes() + repository->read_bytes;
    char world[AMOUNT_BYTES], read[AMOUNT_BYTES], written[AMOUNT_BYTES];
    if (json == NULL) {
        printf("backup %s of %s is in %s: a world of %s; read %s, wrote %s\n", save->entry.id,
               backup->cluster->shown, repository->shown, backup_size_text(world_bytes, world),
               backup_size_text(read_bytes, read),
               backup_size_text(repository->written_bytes, written));
        printf("to restore it: %s restore %s DIR --backup %s\n", command_name(), repository->shown,
               save->entry.id);
        return;
    }
    json_put(json, "id", json_text(save->entry.id, true));
    json_put(json, "parent",
             save->parent != NULL ? json_text(save->parent->id, true) : json_null());
    json_put(json, "world_bytes", json_unsigned(world_bytes, true));
    json_put(json, "changed_bytes",
             json_unsigned(save->stored_pages * REPOSITORY_PAGE_BYTES, true));
    json_put(json, "read_bytes", json_unsigned(read_bytes, true));
    json_put(json, "repository_read_bytes", json_unsigned(repository->read_bytes, true));
    json_put(json, "written_bytes", json_unsigned(repository->written_bytes, true));
}

enum outcome incremental_report_damage(struct incremental *backup)
{
    if (packs_report(&backup->repository) == 0 && !backup->save.met_damage) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_DEGRADED,
                        "%s has missing or damaged files; the new backup needs none of them, but "
                        "older ones may: %s backup --verify %s",
                        backup->repository.shown, command_name(), backup->repository.shown);
}

void incremental_close(struct incremental *backup)
{
    save_free(&backup->save);
    repository_close(&backup->repository);
    explicit_bzero(&backup->head, sizeof backup->head);
}
