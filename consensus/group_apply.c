/* What is committed, in order; the beginning of our leadership; checkpoints and the cutting of the log. */
#include "consensus/group_internal.h"

#include <stdio.h>
#include <string.h>

/* How often an entry is offered again to a node that still reads its image, or asked of a disk that
 * takes its time. */
enum { APPLY_RETRY_NS = 1000000 };

static void entry_is_bad(struct group *group, uint64_t index, enum status status)
{
    char what[100];
    snprintf(what, sizeof what, "log: entry %llu, which is committed, cannot be read back", (unsigned long long)index);
    group_disk_is_bad(group, what, status);
}

/* -- applying -- */

static void apply_change(struct group *group, uint64_t index, const struct log_view *view)
{
    if (index <= group->configuration_index) {
        return; /* applied before; see apply_again */
    }
    enum status status = members_decode(view->body, view->body_bytes, group->members, &group->member_count);
    CHECK(status == STATUS_OK); /* checked before it entered the log */
    group->configuration_index = index;
    struct raft_event event = {.type = RAFT_CONFIGURATION, .configuration = {.index = index}};
    group_configuration_make(group->members, group->member_count, &event.configuration.conf);
    int error = group_step(group, &event);
    CHECK(error == 0);
    group->membership.retry_ns = 0;
}

/* The next entry cannot be applied yet. */
static bool apply_later(struct group *group)
{
    group->apply_busy = true;
    group->apply_retry_ns = group_now_ns(group) + APPLY_RETRY_NS;
    return false;
}

/* Apply the next entry. False: it must be offered again later, or the group has stopped. */
static bool apply_next(struct group *group, size_t *bytes)
{
    uint64_t index = group->applied_index + 1;
    struct log_view view;
    enum status status = log_fetch(group->log, index, group->apply_scratch, &view);
    if (status == STATUS_BUSY) {
        return apply_later(group);
    }
    if (status != STATUS_OK) {
        entry_is_bad(group, index, status);
        return false;
    }
    const struct group_ops *ops = &group->config.ops;
    switch (view.type) {
    case LOG_COMMAND: {
        bool own = group->led && view.term == raft_current_term(&group->raft);
        if (ops->apply(ops->context, index, view.term, own, &view.entry, view.body) == STATUS_BUSY) {
            return apply_later(group);
        }
        if (view.entry.part + 1 >= view.entry.parts) {
            group->first_part_index = 0;
        } else if (view.entry.part == 0) {
            group->first_part_index = index;
        }
        break;
    }
    case LOG_BARRIER:
        group->first_part_index = 0;
        ops->discard_parts(ops->context);
        break;
    case LOG_CHANGE:
        break;
    }
    *bytes += view.body_bytes;
    group_note_applied(group, &view);
    group->applied_index = index;
    group->applied_term = view.term;
    if (view.type == LOG_CHANGE) {
        apply_change(group, index, &view); /* last: it may end our leadership, and send us back */
    }
    return true;
}

/* Of an epoch of which only the first parts were committed under our leadership nothing was assembled, as the host has its effect already. Now that it is
 * undone, what follows of it will be another's: go back to before its first part. No checkpoint lies between parts, so the log still has them. */
static void apply_again(struct group *group)
{
    const uint64_t first = group->first_part_index;
    group->apply_again = false;
    group->first_part_index = 0;
    if (first >= log_first_index(group->log) && first > group->start.last_index) {
        group->applied_index = first - 1;
        group->applied_term = log_term_of(group->log, first - 1);
    }
}

static void maybe_lead(struct group *group)
{
    if (group_is_leader(group) && !group->led && group->barrier_index != 0 && group->applied_index >= group->barrier_index) {
        group->led = true;
        group->membership.retry_ns = 0;
        group->config.ops.lead(group->config.ops.context, raft_current_term(&group->raft));
    }
}

bool group_apply_pending(const struct group *group)
{
    return group->applied_index < raft_commit_index(&group->raft);
}

bool group_unready(const struct group *group)
{
    return group->image_missing || group->cannot_lead ||
           group->applied_index + GROUP_HOST_LAG_ENTRIES < raft_commit_index(&group->raft);
}

