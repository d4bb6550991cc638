#include "cluster-sim/command/disks/disk_knowledge.h"

#include <stdio.h>
#include <string.h>

#include "consensus/log.h"
#include "consensus/message.h"
#include "consensus/vote.h"
#include "replicate/limits.h"
#include "replicate/store/store_restore_points.h"
#include "replicate/world/image/delta.h"

static enum status open_log(struct disk_knowledge *out, const struct disk_superblock *superblock,
                            char reason[REASON_BYTES_MAX])
{
    return log_open(out->log, superblock->log_offset, superblock->log_bytes, out->raft_id,
                    superblock->raft_index, superblock->raft_term, reason);
}

enum status disk_knowledge_open(struct disk_knowledge *out, struct store_file *file,
                                char reason[REASON_BYTES_MAX])
{
    const struct disk_superblock *superblock = store_superblock(store_file_store(file));
    *out = (struct disk_knowledge){
        .raft_id = raft_id_make(superblock->node_number, superblock->incarnation)};
    enum status status = log_create(&out->log, store_file_machine(file), LOG_REGION_BYTES_MAX);
    if (status == STATUS_OK) {
        const uint64_t failed_reads = store_file_failed_reads(file);
        store_file_fail_bad_sectors(file, true);
        status = open_log(out, superblock, reason);
        store_file_fail_bad_sectors(file, false);
        /* A node would refuse this log, but the entries before the damage are worth having. */
        out->may_lack_entries = status != STATUS_OK;
        if (status != STATUS_OK && store_file_failed_reads(file) > failed_reads) {
            status = open_log(out, superblock, reason);
        }
        if (log_is_cut(out->log)) {
            status = STATUS_OK;
        } else if (status == STATUS_OK && out->may_lack_entries) {
            (void)snprintf(reason, REASON_BYTES_MAX, "bad sectors may hide the end of its log");
        }
    }
    if (out->may_lack_entries) {
        const struct log_mark *mark = log_newest_mark(out->log);
        out->mark = (struct disk_mark){mark->last_term, mark->last_index, mark->commit_index};
    }
    if (status == STATUS_OK) {
        bool empty = log_first_index(out->log) > log_last_index(out->log);
        out->index = empty ? superblock->raft_index : log_last_index(out->log);
        out->term = empty ? superblock->raft_term : log_term_of(out->log, out->index);
    }
    return status;
}

enum status disk_knowledge_members(const struct disk_knowledge *knowledge, struct store_file *file,
                                   struct disk_member members[DISK_MEMBERS_MAX], uint32_t *count)
{
    static uint8_t scratch[ENTRY_BODY_BYTES_MAX];
    const struct disk_superblock *superblock = store_superblock(store_file_store(file));
    struct log *log = knowledge->log;
    uint64_t index = log_last_index(log);
    while (index >= log_first_index(log) && log_type_of(log, index) != LOG_CHANGE) {
        index--;
    }
    if (index < log_first_index(log)) {
        memcpy(members, superblock->members, sizeof superblock->members);
        *count = superblock->member_count;
        return STATUS_OK;
    }
    struct log_view view;
    enum status status = log_read(log, index, scratch, &view);
    if (status == STATUS_OK) {
        status =
            seal_check_members(store_file_keys(file), view.body, view.body_bytes, view.entry.tag);
    }
    return status == STATUS_OK ? members_decode(view.body, view.body_bytes, members, count)
                               : status;
}

void disk_knowledge_standing(const struct disk_knowledge *knowledge, struct store_file *file,
                             struct standing *out)
{
    const struct disk_superblock *superblock = store_superblock(store_file_store(file));
    struct vote *vote = NULL;
    bool is_fresh = false;
    *out = (struct standing){0};
    if (vote_create(&vote, store_file_machine(file)) == STATUS_OK &&
        vote_open(vote, superblock->cluster_id, knowledge->raft_id, &is_fresh) == STATUS_OK) {
        *out = *vote_standing(vote);
    }
    ancestry_extend(&out->ancestry, superblock->raft_index, superblock->raft_term);
    if (knowledge->log != NULL) {
        const struct log_mark *mark = log_newest_mark(knowledge->log);
        ancestry_extend(&out->ancestry, mark->commit_index, mark->commit_term);
    }
}

/* The world while the log is replayed. */
struct replay {
    struct world_record record;
    struct store_file *file;
    struct page_view *pages;
    uint64_t digest;
    struct moment_list *points;
};

/* Begin again with the pinned image; with zeros if there is none. */
static void rebase(struct replay *replay)
{
    const struct checkpoint *pinned = store_pinned(store_file_store(replay->file));
    page_view_drop_changes(replay->pages);
    replay->pages->sums = store_file_pinned_sums(replay->file);
    replay->record = (struct world_record){.life = WORLD_LIFE_NONE};
    if (pinned != NULL) {
        replay->record = pinned->record;
        replay->digest = pinned->digest;
    }
    replay->pages->knows_checks = replay->record.checks_epoch == replay->record.epoch;
}

