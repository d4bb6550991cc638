#include "cluster-sim/tail/tail.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "consensus/log_internal.h"
#include "include/abi/abi.h"

enum {
    STALL_MS = 2000,  /* a node or a disk that is behind for so long is given up */
    FAILURES_MAX = 3, /* then no disk has the next epoch */
};

static _Alignas(LOG_BLOCK) uint8_t buffer[LOG_BATCH_BYTES_MAX];
static _Alignas(8) uint8_t records[LOG_REGION_BYTES_MAX / 2]; /* an epoch is at most that */
static uint8_t assembly[DELTA_BYTES_MAX];

struct tail_view tail_parse_view(const char *answer)
{
    struct tail_view view = {0};
    uint64_t margin_ms = 0;
    const char *raft = answer != NULL ? strstr(answer, "\nraft role ") : NULL;
    const char *world = raft != NULL ? strstr(answer, "\nworld ") : NULL;
    if (world == NULL ||
        sscanf(raft, " raft role %*s term %" SCNu64 " commit_index %*s applied_index %" SCNu64,
               &view.term, &view.applied_index) != 2 ||
        sscanf(world,
               " world %*s state %*s host %*s epoch %*s committed %" SCNu64 " digest %" SCNx64,
               &view.epoch, &view.digest) != 2) {
        return (struct tail_view){0};
    }
    const char *current = strstr(answer, "\ncurrent ");
    view.is_current = current != NULL && view.epoch != 0 &&
                      sscanf(current, " current age_ms %" SCNu64 " margin_ms %" SCNu64,
                             &view.age_ms, &margin_ms) == 2 &&
                      view.age_ms < STALL_MS;
    view.age_ms += margin_ms;
    return view;
}

/* --- Batches --- */

static const struct log_record *record_at(const uint8_t *bytes, size_t offset)
{
    return (const void *)(bytes + offset);
}

static size_t bytes_of(const struct log_record *record)
{
    return log_record_bytes_of(record->body_bytes);
}

static bool is_delta(const struct log_record *record)
{
    return record->type == LOG_COMMAND && record->entry.type == GROUP_ENTRY_EPOCH &&
           record->entry.world == WORLD_NUMBER;
}

/* Into `buffer`. `previous`: UINT64_MAX for any. EMPTY: none is there, or not all of it yet. */
static enum status read_batch(struct tail *tail, uint64_t offset, uint64_t previous,
                              struct log_batch *batch)
{
    const struct disk_superblock *disk = tail->disk.superblock;
    const struct log log = {.raft_id = raft_id_make(disk->node_number, disk->incarnation)};
    const uint64_t left = disk->log_bytes - offset, at = disk->log_offset + offset;
    enum status status = tail->ops->read(tail->context, at, buffer, LOG_BLOCK);
    memcpy(batch, buffer, sizeof *batch);
    if (status == STATUS_OK && batch->magic == LOG_BATCH_MAGIC &&
        (previous == UINT64_MAX || batch->previous == previous) &&
        batch->bytes <= (left < sizeof buffer ? left : sizeof buffer)) {
        if (batch->bytes > LOG_BLOCK) {
            status = tail->ops->read(tail->context, at + LOG_BLOCK, buffer + LOG_BLOCK,
                                     batch->bytes - LOG_BLOCK);
        }
        bool is_valid = status == STATUS_OK && log_batch_valid(&log, buffer, left, batch);
        struct log_record record;
        for (size_t from = sizeof *batch; is_valid && from < batch->used;
             from += bytes_of(&record)) {
            is_valid = log_record_valid(buffer + from, batch->used - from, &record);
        }
        if (is_valid) {
            return STATUS_OK;
        }
    }
    return status == STATUS_OK || status == STATUS_IO_ERROR ? STATUS_EMPTY : status;
}

/* Go to the last batch in which a delivered epoch begins, so that its digest is compared; without
 * one, to the first batch. */