/* A dead leader's link stays up for longer than a failover takes. */
static bool is_near_failover(const struct group *group)
{
    const uint64_t now_ns = group_now_ns(group), missed_ns = group->election.missed_ns;
    return now_ns - group->leader_heard_ns >= GROUP_PAUSE_SILENCE_MS * 1000000ull ||
           (missed_ns != 0 && now_ns - missed_ns < TIMERS_SETTLE_MS * 1000000ull);
}

bool group_can_pause(const struct group *group)
{
    if (!group_running(group) || group->raft.state != RAFT_FOLLOWER || group_unready(group) ||
        group_apply_pending(group) || is_near_failover(group)) {
        return false;
    }
    const node_set voters = group_voters(group);
    if (node_set_has(voters, group->config.boot->node_number) && node_set_count(voters) < 3) {
        return false; /* every commit waits for this node */
    }
    FOR_EACH_NODE (node, voters) {
        if (node != group->config.boot->node_number && !group->peers[node].up) {
            return false;
        }
    }
    return group->raft.follower_state.current_leader.id != 0 &&
           log_persisted(group->log) == log_last_index(group->log);
}

/* Is there an entry to apply, at the place where applying goes on? */
static bool prepare_apply(struct group *group)
{
    if (group->apply_again) {
        apply_again(group);
    }
    return group_running(group) && group_apply_pending(group);
}

/* Clients wait for a follower's acknowledgement, not for its image. So it first stores the epoch that
 * is arriving, and applies earlier ones while the leader runs the world. */
uint64_t group_apply_due_ns(const struct group *group)
{
    const uint64_t last = log_last_index(group->log);
    if (group->apply_busy) {
        return group->apply_retry_ns;
    }
    if (group_is_leader(group) || last - group->applied_index > GROUP_DEFER_ENTRIES_MAX ||
        (log_persisted(group->log) == last && !log_ends_within_epoch(group->log))) {
        return 0;
    }
    return log_appended_ns(group->log, group->applied_index + 1) + GROUP_DEFER_MS * 1000000ull;
}

void group_apply_committed(struct group *group)
{
    size_t bytes = 0;
    if (!prepare_apply(group) || group_now_ns(group) < group_apply_due_ns(group)) {
        return;
    }
    group->apply_busy = false;
    uint64_t begun = group_now_ns(group);
    for (unsigned i = 0; i < GROUP_APPLY_ENTRIES_MAX && bytes < GROUP_APPLY_BYTES_MAX && group_now_ns(group) - begun < GROUP_APPLY_US_MAX * 1000u &&
                         prepare_apply(group);
         i++) {
        if (!apply_next(group, &bytes)) {
            return;
        }
        maybe_lead(group);
    }
}

void group_offer_again(struct group *group)
{
    group->apply_retry_ns = 0;
}

enum status group_read_again(struct group *group, uint64_t index, struct group_entry *entry,
                             const uint8_t **body)
{
    struct log_view view;
    const enum status status = log_fetch(group->log, index, group->apply_scratch, &view);
    if (status != STATUS_OK && status != STATUS_BUSY) {
        entry_is_bad(group, index, status);
    }
    if (status != STATUS_OK) {
        return STATUS_BUSY;
    }
    *entry = view.entry;
    *body = view.body;
    return view.type == LOG_COMMAND ? STATUS_OK : STATUS_EMPTY;
}

uint64_t group_appended_ns(const struct group *group, uint64_t index)
{
    return log_appended_ns(group->log, index);
}

void group_applied(const struct group *group, uint64_t *index, uint64_t *term, uint64_t *configuration_index, struct disk_member *members, uint32_t *count)
{
    *index = group->applied_index;
    *term = group->applied_term;
    *configuration_index = group->configuration_index;
    memcpy(members, group->members, group->member_count * sizeof *members);
    *count = group->member_count;
}

bool group_applied_whole(const struct group *group)
{
    return !group->apply_again;
}

/* -- checkpoints -- */