static enum status take_delta(struct replay *replay, const uint8_t *bytes, size_t count)
{
    struct delta delta;
    enum status status =
        delta_decode(bytes, count, (uint64_t)replay->pages->pages_max * STORE_BLOCK_BYTES, &delta);
    if (status != STATUS_OK) {
        return status;
    }
    if (delta.world != WORLD_NUMBER || delta.epoch != replay->record.epoch + 1) {
        return delta.world != WORLD_NUMBER ? STATUS_INVALID : STATUS_STALE;
    }
    replay->record = delta.record;
    replay->digest = delta.digest;
    return page_view_change(replay->pages, delta.items, delta.item_bytes);
}

/* Parts of an epoch, as they are put together. */
struct assembly {
    uint64_t epoch;
    uint32_t next, parts; /* next 0: none is under way */
    size_t bytes;
};

/* One more part; with the last one the epoch is applied. One that a former host began and nobody ended
 * is forgotten when the next begins. */
static enum status take_part(struct replay *replay, struct assembly *assembly,
                             const struct log_view *view)
{
    static uint8_t delta[DELTA_BYTES_MAX];
    const struct group_entry *entry = &view->entry;
    if (entry->part == 0) {
        *assembly = (struct assembly){.epoch = entry->epoch, .parts = entry->parts};
    }
    if (entry->epoch != assembly->epoch || entry->part != assembly->next ||
        entry->parts != assembly->parts || entry->bytes != view->body_bytes ||
        assembly->bytes + entry->bytes > DELTA_BYTES_MAX) {
        return STATUS_CORRUPT;
    }
    const struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    enum status status =
        seal_open_body(store_file_keys(replay->file), &context, entry->nonce, view->body,
                       entry->bytes, entry->tag, delta + assembly->bytes);
    assembly->bytes += entry->bytes;
    assembly->next++;
    if (status == STATUS_OK && assembly->next == assembly->parts) {
        status = take_delta(replay, delta, assembly->bytes);
    }
    return status;
}

/* Replay a rewind that was in progress when the cluster stopped. */
static enum status go_back(struct replay *replay, const struct moment_rewind *rewind)
{
    if (store_file_pin_restore_point(replay->file, rewind->number) != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    rebase(replay);
    moment_rewind_record(rewind, &replay->record, &replay->digest);
    return STATUS_OK;
}

/* A repeated reset changes nothing. */
static void reset(struct replay *replay, uint64_t epoch)
{
    if (epoch == replay->record.epoch + 1) {
        store_unpin(store_file_store(replay->file));
        rebase(replay);
        replay->record.epoch = epoch;
    }
}

static enum status take_list(struct replay *replay, const struct log_view *view)
{
    static struct moment_list list;
    const struct group_entry *entry = &view->entry;
    const struct seal_context context = seal_context_delta(entry->world, entry->epoch, 0, 1);
    if (view->body_bytes != sizeof list) {
        return STATUS_UNKNOWN_VERSION;
    }
    enum status status = seal_open_body(store_file_keys(replay->file), &context, entry->nonce,
                                        view->body, sizeof list, entry->tag, &list);
    status = status == STATUS_OK ? moment_list_check(&list) : status;
    if (status != STATUS_OK) {
        return status;
    }
    *replay->points = list;
    return list.rewind.epoch > entry->epoch ? go_back(replay, &list.rewind) : STATUS_OK;
}

static enum status apply_log(struct replay *replay, struct log *log)
{
    static uint8_t scratch[ENTRY_BODY_BYTES_MAX];
    struct assembly assembly = {.epoch = 0};
    enum status status = STATUS_OK;
    for (uint64_t index = log_first_index(log); index <= log_last_index(log) && status == STATUS_OK;
         index++) {
        struct log_view view;
        status = log_read(log, index, scratch, &view);
        if (status != STATUS_OK || view.type != LOG_COMMAND ||
            view.entry.world == GROUP_ROSTER_WORLD) {
            continue;
        }
        if (view.entry.type == GROUP_ENTRY_RESET) {
            reset(replay, view.entry.epoch);
        } else if (view.entry.world == MOMENT_LIST_WORLD) {
            status = take_list(replay, &view);
        } else if (view.entry.type == GROUP_ENTRY_EPOCH) {
            status = take_part(replay, &assembly, &view);
        }
    }
    return status;
}

enum status disk_knowledge_apply(struct disk_knowledge *knowledge, struct store_file *file,
                                 struct page_view *pages, struct world_record *record,
                                 uint64_t *digest)
{
    struct replay replay = {.file = file, .pages = pages, .points = &knowledge->points};
    knowledge->points = *store_moments(store_file_store(file));
    rebase(&replay);
    enum status status = apply_log(&replay, knowledge->log);
    if (status != STATUS_OK || replay.record.life == WORLD_LIFE_NONE) {
        return status != STATUS_OK ? status : STATUS_EMPTY;
    }
    page_view_sort(pages);
    *record = replay.record;
    *digest = replay.digest;
    return STATUS_OK;
}
