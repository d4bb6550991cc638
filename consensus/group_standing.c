/* This node's standing (standing.h) follows its commits, and guards them against leaders. */
#include "consensus/group_internal.h"

#include <string.h>

static struct standing *own_standing(const struct group *group)
{
    return vote_standing(group->vote);
}

/* --- Following the commits --- */

static uint64_t sole_voter_of(const struct raft_configuration *configuration)
{
    uint64_t voter = 0;
    unsigned count = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            voter = configuration->servers[i].id;
            count++;
        }
    }
    return count == 1 ? voter : 0;
}

static void extend_from_log(const struct log *log, struct ancestry *ancestry, uint64_t last)
{
    const uint64_t next = ancestry_end(ancestry).last + 1, base = log_first_index(log) - 1;
    for (uint64_t index = next > base ? next : base; index <= last; index++) {
        ancestry_extend(ancestry, index, log_term_of(log, index));
    }
}

/* The library takes a change for committed only once it is applied, which a start does late. */
static bool follow_configuration(const struct group *group, struct standing *standing)
{
    const struct raft *raft = &group->raft;
    const uint64_t newest = raft->configuration_uncommitted_index;
    if (newest != 0 && newest <= log_known_commit(group->log)) {
        return standing_configure(standing, newest, sole_voter_of(&raft->configuration));
    }
    return standing_configure(
        standing, raft->configuration_committed_index,
        sole_voter_of(newest != 0 ? &raft->configuration_committed : &raft->configuration));
}

void group_note_commits(struct group *group)
{
    struct standing *standing = own_standing(group);
    const uint64_t term = ancestry_end(&standing->ancestry).term;
    log_note_commit(group->log, raft_commit_index(&group->raft));
    extend_from_log(group->log, &standing->ancestry, log_known_commit(group->log));
    if (follow_configuration(group, standing) || ancestry_end(&standing->ancestry).term != term) {
        vote_standing_changed(group->vote);
    }
    /* It is no sole voter once it has appended a promotion: its peers may know of the commit
     * first, which would make it seem superseded. The id decides, not the node number: a newcomer
     * replays the time when an earlier incarnation was the sole voter. */
    const bool is_sole_voter = sole_voter_of(&group->raft.configuration) == group->raft_id;
    if (!is_sole_voter && standing->sole_voter == group->raft_id) {
        standing->sole_voter = 0;
        standing->age = standing->configuration_index;
    } else if (is_sole_voter && group->raft.configuration_uncommitted_index == 0) {
        standing->sole_voter = group->raft_id; /* a crash may have undone that change */
    }
}

void group_note_checkpoint(struct group *group)
{
    const struct group_snapshot *start = &group->start;
    struct standing *standing = own_standing(group);
    struct ancestry *learnt = &group->leader_ancestry;
    ancestry_truncate(learnt, start->last_index);
    if (ancestry_end(learnt).last > ancestry_end(&standing->ancestry).last) {
        standing->ancestry = *learnt;
    }
    ancestry_extend(&standing->ancestry, start->last_index, start->last_term);
    struct raft_configuration configuration;
    group_configuration_make(start->members, start->member_count, &configuration);
    (void)standing_configure(standing, start->configuration_index, sole_voter_of(&configuration));
    raft_configuration_close(&configuration);
    vote_standing_changed(group->vote);
    group->has_applied_barrier = false;
}

void group_note_log(struct group *group, bool is_whole)
{
    struct ancestry *ancestry = &own_standing(group)->ancestry;
    const struct log_mark *mark = log_newest_mark(group->log);
    if (is_whole) {
        extend_from_log(group->log, ancestry, log_known_commit(group->log));
    } else {
        ancestry_extend(ancestry, mark->commit_index, mark->commit_term);
    }
}

static uint64_t id_of(const struct log_view *command)
{
    uint64_t id;
    memcpy(&id, command->entry.tag, sizeof id);
    return id;
}

void group_note_applied(struct group *group, const struct log_view *view)
{
    if (view->type == LOG_COMMAND && group->has_applied_barrier) {
        ancestry_identify(&own_standing(group)->ancestry, view->term, id_of(view));
        vote_standing_changed(group->vote);
        group->owes_ancestry = node_set_up_to(MACHINE_PEERS_MAX);
    }
    if (view->type != LOG_CHANGE) {
        group->has_applied_barrier = view->type == LOG_BARRIER;
    }
}

const struct standing *group_standing(const struct group *group)
{
    const struct roster_head *roster = &group->membership.roster;
    const node_set self = node_set_of(group->config.boot->node_number);
    struct standing *standing = own_standing(group);
    memcpy(standing->lineage, roster->lineage, sizeof standing->lineage);
    standing->generation = roster->generation;
    standing->is_wanted_alone = roster_with_role(roster, ROSTER_VOTER) == self;
    return standing;
}

