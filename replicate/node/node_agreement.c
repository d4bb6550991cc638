#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

#define MS 1000000ull
#define LAST_WORDS "another node has another digest of the world, so the log is replayed"
/* For keeper_hold. The tokens of clients are at most 2^63. */
#define HOLD_TOKEN UINT64_MAX

static bool has_restarted(const struct node *node)
{
    return strstr(node->last_words, LAST_WORDS) != NULL;
}

/* A checkpoint, a rewind or a reset also gives the image an epoch. */
static struct agreement_digest note_present(struct node *node)
{
    struct world_facts facts;
    world_facts(node->world, &facts);
    const struct agreement_digest own = {facts.committed, facts.digest, facts.checks};
    agreement_note(&node->agreement.poll, own);
    return own;
}

static void open_poll(struct node *node)
{
    struct node_agreement *agreement = &node->agreement;
    agreement_open(&agreement->poll, node->boot->node_number, note_present(node));
    agreement->ask_ns = node_now_ns(node);
    agreement->poll_end_ns = agreement->ask_ns + AGREEMENT_POLL_MS * MS;
    agreement->witness = 0;
}

static bool is_polling(const struct node_agreement *agreement)
{
    return agreement->poll.question.epoch != 0;
}

static bool knows_a_difference(const struct node_agreement *agreement)
{
    return agreement->contradicts || agreement->differing != 0;
}

static void begin_doubt(struct node *node)
{
    open_poll(node);
    node->agreement.is_in_doubt = is_polling(&node->agreement);
}

/* The last restore point before the epoch is held, as a way back. */
static void report(struct node *node, unsigned finder, uint64_t epoch)
{
    const struct moment_list *list = &node->keeper.list;
    uint32_t point = 0;
    for (uint32_t row = 0; row < list->count && list->moments[row].epoch < epoch; row++) {
        point = list->moments[row].number;
    }
    if (!node_condition_is_raised(node, CONDITION_DIGEST_MISMATCH)) {
        keeper_hold(node, HOLD_TOKEN, point);
    }
    node_condition_forget(node, CONDITION_DIGEST_MISMATCH); /* each finding is an event */
    node_condition_raise(node, CONDITION_DIGEST_MISMATCH,
                         "node %u has another digest than the log at epoch %llu, so clients may "
                         "have seen wrong data",
                         finder, (unsigned long long)epoch);
}

/* --- Events --- */

void node_agreement_start(struct node *node)
{
    if (has_restarted(node)) {
        node_condition_raise(node, CONDITION_DIGEST_MISMATCH,
                             "node %u restarted, because another node had another digest",
                             (unsigned)node->boot->node_number);
    }
}

void node_agreement_restart(struct node *node)
{
    memset(&node->agreement, 0, sizeof node->agreement);
}

void node_agreement_lead(struct node *node)
{
    struct node_agreement *agreement = &node->agreement;
    agreement->led_epoch = world_committed_record(node->world)->epoch;
    agreement->gives_way = false;
    if (has_restarted(node) || knows_a_difference(agreement)) {
        begin_doubt(node);
    }
}

void node_agreement_applied(struct node *node, bool contradicts)
{
    struct node_agreement *agreement = &node->agreement;
    const uint64_t epoch = note_present(node).epoch;
    if (contradicts && !agreement->contradicts) {
        agreement->refuted_epoch = agreement->refuted_epoch != 0 ? agreement->refuted_epoch : epoch;
        report(node, node->boot->node_number, epoch);
        begin_doubt(node);
    }
    agreement->contradicts = contradicts;
}

void node_agreement_acknowledge(struct node *node)
{
    if (node_condition_is_raised(node, CONDITION_DIGEST_MISMATCH) &&
        !knows_a_difference(&node->agreement)) {
        node_condition_clear(node, CONDITION_DIGEST_MISMATCH, "node %u agrees with the log again",
                             (unsigned)node->boot->node_number);
        keeper_hold(node, HOLD_TOKEN, 0);
        node_want_checkpoint(node); /* or the next start would replay that epoch */
    }
}

/* --- Messages --- */

static void send_to(struct node *node, unsigned peer, uint8_t type, const void *header,
                    size_t bytes)
{
    const enum status status =
        peers_send(node->peers, peer, PEERS_LANE_RAFT, type, header, bytes, NULL, 0);
    (void)status; /* questions are repeated */
}

static void send_digest(struct node *node, unsigned peer, struct agreement_digest own,
                        bool is_question)
{
    const struct digest_message message = {own, node->agreement.refuted_epoch, is_question, 0};
    send_to(node, peer, NODE_MESSAGE_DIGEST, &message, sizeof message);
}

static void ask(struct node *node)
{
    const struct agreement *poll = &node->agreement.poll;
    const unsigned leader = node_leader(node);
    if (node->agreement.contradicts && node_set_has(node_peers(node), leader)) {
        const struct agreement_digest own = note_present(node);
        const struct node_contradiction told = {own.epoch, own.digest + own.checks};
        send_to(node, leader, NODE_MESSAGE_CONTRADICTION, &told, sizeof told);
    }
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (poll->answers[peer].epoch == 0) {
            send_digest(node, peer, poll->question, true);
        }
    }
}