static enum status seek(struct tail *tail)
{
    struct log_batch batch;
    uint64_t best = 0;
    bool is_known = false;
    for (uint64_t offset = 0; offset < tail->disk.superblock->log_bytes; offset += batch.bytes) {
        const enum status status = read_batch(tail, offset, UINT64_MAX, &batch);
        if (status == STATUS_EMPTY) {
            batch.bytes = LOG_BLOCK;
            continue;
        }
        if (status != STATUS_OK) {
            return status;
        }
        bool has_known = false;
        for (size_t at = sizeof batch; at < batch.used; at += bytes_of(record_at(buffer, at))) {
            const struct log_record *record = record_at(buffer, at);
            has_known |=
                is_delta(record) && record->entry.part == 0 && record->entry.epoch <= tail->epoch;
        }
        if (has_known ? !is_known || batch.sequence > best
                      : !is_known && (best == 0 || batch.sequence < best)) {
            is_known = has_known;
            best = batch.sequence;
            tail->cursor = (struct tail_cursor){
                .is_placed = true, .offset = offset, .sequence = batch.previous};
        }
    }
    return best != 0 ? STATUS_OK : STATUS_EMPTY;
}

/* Add the next batch's records to those that wait. EMPTY: there is none yet. FULL. */
static enum status read_next(struct tail *tail, uint64_t *read_bytes)
{
    struct tail_cursor *cursor = &tail->cursor;
    struct log_batch batch;
    uint64_t offset = cursor->offset;
    enum status status = read_batch(tail, offset, cursor->sequence, &batch);
    if (status == STATUS_EMPTY) {
        offset = 0;
        status = read_batch(tail, offset, cursor->sequence, &batch);
    }
    if (status != STATUS_OK) {
        return status;
    }
    /* A batch that needs no earlier one may follow a peer's checkpoint, which disproves them. */
    size_t end = cursor->taken;
    while (end < cursor->used && record_at(records, end)->index <= batch.before &&
           batch.live != batch.sequence) {
        end += bytes_of(record_at(records, end));
    }
    const size_t kept = end - cursor->taken, added = batch.used - sizeof batch;
    if (kept + added > sizeof records) {
        return STATUS_FULL;
    }
    memmove(records, records + cursor->taken, kept);
    memcpy(records + kept, buffer + sizeof batch, added);
    cursor->taken = 0;
    cursor->checked = kept;
    cursor->used = kept + added;
    cursor->offset = (offset + batch.bytes) % tail->disk.superblock->log_bytes;
    cursor->sequence = batch.sequence;
    *read_bytes += batch.bytes;
    return STATUS_OK;
}

/* --- Committed entries. STALE: they do not continue the stream. --- */

static enum status take_delta(struct tail *tail, size_t bytes)
{
    struct delta delta;
    const enum status status = delta_decode(assembly, bytes, ABI_WORLD_BYTES_MAX, &delta);
    if (status != STATUS_OK) {
        return status;
    }
    if (delta.epoch == tail->epoch) {
        return delta.digest == tail->digest ? STATUS_OK : STATUS_STALE;
    }
    if (delta.epoch != tail->epoch + 1) {
        return STATUS_STALE;
    }
    tail->epoch = delta.epoch;
    tail->digest = delta.digest;
    return tail->ops->take(tail->context, &delta) ? STATUS_OK : STATUS_STALE;
}