void group_checkpoint_done(struct group *group, uint64_t index, uint64_t term)
{
    if (!group_running(group) || index <= group->raft.trail.snapshot.index) {
        return;
    }
    group->checkpoint_index = index;
    group->checkpoint_term = term;
    group->poked = true;
}

void group_hold_log(struct group *group, uint64_t index)
{
    group->hold_index = index;
    group->poked = true;
}

void group_stand_late(struct group *group, bool stands_late)
{
    group->poked |= stands_late != group->stands_late;
    group->stands_late = stands_late;
}

void group_cannot_lead(struct group *group, bool cannot)
{
    group->poked |= group->cannot_lead != cannot;
    group->cannot_lead = cannot;
}

void group_image_missing(struct group *group, bool missing)
{
    group->image_missing = missing;
    group->stuck = false;
    group->poked = true;
}

void group_stuck(struct group *group)
{
    group_image_missing(group, true);
    group->stuck = true;
}

/* The first entry that stays when the log is cut behind a checkpoint at `checkpoint`: what followers that lag a little may still want, as long as
 * the region is not short of space; and what a transfer holds, as long as that leaves half of the region. */
static uint64_t first_to_keep(const struct group *group, uint64_t checkpoint)
{
    const struct log *log = group->log;
    uint64_t quarter = log_region_bytes(log) / 4, keep = checkpoint + 1, behind = log_bytes_from(log, keep);
    uint64_t least = group->hold_index != 0 && group->hold_index < keep ? group->hold_index : keep;
    while (keep > log_first_index(log) && keep - 1 > group->unreadable_index) {
        uint64_t bound = keep > least ? 2 * quarter : quarter;
        if (log_bytes_from(log, keep - 1) - behind > bound || checkpoint + 1 - keep >= LOG_ENTRIES_MAX / 4) {
            break;
        }
        keep--;
    }
    return keep;
}

bool group_contradicts(const struct group *group, uint64_t index, uint64_t term)
{
    const struct ancestry_span end = {.term = term, .first = index, .last = index};
    return group->library_open && ancestry_excludes(&group_standing(group)->ancestry, &end);
}

/* The disk's checkpoint ends with an entry that is not ours. A start that was held to it would
 * drop what the log has. */
static void checkpoint_is_bad(struct group *group, uint64_t index)
{
    group_say(group, LOG_ERROR, "the checkpoint contradicts entry %llu, which is committed", (unsigned long long)index);
    group_dismiss(group, DISMISSAL_BAD_CHECKPOINT);
}

static void take_snapshot(struct group *group)
{
    uint64_t index = group->checkpoint_index;
    if (index > log_persisted(group->log) || index > group->applied_index) {
        return; /* the library may not be told of a snapshot beyond what is persisted */
    }
    group->checkpoint_index = 0;
    if (index <= group->raft.trail.snapshot.index || index < log_first_index(group->log)) {
        return;
    }
    if (group_contradicts(group, index, group->checkpoint_term)) {
        checkpoint_is_bad(group, index);
        return;
    }
    uint64_t keep = first_to_keep(group, index);
    struct raft_event event = {.type = RAFT_SNAPSHOT,
                               .snapshot = {.metadata = {.index = index, .term = group->checkpoint_term, .configuration_index = group->configuration_index},
                                            .trailing = (unsigned)(index + 1 - keep)}};
    group_configuration_make(group->members, group->member_count, &event.snapshot.metadata.configuration);
    int error = group_step(group, &event);
    CHECK(error == 0);
    group_note_cut(group, group->raft.trail.offset + 1);
    log_cut(group->log, group->raft.trail.offset);
    group->used_after_cut = log_used_bytes(group->log);
}

uint64_t group_replay_entries(const struct group *group)
{
    return group->library_open ? log_last_index(group->log) - group->raft.trail.snapshot.index : 0;
}

static bool region_nearly_full(const struct group *group)
{
    return log_used_bytes(group->log) > log_region_bytes(group->log) / 8 * 6;
}

bool group_log_nearly_full(const struct group *group)
{
    return region_nearly_full(group) ||
           group_replay_entries(group) > LOG_REPLAY_ENTRIES_MAX / 4 * 3;
}

