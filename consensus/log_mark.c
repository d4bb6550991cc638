#include "consensus/log_mark.h"

#include <string.h>

#include "consensus/log_internal.h"
#include "include/disk/hash64.h"
#include "include/disk/roster.h"

static_assert((size_t)DISK_ROSTER_BLOCK_FIRST * LOG_BLOCK +
                      DISK_ROSTER_COPIES * sizeof(struct roster) <=
                  (size_t)LOG_MARK_BLOCK_FIRST * LOG_BLOCK,
              "the rosters end before the marks");
static_assert(LOG_MARK_BLOCK_FIRST + LOG_MARK_BLOCKS < DISK_PROBE_BULK_BLOCK,
              "the marks end before the label's copy");

uint64_t log_mark_checksum(const struct log_mark *mark)
{
    return hash64(LOG_MARK_MAGIC, mark, offsetof(struct log_mark, checksum));
}

/* --- Writing --- */

static uint64_t durable_commit(const struct log *log)
{
    const uint64_t commit = log_known_commit(log);
    return commit < log->persisted ? commit : log->persisted;
}

bool log_mark_is_behind(const struct log *log)
{
    const struct log_mark *mark = &log->marking.newest;
    if (log->persisted == log->base_index) {
        return false; /* the checkpoint says all */
    }
    const uint64_t commit = durable_commit(log);
    return mark->last_index != log->persisted ||
           mark->last_term != log_term_of(log, log->persisted) ||
           (commit > log->base_index && commit != mark->commit_index);
}

bool log_mark_submit(struct log *log, void (*done)(struct block_request *, enum status))
{
    struct log_marking *marking = &log->marking;
    const struct log_slot *last = log_slot_of(log, log->persisted);
    const uint64_t commit = durable_commit(log);
    struct log_mark mark = {
        .magic = LOG_MARK_MAGIC,
        .version = LOG_MARK_VERSION,
        .raft_id = log->raft_id,
        .number = marking->newest.number + 1,
        .sequence = last->sequence,
        .last_index = log->persisted,
        .last_term = last->term,
        .commit_index = commit,
        .commit_term = log_term_of(log, commit),
    };
    mark.checksum = log_mark_checksum(&mark);
    memset(marking->block, 0, LOG_BLOCK);
    memcpy(marking->block, &mark, sizeof mark);
    marking->request = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = log_mark_offset(mark.number),
        .buffer = marking->block,
        .bytes = LOG_BLOCK,
        .done = done,
        .context = log,
    };
    if (log->machine->block_submit(log->machine->context, &marking->request) != STATUS_OK) {
        return false;
    }
    marking->newest = mark;
    return true;
}

/* --- Reading --- */

static bool is_valid(const struct log *log, const struct log_mark *mark)
{
    return mark->magic == LOG_MARK_MAGIC && mark->version == LOG_MARK_VERSION &&
           mark->checksum == log_mark_checksum(mark) && mark->raft_id == log->raft_id &&
           mark->number <= GROUP_NUMBER_MAX && mark->sequence <= GROUP_NUMBER_MAX &&
           mark->last_term <= GROUP_NUMBER_MAX && mark->commit_index <= mark->last_index;
}

/* One failed read is no proof. */
static bool read_block(struct log *log, uint64_t number, struct log_mark *out)
{
    const struct machine *machine = log->machine;
    for (unsigned attempt = 0; attempt < 2; attempt++) {
        if (machine->block_read(machine->context, log_mark_offset(number), log->marking.block,
                                LOG_BLOCK) == STATUS_OK) {
            memcpy(out, log->marking.block, sizeof *out);
            return true;
        }
    }
    return false;
}

void log_mark_read(struct log *log)
{
    struct log_mark *newest = &log->marking.newest;
    *newest = (struct log_mark){0};
    for (uint64_t at = 0; at < LOG_MARK_BLOCKS; at++) {
        struct log_mark mark;
        if (read_block(log, at, &mark) && is_valid(log, &mark) && mark.number > newest->number) {
            *newest = mark;
        }
    }
}

/* Entries behind a checkpoint of a later term can never be committed. */
bool log_mark_is_beyond(const struct log *log, uint64_t sequence)
{
    const struct log_mark *mark = &log->marking.newest;
    return mark->sequence > sequence && mark->last_index > log->base_index &&
           mark->last_term >= log->base_term;
}