/* CORRUPT: it does not decrypt, as after a rotation of the keys. */
static enum status take_record(struct tail *tail, const struct log_record *record)
{
    struct tail_cursor *cursor = &tail->cursor;
    const struct group_entry *entry = &record->entry;
    const size_t offset = (size_t)entry->part * DELTA_PART_BYTES_MAX;
    if (record->index <= cursor->index) {
        return STATUS_OK; /* it was written again */
    }
    cursor->part = record->index == cursor->index + 1 ? cursor->part : 0;
    cursor->index = record->index;
    if (!is_delta(record) || entry->epoch < tail->epoch ||
        (entry->part != 0 && entry->part != cursor->part)) {
        return STATUS_OK;
    }
    const struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    if (entry->bytes != record->body_bytes || offset + entry->bytes > sizeof assembly ||
        seal_open_body(tail->disk.keys, &context, entry->nonce, record + 1, entry->bytes,
                       entry->tag, assembly + offset) != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    cursor->part = entry->part + 1 < entry->parts ? entry->part + 1 : 0;
    return cursor->part == 0 ? take_delta(tail, offset + entry->bytes) : STATUS_OK;
}

/* Read up to the view's applied entry. EMPTY: the disk lacks some of that. */
static enum status read_log(struct tail *tail, uint64_t *read_bytes)
{
    struct tail_cursor *cursor = &tail->cursor;
    enum status status = cursor->is_placed ? STATUS_OK : seek(tail);
    cursor->checked = cursor->taken;
    while (status == STATUS_OK && tail->digest != tail->view.digest) {
        if (cursor->checked == cursor->used) {
            status = read_next(tail, read_bytes);
            continue;
        }
        const struct log_record *record = record_at(records, cursor->checked);
        if (record->term >= tail->view.term && record->index > tail->view.applied_index) {
            break;
        }
        cursor->checked += bytes_of(record);
        const bool is_committed = record->term == tail->view.term;
        while (is_committed && status == STATUS_OK && cursor->taken < cursor->checked) {
            record = record_at(records, cursor->taken);
            cursor->taken += bytes_of(record);
            status = take_record(tail, record);
        }
    }
    return status;
}

/* --- The loop --- */

static void note_completeness(struct tail *tail, uint64_t asked_ms)
{
    const struct tail_view *view = &tail->view;
    if (tail->awaited_epoch != 0 && tail->epoch >= tail->awaited_epoch) {
        tail->complete_ms = tail->awaited_ms;
        tail->awaited_epoch = 0;
    }
    if (view->is_current && view->digest == tail->digest) {
        tail->complete_ms = asked_ms - view->age_ms;
    } else if (view->is_current && view->epoch > tail->epoch && tail->awaited_epoch == 0) {
        tail->awaited_epoch = view->epoch;
        tail->awaited_ms = asked_ms - view->age_ms;
    }
}

uint64_t tail_poll(struct tail *tail)
{
    const struct tail_view *view = &tail->view;
    uint64_t read_bytes = 0;
    if (!tail->is_open) {
        tail->is_open = tail->ops->open(tail->context, &tail->disk);
        tail->cursor.is_placed = false;
        tail->progress_ms = tail->ops->now_ms(tail->context);
    }
    const uint64_t asked_ms = tail->ops->now_ms(tail->context);
    tail->view = tail_parse_view(tail->is_open ? tail->ops->ask(tail->context, "status") : NULL);
    if (!tail->has_stream && view->is_current) {
        tail->has_stream = true;
        tail->cursor.is_placed = false;
        tail->failures = 0;
        tail->awaited_epoch = 0;
        tail->epoch = view->epoch;
        tail->digest = view->digest;
        note_completeness(tail, asked_ms);
        tail->ops->begin(tail->context);
    }
    const uint64_t before = tail->epoch;
    const enum status status =
        tail->has_stream && view->term != 0 ? read_log(tail, &read_bytes) : STATUS_EMPTY;
    const bool has_failed = status != STATUS_OK && status != STATUS_EMPTY;
    const uint64_t now_ms = tail->ops->now_ms(tail->context);
    tail->has_stream &= status != STATUS_STALE;
    if (tail->has_stream) {
        note_completeness(tail, asked_ms);
    }
    if (view->is_current && (tail->epoch != before || tail->digest == view->digest)) {
        tail->progress_ms = now_ms;
        tail->failures = 0;
    }
    if (has_failed || view->term == 0 || now_ms - tail->progress_ms > STALL_MS) {
        tail->is_open = false;
        tail->failures += view->is_current;
        tail->has_stream &= tail->failures < FAILURES_MAX;
    }
    return read_bytes;
}
