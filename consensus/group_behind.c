/* Replication lag: the age of the first entry that a node lacks. Age counts from the entry's
 * arrival at the reporting node, or from that node's start if it read the entry from disk. So the
 * result is a lower bound, except that of group_is_current. */
#include "consensus/group_internal.h"

static uint64_t came_ns(const struct group *group, uint64_t index)
{
    uint64_t at_ns = log_appended_ns(group->log, index);
    return at_ns != 0 ? at_ns : group->started_ns;
}

uint64_t group_behind_ns(const struct group *group)
{
    uint64_t next = group->applied_index + 1;
    return group_apply_pending(group) ? group_now_ns(group) - came_ns(group, next) : 0;
}

uint64_t group_unwritten_ns(const struct group *group)
{
    uint64_t next = log_persisted(group->log) + 1;
    return next <= log_last_index(group->log) ? group_now_ns(group) - came_ns(group, next) : 0;
}

/* -- an upper bound -- */

/* A leader that hears no majority resigns within two election timeouts. */
static uint64_t deposed_ns(const struct group *group)
{
    return 2 * 1000000ull * group->config.boot->election_timeout_ms;
}

/* Before that, a leader's commit index may be lower than its predecessor's. */
static bool has_applied_term(const struct group *group)
{
    return log_term_of(group->log, group->applied_index) == vote_term(group->vote);
}

/* After a stall, what this node hears may have waited for it, or come from a leader that has
 * stalled too. So it must have heard a majority for longer than a deposed leader lasts. */
void group_note_current(struct group *group)
{
    const uint64_t now_ns = group_now_ns(group);
    if (now_ns - group->current.looked_ns > deposed_ns(group) / 2 || !group->library_open ||
        !group_has_majority(group)) {
        group->current.steady_ns = now_ns;
    }
    group->current.looked_ns = now_ns;
    if (group->current.awaited_ns == 0 && now_ns - group->current.steady_ns > deposed_ns(group) &&
        has_applied_term(group)) {
        const bool leads = group_is_leader(group);
        group->current.awaited_index =
            leads ? raft_commit_index(&group->raft) : group->leader_commit;
        group->current.awaited_ns = leads ? now_ns : group->leader_heard_ns;
    }
    if (group->current.awaited_ns != 0 && group->applied_index >= group->current.awaited_index) {
        group->current.reached_ns = group->current.awaited_ns;
        group->current.awaited_ns = 0;
    }
}

bool group_is_current(const struct group *group, uint64_t *age_ns, uint64_t *margin_ns)
{
    /* A sole voter may sleep, and nobody can depose it. */
    const bool is_alone = group_is_leader(group) && group_is_sole_voter(group) &&
                          has_applied_term(group) && !group_apply_pending(group);
    *age_ns = is_alone ? 0 : group_now_ns(group) - group->current.reached_ns;
    *margin_ns = is_alone ? 0 : deposed_ns(group);
    return is_alone || group->current.reached_ns != 0;
}

/* -- the leader's view -- */

/* The index after the peer's match index; until it has replied, the first index of our term. */
static uint64_t first_lacked(const struct group *group, const struct raft_server *server)
{
    raft_index match = 0;
    int error = raft_match_index(&group->raft, server->id, &match);
    return error == 0 && match != 0 ? match + 1 : group->barrier_index;
}

uint64_t group_peer_behind_ns(const struct group *group, unsigned node)
{
    const struct raft_server *server = membership_find_node(group, node);
    if (!group_is_leader(group) || server == NULL || group->barrier_index == 0) {
        return UINT64_MAX;
    }
    uint64_t lacked = first_lacked(group, server);
    if (lacked > log_last_index(group->log)) {
        return 0;
    }
    bool there = lacked >= log_first_index(group->log);
    return group_now_ns(group) - (there ? came_ns(group, lacked) : group->peers[node].cut_off_ns);
}

bool group_peer_keeps_up(const struct group *group, unsigned node)
{
    return group_peer_behind_ns(group, node) <= GROUP_LAG_MS * 1000000ull;
}

/* The library counts entries, and has one limit for all followers. */
void group_limit_inflight(struct group *group)
{
    const uint64_t first = log_first_index(group->log), last = log_last_index(group->log);
    uint64_t limit = LOG_ENTRIES_MAX;
    for (unsigned node = 1; node <= MACHINE_PEERS_MAX && group_is_leader(group); node++) {
        raft_index match = 0;
        if (!group->peers[node].up ||
            raft_match_index(&group->raft, group->peers[node].raft_id, &match) != 0) {
            continue;
        }
        const uint64_t from = match < first ? first : match + 1;
        const uint32_t bytes = from <= last ? log_body_bytes_from(group->log, from) : 0;
        if (bytes > GROUP_INFLIGHT_BYTES_MAX) {
            const uint64_t entries = (last + 1 - from) * GROUP_INFLIGHT_BYTES_MAX / bytes;
            limit = entries < limit ? entries : limit;
        }
    }
    raft_set_max_inflight_entries(&group->raft, (unsigned)limit);
}

void group_note_cut(struct group *group, uint64_t first)
{
    for (unsigned node = 1; node <= MACHINE_PEERS_MAX; node++) {
        const struct raft_server *server = membership_find_node(group, node);
        if (!group_is_leader(group) || server == NULL || group->barrier_index == 0) {
            continue;
        }
        uint64_t lacked = first_lacked(group, server);
        if (lacked < first && lacked >= log_first_index(group->log)) {
            group->peers[node].cut_off_ns = came_ns(group, lacked);
        }
    }
}

/* -- after a start -- */

void group_begin_recovery(struct group *group)
{
    group->recovered_from = group->applied_index;
    group->recovered_to = log_last_index(group->log);
}

void group_note_recovery(struct group *group)
{
    /* What was never committed may have given way to less. */
    uint64_t last = log_last_index(group->log);
    uint64_t to = group->recovered_to < last ? group->recovered_to : last;
    if (group->applied_index >= to) {
        group->recovered_from = group->recovered_to = 0;
    }
}