/* It may be about a former leader's digest, which this node has found wrong, too. */
static void take_contradiction(struct node *node, unsigned peer, struct node_contradiction told)
{
    struct node_agreement *agreement = &node->agreement;
    const struct agreement_digest *own = agreement_find(&agreement->poll, told.epoch);
    const bool differs =
        own != NULL ? told.digest != own->digest + own->checks : told.epoch > agreement->led_epoch;
    if (!node->leading || !differs || node_set_has(agreement->differing, peer)) {
        return;
    }
    agreement->differing |= node_set_of(peer);
    report(node, peer, told.epoch);
    if (!agreement->is_in_doubt) {
        begin_doubt(node);
    }
}

static void take_question(struct node *node, unsigned peer, uint64_t epoch)
{
    (void)note_present(node);
    const struct agreement_digest *own = agreement_find(&node->agreement.poll, epoch);
    if (own != NULL) {
        send_digest(node, peer, *own, false);
    }
}

static void take_answer(struct node *node, unsigned peer, const struct digest_message *answer)
{
    struct node_agreement *agreement = &node->agreement;
    struct agreement *poll = &agreement->poll;
    if (!agreement_answer(poll, peer, answer->own)) {
        return;
    }
    if (node_set_has(agreement_holders(poll, poll->question), peer)) {
        agreement->differing &= ~node_set_of(peer);
        return;
    }
    agreement->differing |= node_set_of(peer);
    if (answer->refuted_epoch != 0 && node_set_has(node_voters(node), peer) &&
        (agreement->refuted_epoch == 0 || answer->refuted_epoch < agreement->refuted_epoch)) {
        agreement->witness = peer;
    }
}

enum status node_agreement_message(struct node *node, unsigned peer,
                                   const struct peers_message *message)
{
    union {
        struct node_contradiction contradiction;
        struct digest_message digest;
    } header;
    const size_t bytes =
        message->type == NODE_MESSAGE_DIGEST ? sizeof header.digest : sizeof header.contradiction;
    if (message->header_bytes != bytes || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    if (node->filling) {
        return STATUS_OK;
    }
    memcpy(&header, message->header, bytes);
    if (message->type == NODE_MESSAGE_CONTRADICTION) {
        take_contradiction(node, peer, header.contradiction);
    } else if (header.digest.is_question != 0) {
        take_question(node, peer, header.digest.own.epoch);
    } else {
        take_answer(node, peer, &header.digest);
    }
    return STATUS_OK;
}

/* --- Verdicts --- */

/* A sole voter and its spare are one against one, until a restart has shown the same again. */
static unsigned votes_needed(const struct node *node)
{
    const bool has_spare = node_quorum(node) == 1 && node_peers(node) != 0;
    return has_spare && !has_restarted(node) ? 2 : node_quorum(node);
}

static void be_outvoted(struct node *node)
{
    if (world_times(node->world)->commit.count > 0) {
        node_restart(node, LAST_WORDS);
    } else {
        node_await_repair(node, "a majority of the voters has another digest of the world");
    }
}

/* A peer that has left may return with another image, and contradicts again if need be. */
static void forget_absent(struct node *node)
{
    FOR_EACH_NODE (peer, node->agreement.differing) {
        if (node->agreement.poll.answers[peer].epoch == 0) {
            node->agreement.differing &= ~node_set_of(peer);
        }
    }
}

static void end_undecided(struct node *node)
{
    struct node_agreement *agreement = &node->agreement;
    const bool yields = node->leading && agreement->witness != 0;
    if ((agreement->differing != 0 && !has_restarted(node)) ||
        (yields && world_hosting(node->world))) {
        node_restart(node, LAST_WORDS);
    } else if (yields) {
        agreement->gives_way = true;
        const enum status status = group_give_way(node->group, agreement->witness);
        (void)status; /* the next poll tries again */
    }
}

void node_agreement_tick(struct node *node)
{
    struct node_agreement *agreement = &node->agreement;
    if (!is_polling(agreement) && knows_a_difference(agreement)) {
        open_poll(node);
    }
    if (!is_polling(agreement)) {
        return;
    }
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns >= agreement->ask_ns) {
        agreement->ask_ns = now_ns + AGREEMENT_ASK_MS * MS;
        ask(node);
    }
    const enum agreement_verdict verdict =
        agreement_judge(&agreement->poll, node_voters(node), votes_needed(node));
    const bool is_over = now_ns >= agreement->poll_end_ns;
    if (verdict == AGREEMENT_OUTVOTED) {
        be_outvoted(node);
    } else if (verdict == AGREEMENT_CONFIRMED) {
        agreement->is_in_doubt = agreement->gives_way = false;
        agreement->refuted_epoch = 0;
    } else if (is_over) {
        agreement->is_in_doubt = agreement->gives_way = false;
        end_undecided(node);
    }
    if (is_over) {
        forget_absent(node);
        agreement->poll.question.epoch = 0;
    }
}

uint64_t node_agreement_deadline_ns(const struct node *node)
{
    return is_polling(&node->agreement) ? node->agreement.ask_ns : UINT64_MAX;
}
