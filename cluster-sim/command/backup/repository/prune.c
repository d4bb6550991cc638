#include "cluster-sim/command/backup/repository/prune.h"

#include <string.h>

#include "cluster-sim/command/backup/repository/check.h"
#include "cluster-sim/command/backup/repository/pack_writer.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "include/check.h"

/* False: a finished backup that stays is damaged. */
static bool mark(struct repository *repository)
{
    bool is_intact = true;
    for (size_t at = 0; at < repository->backup_count; at++) {
        struct catalog_entry *entry = &repository->backups[at];
        if (entry->is_unwanted) {
            continue;
        }
        check_backup(repository, entry, CHECK_TREE);
        if (entry->is_unfinished) {
            entry->is_unwanted = entry->is_damaged;
        } else if (entry->is_damaged) {
            progress("backup %s is damaged", entry->id);
            is_intact = false;
        }
    }
    return is_intact;
}

static enum outcome delete_roots(struct repository *repository)
{
    for (size_t at = 0; at < repository->backup_count; at++) {
        const struct catalog_entry *entry = &repository->backups[at];
        TRY(entry->is_unwanted ? catalog_delete(repository, entry) : OUTCOME_OK);
    }
    return repository_sync(repository, "backups/");
}

static bool is_used(const struct pack *pack)
{
    return blob_set_count(pack->used, PACK_BLOBS_MAX) > 0;
}

/* What file_write leaves when it is killed. */
static enum outcome delete_if_temporary(struct repository *repository, const char *name)
{
    const char *suffix = strrchr(name, '.');
    const bool is_ours = strspn(strrchr(name, '/') + 1, "0123456789abcdef") == CATALOG_ID_BYTES - 1;
    return is_ours && suffix != NULL && strcmp(suffix, ".new") == 0
               ? repository_delete(repository, name)
               : OUTCOME_OK;
}

/* The other files of a pack stay until the one that counts has been verified. */
static enum outcome delete_if_unused(struct repository *repository, const char *name)
{
    struct blob_address address;
    uint32_t bytes;
    if (!packs_parse_name(name, &address, &bytes)) {
        return delete_if_temporary(repository, name);
    }
    struct pack *pack = packs_get(repository, address);
    if (!is_used(pack)) {
        packs_set_file(repository, pack, 0);
    } else if (bytes == pack->bytes || pack->has_other_files) {
        return OUTCOME_OK;
    }
    return repository_delete(repository, name);
}

static uint64_t unused_bytes(struct repository *repository, struct pack *pack)
{
    static struct pack_extent extents[PACK_BLOBS_MAX];
    uint64_t bytes = 0;
    if (!is_used(pack)) {
        return pack->bytes;
    }
    if (memcmp(pack->used, pack->header.present, sizeof pack->used) == 0 ||
        !packs_read_extents(repository, pack, extents)) {
        return 0;
    }
    for (uint32_t blob = 0, rank = 0; blob < PACK_BLOBS_MAX; blob++) {
        if (blob_set_has(pack->header.present, blob)) {
            bytes += blob_set_has(pack->used, blob) ? 0 : extents[rank].bytes + sizeof *extents;
            rank++;
        }
    }
    return bytes < pack->bytes ? bytes : pack->bytes;
}

static bool needs_rewrite(const struct pack *pack, uint64_t unused,
                          const struct prune_options *options)
{
    return unused * 100 > (uint64_t)pack->bytes * options->unused_percent_max ||
           pack->has_other_files || pack->is_flagged || pack->fault != NULL;
}

static enum outcome rewrite(struct repository *repository, struct pack_writer *writer,
                            struct pack *pack)
{
    char name[REPOSITORY_NAME_BYTES];
    const uint32_t before = pack->bytes;
    const enum outcome outcome = pack_writer_rewrite(writer, pack);
    if (outcome != OUTCOME_OK) {
        return outcome == OUTCOME_DEGRADED ? OUTCOME_OK : outcome; /* it keeps its fault */
    }
    pack->has_other_files = false;
    if (pack->bytes != before) {
        TRY(repository_delete(repository, packs_name(pack_address(pack, 0), before, name)));
        TRY(pack->is_flagged ? repository_sync(repository, name) : OUTCOME_OK);
    }
    return packs_unflag(repository, pack);
}

static enum outcome sweep(struct repository *repository, const struct prune_options *options)
{
    const struct pack_table *table = repository->packs;
    enum outcome outcome = OUTCOME_OK;
    TRY(repository_list(repository, "backups", delete_if_temporary));
    TRY(packs_list(repository, delete_if_unused));
    struct pack_writer *writer = pack_writer_create(repository, 0);
    for (size_t at = 0; at < table->count && outcome == OUTCOME_OK; at++) {
        struct pack *pack = table->all[at];
        if (!is_used(pack)) {
            pack->fault = NULL;
            outcome = packs_unflag(repository, pack);
        } else if (needs_rewrite(pack, unused_bytes(repository, pack), options)) {
            outcome = rewrite(repository, writer, pack);
        }
        if (progress_is_due()) {
            progress("freeing space: %zu of %zu packs", at + 1, table->count);
        }
    }
    pack_writer_free(writer);
    return outcome == OUTCOME_OK ? packs_list(repository, delete_if_unused) : outcome;
}

static uint64_t estimate(struct repository *repository, const struct prune_options *options)
{
    uint64_t bytes = 0;
    for (size_t at = 0; at < repository->packs->count; at++) {
        struct pack *pack = repository->packs->all[at];
        const uint64_t unused = unused_bytes(repository, pack);
        bytes += !is_used(pack) || needs_rewrite(pack, unused, options) ? unused : 0;
    }
    return bytes;
}

enum outcome prune_repository(struct repository *repository, const struct prune_options *options,
                              uint64_t *freed_bytes)
{
    CHECK(options->is_dry_run || repository->use == REPOSITORY_PRUNE);
    *freed_bytes = 0;
    const bool is_intact = mark(repository);
    if (!options->is_dry_run && (is_intact || options->is_by_name)) {
        TRY(delete_roots(repository));
    }
    if (!is_intact) {
        packs_report(repository);
        return outcome_fail(options->is_by_name ? OUTCOME_DEGRADED : OUTCOME_FAILED,
                            "%s while a damaged backup stays; copy its files again, or delete it: "
                            "%s backup --prune %s --backup ID",
                            options->is_by_name ? "no space is freed" : "nothing is deleted",
                            command_name(), repository->shown);
    }
    if (options->is_dry_run) {
        *freed_bytes = estimate(repository, options);
        return OUTCOME_OK;
    }
    const uint64_t before = repository->deleted_bytes;
    TRY(segments_prune(repository));
    TRY(sweep(repository, options));
    const uint64_t deleted = repository->deleted_bytes - before;
    *freed_bytes = deleted > repository->written_bytes ? deleted - repository->written_bytes : 0;
    if (packs_report(repository) > 0) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "a backup that stays is damaged; take a new one, and run: %s backup "
                            "--verify %s",
                            command_name(), repository->shown);
    }
    return OUTCOME_OK;
}