/* --- Leaders --- */

void group_note_divergence(struct group *group, unsigned node, bool diverges)
{
    group->diverged &= ~node_set_of(node);
    group->diverged |= diverges ? node_set_of(node) : 0;
}

node_set group_diverged(const struct group *group)
{
    return group->diverged & roster_members(&group->membership.roster);
}

/* The ancestry up to the log's end. An id that the disk does not give at once stays unknown. */
static void describe_log(struct group *group, struct ancestry *out)
{
    const uint64_t last = log_last_index(group->log), first = log_first_index(group->log);
    bool follows_barrier = group->has_applied_barrier;
    *out = own_standing(group)->ancestry;
    extend_from_log(group->log, out, last);
    for (uint64_t index = group->applied_index + 1; index >= first && index <= last; index++) {
        const enum log_type type = log_type_of(group->log, index);
        struct log_view view;
        if (type == LOG_COMMAND && follows_barrier &&
            log_fetch(group->log, index, group->send_scratch, &view) == STATUS_OK) {
            ancestry_identify(out, view.term, id_of(&view));
        }
        follows_barrier = type == LOG_CHANGE ? follows_barrier : type == LOG_BARRIER;
    }
}

enum status group_send_ancestry(struct group *group, unsigned node)
{
    if (group_is_leader(group) && (group->peers[node].hello.flags & PEERS_HELLO_STATES) != 0) {
        struct standing_of_leader *message = &group->of_leader;
        message->term = raft_current_term(&group->raft);
        message->commit_index = ancestry_end(&own_standing(group)->ancestry).last;
        describe_log(group, &message->ancestry);
        const size_t bytes = sizeof *message - ancestry_unused_bytes(&message->ancestry);
        if (peers_send(group_peers(group), node, PEERS_LANE_RAFT, GROUP_MESSAGE_ANCESTRY, message,
                       bytes, NULL, 0) != STATUS_OK) {
            return STATUS_BUSY;
        }
    }
    group->owes_ancestry &= ~node_set_of(node);
    return STATUS_OK;
}

static enum status refuse_leader(struct group *group, unsigned node)
{
    group_note_divergence(group, node, true);
    return STATUS_REFUSED;
}

enum status group_receive_ancestry(struct group *group, unsigned node,
                                   const struct peers_message *raw)
{
    struct standing_of_leader *message = &group->of_leader;
    struct group_peer *peer = &group->peers[node];
    if (raw->header_bytes > sizeof *message || raw->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memset(message, 0, sizeof *message);
    memcpy(message, raw->header, raw->header_bytes);
    if (!ancestry_is_valid(&message->ancestry) ||
        raw->header_bytes != sizeof *message - ancestry_unused_bytes(&message->ancestry)) {
        return STATUS_INVALID;
    }
    if (!group_running(group) || message->term < raft_current_term(&group->raft)) {
        return STATUS_OK; /* a deposed leader may lack later commits */
    }
    /* A checkpoint on the other lane can overtake all but the first of these messages. */
    const uint64_t end =
        peer->ancestry_term != message->term ? ancestry_end(&message->ancestry).last : UINT64_MAX;
    const struct ancestry *committed = &own_standing(group)->ancestry;
    if (end < ancestry_end(committed).last || ancestry_diverges(committed, &message->ancestry)) {
        return refuse_leader(group, node);
    }
    struct ancestry *own = &group->leader_ancestry; /* free until the end of this function */
    describe_log(group, own);
    if ((ancestry_end(own).term == message->term && end < ancestry_end(own).last) ||
        ancestry_repeats_term(own, &message->ancestry)) {
        group_dismiss(group, DISMISSAL_REPEATED_TERM);
        return STATUS_OK;
    }
    peer->ancestry_term = message->term;
    group->leader_ancestry = message->ancestry;
    ancestry_truncate(&group->leader_ancestry, message->commit_index);
    return STATUS_OK;
}

enum status group_guard_commits(struct group *group, unsigned node, const struct message *message)
{
    const struct ancestry *own = &own_standing(group)->ancestry;
    const uint64_t committed = ancestry_end(own).last, first = message->append.previous_index + 1;
    for (uint64_t index = first; index <= committed && index - first < message->append.count;
         index++) {
        const struct ancestry_span entry = {
            .term = message->entries[index - first].term, .first = index, .last = index};
        if (ancestry_excludes(own, &entry)) {
            return refuse_leader(group, node);
        }
    }
    return STATUS_OK;
}

bool group_lacks_commits(const struct group *group, uint64_t last_index, uint64_t last_term)
{
    FOR_EACH_NODE (node, roster_members(&group->membership.roster)) {
        const struct group_peer *peer = &group->peers[node];
        if (peer->up && (last_index < peer->committed.last || last_term < peer->committed.term)) {
            return true;
        }
    }
    return false;
}
