/* Who gets a link, and whose refusal is believed.
 *
 *   the peer                                  this node
 *   is of another lineage                     refuses it, and believes nothing
 *   shows that this node is a superseded copy is dismissed
 *   is a superseded copy                      refuses it; the peer draws the same conclusion
 *   awaits a repair                           offers one, if it leads a majority without the peer
 *   shows less than it has shown before       calls it stale
 *   has commits that exclude this node's      refuses it, and reports that
 *   is no member                              calls it removed, if it leads
 *   calls this node stale or removed          is dismissed, unless the peer's configuration is older
 *
 * No refusal erases a disk. Only group_may_give_up allows that. */
#include "consensus/group_internal.h"

#include <string.h>

static_assert(sizeof(struct standing) <= PEERS_STATEMENT_BYTES_MAX, "a standing is a statement");

/* --- What this node says --- */

void group_own_hello(struct group *group, unsigned peer, struct peers_hello *hello)
{
    (void)peer;
    if (!group_running(group)) {
        return; /* an empty hello is none: a boot number that may still be lost is never shown */
    }
    hello->raft_id = group->raft_id;
    hello->boot_number = vote_boot_number(group->vote);
    hello->term = vote_term(group->vote);
    hello->last_index = log_persisted(group->log);
    hello->last_term = log_term_of(group->log, hello->last_index);
    hello->flags = (uint64_t)PEERS_HELLO_STATES | (group->joining ? GROUP_HELLO_JOINING : 0);
    memcpy(hello->lives, vote_lives(group->vote), sizeof hello->lives);
}

void group_damaged_hello(uint64_t raft_id, struct peers_hello *hello)
{
    hello->raft_id = raft_id;
    hello->boot_number = 1;
    hello->flags = (uint64_t)PEERS_HELLO_STATES | GROUP_HELLO_DAMAGED;
}

struct peers_span group_own_statement(const struct group *group)
{
    const struct standing *own = group_standing(group);
    return (struct peers_span){own, sizeof *own - ancestry_unused_bytes(&own->ancestry)};
}

/* --- What a peer says --- */

/* A peer of the previous release states nothing. The end of its log bounds what it can hold. */
static void estimate_standing(const struct group *group, const struct peers_hello *hello,
                              struct standing *out)
{
    *out = (struct standing){
        .raft_id = hello->raft_id,
        .configuration_index = hello->last_index,
        .sole_voter = group_standing(group)->sole_voter,
        .age = hello->last_index,
    };
    memcpy(out->lineage, group->membership.roster.lineage, sizeof out->lineage);
    ancestry_extend(&out->ancestry, hello->last_index, hello->last_term);
}

/* Valid until the next call. NULL: it is malformed, or of another lineage. */
static const struct standing *standing_of(struct group *group,
                                          const struct peers_greeting *greeting)
{
    struct standing *standing = &group->stated;
    if (greeting->statement_bytes == 0) {
        estimate_standing(group, &greeting->hello, standing);
    } else if (!standing_read(standing, greeting->statement, greeting->statement_bytes)) {
        return NULL;
    }
    const bool is_related =
        memcmp(standing->lineage, group->membership.roster.lineage, sizeof standing->lineage) == 0;
    return is_related && standing_is_valid(standing) ? standing : NULL;
}

/* --- Judging a hello --- */

/* Does the hello's disk lack the boot that we have evidence of? A copy that was put back and
 * started again may count as many. */
static bool another_past(const struct peers_hello *hello, const struct disk_evidence *evidence)
{
    const uint64_t since = hello->boot_number - evidence->boot_number;
    return hello->boot_number < evidence->boot_number ||
           (evidence->boot_number != 0 && since < DISK_LIVES &&
            hello->lives[since] != evidence->life);
}

/* The last entry that the hello's disk must have. The evidence lags behind a leader's match index,
 * below which Raft sends nothing again. Only a later term may have truncated those entries. */
static uint64_t acknowledged_index(const struct group *group, const struct peers_hello *hello,
                                   const struct disk_evidence *evidence)
{
    raft_index match = 0;
    const bool is_binding = group_is_leader(group) &&
                            hello->term <= raft_current_term(&group->raft) &&
                            raft_match_index(&group->raft, hello->raft_id, &match) == 0;
    return is_binding && match > evidence->match_index ? match : evidence->match_index;
}

static bool is_stale(struct group *group, unsigned peer, const struct peers_hello *hello)
{
    const struct disk_evidence *evidence = vote_evidence(group->vote, hello->raft_id);
    if (evidence == NULL) {
        return false;
    }
    /* A hello describes the time when its link came up. After a slow handshake it may show less
     * than the same life has acknowledged on another link. */
    const struct group_peer *known = &group->peers[peer];
    const bool same_life = known->life_raft_id == hello->raft_id && known->life == hello->lives[0];
    const uint64_t acknowledged = acknowledged_index(group, hello, evidence);
    if (!another_past(hello, evidence) && (hello->last_index >= acknowledged || same_life)) {
        return false;
    }
    if (evidence->boot_number < GROUP_NUMBER_MAX) {
        group_say(group, LOG_WARNING,
                  "node %u shows boot %llu and entry %llu, but there is evidence of another boot "
                  "%llu or of entry %llu: its disk is not what it was",
                  peer, (unsigned long long)hello->boot_number,
                  (unsigned long long)hello->last_index, (unsigned long long)evidence->boot_number,
                  (unsigned long long)acknowledged);
    }
    if (hello->boot_number >= evidence->boot_number) { /* not a late hello of a former life */
        /* For good: after some more boots, that disk would show nothing that we know. */
        membership_note_evidence(group, hello->raft_id, GROUP_NUMBER_MAX, 0, 0);
    }
    return true;
}

