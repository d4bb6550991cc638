#include "cluster-sim/command/backup/follow/replay.h"

#include "cluster-sim/command/backup/far/files.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/timestamp.h"

enum { RANGE_PAGES = 32768 };

static enum outcome refuse(const struct replay *replay, const struct catalog_entry *entry,
                           uint64_t reached_s)
{
    char name[REPOSITORY_NAME_BYTES], when[TIMESTAMP_BYTES];
    when[strcspn(timestamp_text(reached_s, when), ",")] = 0;
    return outcome_fail(OUTCOME_FAILED,
                        "%s/%s is missing or damaged; copy it again, or give up what came later: "
                        "%s restore %s DIR --backup %s --at '%s'",
                        replay->repository->shown, segments_name(replay->stream, replay->end, name),
                        command_name(), replay->repository->shown, entry->id, when);
}

/* A far end that is in use has gaps and partial files among its last segments. */
static bool read_or_await(const struct replay *replay, const struct catalog_entry *entry,
                          replay_await *await, uint32_t number, struct segment *segment)
{
    char name[REPOSITORY_NAME_BYTES];
    const bool may_be_late = await != NULL && number == replay->end &&
                             number < entry->segment_end &&
                             entry->segment_end - number <= FAR_SEGMENTS_IN_FLIGHT;
    while (!segments_read(replay->repository, replay->stream, number, segment)) {
        if (!may_be_late || !await(segments_name(replay->stream, number, name))) {
            return false;
        }
    }
    return true;
}

/* Items hold new bytes, so a segment applies to any state from the epochs that it spans. */
enum outcome replay_open(struct replay *replay, struct repository *repository,
                         const struct catalog_entry *entry, uint64_t until_s, replay_await *await,
                         struct backup_content *content)
{
    const uint32_t first = entry->root.first_segment, owned_end = first + entry->segment_count;
    struct backup_facts *facts = &content->facts;
    struct segment segment;
    *replay = (struct replay){repository, entry->root.stream, first, first, 0, {0}, false};
    changes_reset(&replay->changes, 0, RANGE_PAGES);
    for (uint32_t number = first, missing = 0;
         number == replay->end ||
         (number < entry->segment_end && number - replay->end <= BRIDGE_SEGMENTS_MAX);
         number++) {
        if (!read_or_await(replay, entry, await, number, &segment)) {
            missing++;
            continue;
        }
        g_autofree const uint8_t *items = segment.items;
        const struct segment_head *head = &segment.head;
        const bool is_too_late = head->time_ms / 1000 > until_s;
        if (number != replay->end && (is_too_late || head->from_epoch > content->record.epoch)) {
            continue;
        }
        if (is_too_late) {
            return OUTCOME_OK;
        }
        if (head->record.epoch <= content->record.epoch && replay->first == replay->end) {
            replay->first = replay->end = number + 1;
            missing = 0;
            continue;
        }
        if (head->from_epoch > content->record.epoch ||
            changes_merge(&replay->changes, items, segment.item_bytes) != STATUS_OK ||
            backup_content_take_size(facts, &head->record) != STATUS_OK) {
            return refuse(replay, entry, facts->made_s);
        }
        content->record = head->record;
        facts->digest = head->digest;
        facts->made_s = MAX(facts->made_s, head->time_ms / 1000);
        replay->end = number + 1;
        replay->missing = missing;
    }
    replay->is_cut = replay->end < MAX(owned_end + entry->lacks_segment, entry->segment_end) &&
                     facts->made_s < until_s;
    return replay->is_cut && until_s != UINT64_MAX ? refuse(replay, entry, facts->made_s)
                                                   : OUTCOME_OK;
}

enum outcome replay_conclude(const struct replay *replay)
{
    char name[REPOSITORY_NAME_BYTES];
    return !replay->is_cut
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_DEGRADED,
                              "this is not the newest state, as %s/%s is missing or damaged; look "
                              "for another copy of that file",
                              replay->repository->shown,
                              segments_name(replay->stream, replay->end, name));
}

static enum status load_range(struct replay *replay, uint32_t page)
{
    struct segment segment;
    if (page >= replay->changes.first && page < replay->changes.end) {
        return STATUS_OK;
    }
    changes_reset(&replay->changes, page, RANGE_PAGES);
    uint32_t missing = 0;
    for (uint32_t number = replay->first; number < replay->end; number++) {
        if (!segments_read(replay->repository, replay->stream, number, &segment)) {
            missing++;
            continue;
        }
        g_autofree const uint8_t *items = segment.items;
        if (changes_merge(&replay->changes, items, segment.item_bytes) != STATUS_OK) {
            return STATUS_CORRUPT;
        }
    }
    return missing <= replay->missing ? STATUS_OK : STATUS_CORRUPT;
}

enum status replay_next(struct replay *replay, uint32_t from, uint32_t *page)
{
    const bool has_any = replay->first != replay->end;
    const enum status status = has_any ? load_range(replay, from) : STATUS_OK;
    *page = has_any ? changes_next(&replay->changes, from) : UINT32_MAX;
    return status;
}

enum status replay_apply(struct replay *replay, uint32_t page, uint8_t *content)
{
    if (replay->first == replay->end) {
        return STATUS_OK;
    }
    const enum status status = load_range(replay, page);
    changes_apply(&replay->changes, page, content);
    return status;
}