void group_checkpoint_due(struct group *group, bool due)
{
    group->checkpoint_due = due;
}

static bool checkpoint_wanted(const struct group *group)
{
    const struct log *log = group->log;
    uint64_t eighth = log_region_bytes(log) / 8;
    /* What a cut had to leave is not asked for again before a good deal has come on top of it. */
    bool grown = log_used_bytes(log) > group->used_after_cut + eighth || region_nearly_full(group);
    bool bytes_used = log_used_bytes(log) > 4 * eighth && grown;
    bool entries_used = group->applied_index >= group->raft.trail.snapshot.index + LOG_REPLAY_ENTRIES;
    /* After a start the world waits for the entries, not for a checkpoint of them. */
    bool replays = group->recovered_to != 0 && group_replay_entries(group) <= LOG_REPLAY_ENTRIES_MAX;
    /* Who needs an entry that cannot be read gets a checkpoint instead. */
    return bytes_used || ((entries_used || group->checkpoint_due) && !replays) || group->unreadable_index >= log_first_index(log);
}

void group_checkpoint_tick(struct group *group)
{
    if (group->checkpoint_index != 0) {
        take_snapshot(group);
    }
    if (!group_running(group)) {
        return;
    }
    if (!group->apply_again && checkpoint_wanted(group) && group->applied_index > group->raft.trail.snapshot.index && group->checkpoint_index == 0) {
        group->config.ops.want_checkpoint(group->config.ops.context);
    }
}

void group_snapshot_describe(const struct group *group, struct group_snapshot *out)
{
    memset(out, 0, sizeof *out);
    out->leader_id = group->raft_id;
    out->term = raft_current_term(&group->raft);
    out->last_index = group->applied_index;
    out->last_term = group->applied_term;
    out->configuration_index = group->configuration_index;
    out->member_count = group->member_count;
    memcpy(out->members, group->members, sizeof out->members);
}

/* -- a checkpoint of a peer -- */

enum status group_install(struct group *group, const struct group_snapshot *snapshot)
{
    if (snapshot->last_index == 0 || snapshot->last_term == 0 || snapshot->configuration_index == 0 ||
        snapshot->configuration_index > snapshot->last_index || !members_valid(snapshot->members, snapshot->member_count)) {
        return STATUS_INVALID;
    }
    if (!group_running(group) || group_is_leader(group)) {
        return STATUS_REFUSED;
    }
    uint64_t index = snapshot->last_index;
    if (index + 1 < log_first_index(group->log)) {
        return STATUS_STALE;
    }
    if (group_contradicts(group, index, snapshot->last_term)) {
        checkpoint_is_bad(group, index);
        return STATUS_CORRUPT;
    }
    raft_close(&group->raft, NULL);
    group->library_open = false;
    group_queues_clear(group);
    if (log_term_of(group->log, index) == snapshot->last_term && index <= log_persisted(group->log)) {
        log_drop_unpersisted(group->log); /* the library takes what it is started with for durable */
        log_cut(group->log, index);
    } else {
        log_restart(group->log, index, snapshot->last_term);
    }
    char reason[REASON_BYTES_MAX];
    enum status status = group_check_changes(group, reason);
    if (status != STATUS_OK) {
        group_disk_is_bad(group, reason, status); /* before anything is called applied that the image does not have yet */
        return status;
    }
    if (vote_term(group->vote) < snapshot->last_term) {
        vote_set(group->vote, snapshot->last_term, 0);
    }
    group->start = *snapshot;
    group_note_checkpoint(group);
    group->joining = false;
    group->checkpoint_index = 0;
    group->applied_index = index;
    group->applied_term = snapshot->last_term;
    group->configuration_index = snapshot->configuration_index;
    group->member_count = snapshot->member_count;
    memcpy(group->members, snapshot->members, sizeof group->members);
    group->apply_busy = group->apply_again = false;
    group_begin_recovery(group);
    status = group_open_library(group, reason);
    if (status != STATUS_OK) {
        group_disk_is_bad(group, reason, status);
    }
    return status;
}