static bool numbers_are_possible(const struct peers_hello *hello)
{
    return hello->boot_number <= GROUP_NUMBER_MAX && hello->term <= GROUP_NUMBER_MAX &&
           hello->last_index <= GROUP_NUMBER_MAX && hello->last_term <= GROUP_NUMBER_MAX;
}

static enum peers_reason judge(struct group *group, unsigned peer,
                               const struct peers_greeting *greeting)
{
    const struct peers_hello *hello = &greeting->hello;
    const struct standing *own = group_standing(group), *other = standing_of(group, greeting);
    if (!group_running(group) || other == NULL || !numbers_are_possible(hello)) {
        return PEERS_REASON_NOT_NOW;
    }
    if (standing_is_superseded(own, other)) {
        group_dismiss(group, DISMISSAL_SUPERSEDED);
        return PEERS_REASON_NOT_NOW;
    }
    const bool is_superseded = standing_is_superseded(other, own);
    const bool diverges = greeting->statement_bytes != 0 && !is_superseded &&
                          ancestry_diverges(&own->ancestry, &other->ancestry);
    group_note_divergence(group, peer, diverges);
    if ((hello->flags & GROUP_HELLO_DAMAGED) != 0) {
        const bool repairs =
            !diverges && group_node_stays(group, peer) && membership_whole_without(group, peer);
        return repairs ? PEERS_REASON_REPAIR : PEERS_REASON_NOT_NOW;
    }
    if (is_superseded) {
        return PEERS_REASON_NOT_NOW;
    }
    if (is_stale(group, peer, hello)) {
        return PEERS_REASON_STALE;
    }
    if (diverges) {
        return PEERS_REASON_NOT_NOW;
    }
    const bool is_removed = (hello->flags & GROUP_HELLO_JOINING) == 0 &&
                            membership_certainly_removed(group, hello->raft_id, hello->term);
    return is_removed ? PEERS_REASON_REPLACED : PEERS_REASON_NONE;
}

enum status group_accept_hello(struct group *group, unsigned peer,
                               const struct peers_greeting *greeting, enum peers_reason *reason)
{
    const struct peers_hello *hello = &greeting->hello;
    const enum peers_reason verdict = judge(group, peer, greeting);
    if (verdict != PEERS_REASON_NONE) {
        *reason = verdict;
        return STATUS_REFUSED;
    }
    membership_note_evidence(group, hello->raft_id, hello->boot_number, hello->lives[0], 0);
    group->peers[peer].life = hello->lives[0];
    group->peers[peer].life_raft_id = hello->raft_id;
    return STATUS_OK;
}

/* --- Links --- */

void group_peer_up(struct group *group, unsigned node, const struct peers_greeting *greeting)
{
    const struct peers_hello *hello = &greeting->hello;
    const struct standing *standing = standing_of(group, greeting);
    struct group_peer *peer = &group->peers[node];
    peer->up = true;
    peer->raft_id = hello->raft_id;
    peer->hello = *hello;
    peer->committed = standing != NULL && greeting->statement_bytes != 0
                          ? ancestry_end(&standing->ancestry)
                          : (struct ancestry_span){0};
    peer->queue_count = 0;
    peer->under_way_from = peer->under_way_to = 0;
    peer->snapshot_wanted = false;
    peer->image_there = false;
    peer->answered_ns = peer->ancestry_term = 0;
    group_address_of(hello->raft_id, peer->address);
    group->owes_ancestry |= node_set_of(node);
    group->membership.retry_ns = 0;
    group->poked = true;
}

void group_peer_down(struct group *group, unsigned node)
{
    group->peers[node].up = false;
    group->peers[node].queue_count = 0;
    group->peers[node].snapshot_wanted = false;
}

/* --- Refusals --- */

void group_peer_refused(struct group *group, unsigned peer, const struct peers_greeting *greeting,
                        enum peers_reason reason)
{
    if (!group_running(group) ||
        (reason != PEERS_REASON_STALE && reason != PEERS_REASON_REPLACED)) {
        return;
    }
    const struct standing *accuser = standing_of(group, greeting);
    if (accuser == NULL || standing_is_older(accuser, group_standing(group))) {
        return;
    }
    group_say(group, LOG_WARNING, "node %u says: %s; this node stops voting", peer,
              reason == PEERS_REASON_STALE ? "your disk is older than what you showed before"
                                           : "your incarnation was removed");
    group_dismiss(group, reason == PEERS_REASON_STALE ? DISMISSAL_STALE : DISMISSAL_REMOVED);
}

bool group_may_give_up(struct group *group, const struct peers_greeting *greeting, bool *is_lossy)
{
    const struct standing *own = group_standing(group), *leader = standing_of(group, greeting);
    if (leader == NULL || !standing_may_give_up(own, leader)) {
        return false;
    }
    *is_lossy = standing_is_superseded(own, leader);
    return true;
}
