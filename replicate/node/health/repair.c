#include <string.h>

#include "consensus/message_types.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"

#define MS 1000000ull
#define SCRUB_PASS_NS (14ull * 24 * 3600 * 1000 * MS)

enum {
    ASK_MS = 200,
    GIVE_UP_MS = 3000, /* a peer that is behind has caught up by then */
    RETRY_MS = 5000,
    SCRUB_STEP_BLOCKS = 8, /* on average, at least */
    EVENTS_MAX = 100,      /* of each kind; then one in so many */
};

/* --- The image's source --- */

static struct store_damage_facts damage_facts(const struct node *node)
{
    struct store_damage_facts facts;
    store_damage_facts(node->store, &facts);
    return facts;
}

/* Does the world need a lost block that it may get by rejoining? */
static bool wants_rejoin(const struct node *node)
{
    return node->repair.gives_way || damage_facts(node).peers_may_have;
}

static enum status filter(struct node *node, uint32_t page, enum status status)
{
    if (status != STATUS_CORRUPT) {
        return status;
    }
    if (store_broken(node->store) != NULL || store_repairs(node->store, page)) {
        return STATUS_BUSY;
    }
    const bool is_required = node->repair.is_applying || node->filling;
    if (is_required) {
        node_blocked_by(node, page);
    }
    node->repair.gives_way |=
        (node->leading && node->repair.has_doubts) || (is_required && !node_is_sole_voter(node));
    return wants_rejoin(node) ? STATUS_BUSY : status;
}

static enum status source_find(void *context, uint32_t page, struct page_sums *out)
{
    struct node *node = context;
    return filter(node, page, store_source(node->store).find(node->store, page, out));
}

static enum status source_read(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                               struct page_sums *out)
{
    struct node *node = context;
    return filter(node, page,
                  store_source(node->store).read(node->store, page, ahead, content, out));
}

static enum status source_next(void *context, uint32_t from, uint32_t *page)
{
    struct node *node = context;
    return filter(node, from, store_source(node->store).next(node->store, from, page));
}

static void source_clear(void *context)
{
    struct node *node = context;
    store_source(node->store).clear(node->store);
}

struct page_source repair_source(struct node *node)
{
    return (struct page_source){node, source_find, source_read, source_next, source_clear};
}

/* --- Giving --- */

/* The cache may have all pages of a leaf that it does not have itself. */
static bool outline_from_memory(struct node *node, const struct store_damage *wanted,
                                uint8_t *content)
{
    const struct image *image = world_image(node->world);
    struct store_outline outline = {.level = 1, .index = wanted->page / STORE_FANOUT};
    for (uint32_t at = 0, page = outline.index * STORE_FANOUT;
         at < STORE_FANOUT && page < node->machine->pages_max; at++, page++) {
        outline.pages[at] = (struct page_sums){.hash = image_page_hash(image, page),
                                               .check = image_page_check(image, page)};
        outline.present |= (uint64_t)(outline.pages[at].hash != 0) << at;
    }
    return store_offer_outline(node->store, wanted, &outline, content);
}

/* OK, BUSY, NOT_FOUND; CORRUPT as store_find_outline. */
static enum status find_here(struct node *node, const struct store_damage *wanted, uint32_t *cursor,
                             uint8_t *content)
{
    const struct image *image = world_image(node->world);
    const struct page_sums sums = wanted->sums;
    const uint32_t page = wanted->page;
    if (wanted->level == 1 && outline_from_memory(node, wanted, content)) {
        return STATUS_OK;
    }
    if (wanted->level > 0) {
        return store_find_outline(node->store, wanted, cursor, content);
    }
    if (page >= node->machine->pages_max || sums.hash == 0) {
        return STATUS_NOT_FOUND;
    }
    if (image_knows(image, page) && image_page_hash(image, page) == sums.hash &&
        (sums.check == 0 || image_page_check(image, page) == sums.check) &&
        image_captured(image, page) != NULL && image_scrub_page(image, page) == STATUS_OK) {
        memcpy(content, image_captured(image, page), STORE_BLOCK_BYTES);
        return STATUS_OK;
    }
    return store_find_content(node->store, page, &sums, cursor, content);
}

static void send_to(struct node *node, unsigned peer, uint8_t type,
                    const struct repair_message *message, const uint8_t *sealed)
{
    const struct peers_span body = {.data = sealed, .bytes = STORE_BLOCK_BYTES};
    const enum status status =
        peers_send(node->peers, peer, PEERS_LANE_BULK, type, (const uint8_t *)message,
                   sizeof *message, &body, sealed != NULL);
    (void)status; /* the request is repeated */
}

static struct store_damage wanted_by(const struct repair_message *message)
{
    struct store_damage wanted = {.page = message->page};
    if (message->hash != 0) {
        wanted.sums = (struct page_sums){.hash = message->hash, .check = message->check};
    } else {
        wanted.level = message->check;
        memcpy(wanted.summary, message->summary, sizeof wanted.summary);
    }
    return wanted;
}

static struct seal_context context_of(const struct store_damage *wanted)
{
    return wanted->level == 0 ? seal_context_page(WORLD_NUMBER, wanted->page)
                              : seal_context_map_node(WORLD_NUMBER, wanted->level, wanted->page);
}

/* Outlines are kept in checkpoints. So a node whose own is older than the asker's makes one. */
static void deny(struct node *node, struct repair_message *message, enum status status)
{
    const uint64_t applied = world_committed_record(node->world)->epoch;
    const uint64_t saved = store_checkpoint(node->store)->epoch;
    const bool is_behind =
        catchup_receiving_checkpoint(node->catchup) ||
        (applied == 0 && saved == 0 && store_superblock(node->store)->joining != 0);
    const bool has_damage = store_repairs_map(node->store) || node->repair.gives_way ||
                            damage_facts(node).checkpoint_lacks;
    if (message->hash == 0 && saved < message->epoch && message->epoch <= applied) {
        node_want_checkpoint(node);
    }
    message->epoch = message->hash == 0 ? saved : applied;
    message->flags = (has_damage ? (uint32_t)REPAIR_HAS_DAMAGE : 0) |
                     (is_behind || status == STATUS_CORRUPT ? (uint32_t)REPAIR_HAS_NONE : 0);
}

static void answer_peer(struct node *node, unsigned peer)
{
    struct repair_request *request = &node->repair.requests[peer];
    struct repair_message *message = &request->message;
    uint8_t *content = node->repair.answer;
    const struct store_damage wanted = wanted_by(message);
    const enum status status = find_here(node, &wanted, &request->cursor, content);
    if (status == STATUS_BUSY) {
        return;
    }
    if (status == STATUS_OK) {
        const struct seal_context context = context_of(&wanted);
        node->machine->entropy(node->machine->context, message->nonce, sizeof message->nonce);
        seal_body(&node->keys, &context, message->nonce, content, STORE_BLOCK_BYTES, content,
                  message->tag);
    } else {
        deny(node, message, status);
    }
    send_to(node, peer, NODE_MESSAGE_REPAIR_ANSWER, message, status == STATUS_OK ? content : NULL);
    request->is_open = false;
}

/* --- Taking --- */

static bool is_about(const struct repair_message *message, const struct store_damage *damage)
{
    const struct store_damage wanted = wanted_by(message);
    return wanted.page == damage->page && wanted.level == damage->level &&
           wanted.sums.hash == damage->sums.hash;
}

static enum status take_answer(struct node *node, unsigned peer,
                               const struct repair_message *message, const uint8_t *sealed)
{
    struct repair *repair = &node->repair;
    const struct seal_context context = context_of(&repair->damage);
    const uint32_t bit = 1u << peer;
    if (repair->damage.slot == 0 || repair->giver != 0 || !is_about(message, &repair->damage)) {
        return STATUS_OK;
    }
    if (sealed == NULL) {
        repair->have_none |= (message->flags & REPAIR_HAS_NONE) != 0 ? bit : 0;
        repair->denied |= message->epoch >= repair->epoch ? bit : repair->have_none;
        repair->have_damage &= ~bit;
        repair->have_damage |= (message->flags & REPAIR_HAS_DAMAGE) != 0 ? bit : 0;
        return STATUS_OK;
    }
    const enum status status = seal_open_body(&node->keys, &context, message->nonce, sealed,
                                              STORE_BLOCK_BYTES, message->tag, repair->content);
    repair->giver = status == STATUS_OK ? peer : 0;
    return status;
}

enum status repair_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    const bool is_answer = message->type == NODE_MESSAGE_REPAIR_ANSWER;
    const bool has_page = is_answer && message->body_bytes == STORE_BLOCK_BYTES;
    struct repair_message header;
    if (message->header_bytes != sizeof header || (message->body_bytes != 0 && !has_page)) {
        return STATUS_INVALID;
    }
    memcpy(&header, message->header, sizeof header);
    if (is_answer) {
        return take_answer(node, peer, &header, has_page ? message->body : NULL);
    }
    struct repair_request *request = &node->repair.requests[peer];
    const struct store_damage before = wanted_by(&request->message), wanted = wanted_by(&header);
    if (!request->is_open || !store_damage_same(&before, &wanted)) {
        *request = (struct repair_request){.is_open = true, .message = header};
    }
    return STATUS_OK;
}

static bool is_told(uint64_t count)
{
    return count <= EVENTS_MAX || count % EVENTS_MAX == 0;
}

static void write_content(struct node *node)
{
    struct repair *repair = &node->repair;
    const enum status status = store_repair(node->store, &repair->damage, repair->content);
    if (status == STATUS_OK && !repair->damage.of_map && is_told(++repair->repaired)) {
        node_event(node, LOG_WARNING, EVENT_DISK,
                   "node %u repaired page %u in slot %u of its disk with a copy from node %u",
                   (unsigned)node->boot->node_number, (unsigned)repair->damage.page,
                   (unsigned)repair->damage.slot, repair->giver);
    }
    repair->damage.slot = status == STATUS_OK ? 0 : repair->damage.slot;
    repair->giver = status == STATUS_BUSY ? repair->giver : 0;
}

static void report_rebuilt(struct node *node, struct store_damage_facts facts)
{
    struct repair *repair = &node->repair;
    if (facts.rebuilt != repair->rebuilt && is_told(++repair->repaired)) {
        node_event(node, LOG_WARNING, EVENT_DISK,
                   "node %u repaired the map block in slot %u of its disk",
                   (unsigned)node->boot->node_number, (unsigned)facts.rebuilt_slot);
    }
    repair->rebuilt = facts.rebuilt;
}

static void reread_step(struct node *node)
{
    const uint32_t slot = store_reread_step(node->store);
    if (slot == 0) {
        return;
    }
    node->repair.gives_way = false; /* the next read that fails sets it again */
    node->repair.damage.slot = node->repair.damage.slot == slot ? 0 : node->repair.damage.slot;
    if (is_told(++node->repair.returned)) {
        node_event(node, LOG_WARNING, EVENT_DISK,
                   "node %u can read slot %u of its disk again; check that disk and its cables",
                   (unsigned)node->boot->node_number, (unsigned)slot);
    }
}

static void report_loss(struct node *node, bool all_denied)
{
    const struct store_damage *damage = &node->repair.damage;
    if (damage->is_local) {
        node_event(node, LOG_ERROR, EVENT_DISK,
                   "node %u cannot read slot %u of its disk, which describes a restore point or "
                   "its checkpoint",
                   (unsigned)node->boot->node_number, (unsigned)damage->slot);
        return;
    }
    node_event(node, LOG_ERROR, EVENT_DISK,
               "node %u cannot repair %spage %u in slot %u of its disk: no node %shas a copy",
               (unsigned)node->boot->node_number, damage->of_map ? "the map block above " : "",
               (unsigned)damage->page, (unsigned)damage->slot, all_denied ? "" : "that answers ");
}

static void give_up(struct node *node, uint32_t peers, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    const struct store_damage *damage = &repair->damage;
    const bool is_certain = (damage->of_map ? repair->have_none : repair->denied) == peers;
    repair->has_doubts |= !damage->of_map && !is_certain;
    repair->retry_ns = now_ns + RETRY_MS * MS;
    if (store_damage_give_up(node->store, damage, is_certain)) {
        node_want_checkpoint(node); /* the world may have overwritten the block */
        if (is_told(++repair->lost)) {
            report_loss(node, repair->denied == peers);
        }
    }
    repair->damage.slot = 0;
}

static void ask_peers(struct node *node, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    const struct store_damage *damage = &repair->damage;
    const node_set peers = node_peers(node);
    struct repair_message message = {
        .page = damage->page,
        .check = damage->level > 0 ? damage->level : damage->sums.check,
        .hash = damage->sums.hash,
        .epoch = repair->epoch,
    };
    memcpy(message.summary, damage->summary, sizeof message.summary);
    if (!node_majority(node)) { /* nothing runs anyway, and the others may come */
        repair->since_ns = now_ns;
    }
    if ((repair->denied == peers || now_ns - repair->since_ns >= GIVE_UP_MS * MS) &&
        store_damage_lasts(node->store, damage)) {
        give_up(node, peers, now_ns);
        return;
    }
    if (now_ns < repair->ask_ns) {
        return;
    }
    repair->ask_ns = now_ns + ASK_MS * MS;
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (peers_is_up(node->peers, peer, PEERS_LANE_BULK)) {
            send_to(node, peer, NODE_MESSAGE_REPAIR, &message, NULL);
        }
    }
}

static void repair_step(struct node *node, const struct store_damage *damage, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    if (!store_damage_same(damage, &repair->damage)) {
        repair->damage = *damage;
        repair->since_ns = repair->ask_ns = now_ns;
        repair->epoch = store_checkpoint(node->store)->epoch;
        repair->cursor = repair->giver = repair->denied = repair->have_none = 0;
    }
    if (repair->giver == 0 && repair->cursor != UINT32_MAX) {
        const enum status status = find_here(node, damage, &repair->cursor, repair->content);
        if (status == STATUS_BUSY) {
            return;
        }
        repair->cursor = UINT32_MAX;
        repair->giver = status == STATUS_OK ? node->boot->node_number : 0;
    }
    if (repair->giver != 0) {
        write_content(node);
    } else {
        ask_peers(node, now_ns);
    }
}

void repair_peer_up(struct node *node)
{
    store_damage_retry(node->store);
    node->repair.has_doubts = node->repair.gives_way = false;
    node->repair.ask_ns = 0;
}

void repair_forget_peer(struct node *node, unsigned peer)
{
    struct repair *repair = &node->repair;
    const node_set others = ~node_set_of(peer);
    repair->denied &= others;
    repair->have_none &= others;
    repair->have_damage &= others;
    repair->requests[peer].is_open = false;
    repair_peer_up(node); /* a doubt may have been about that peer */
}

/* --- Giving the disk up --- */

/* They must be a majority of voters, and one of them must be able to give a checkpoint. Of two
 * damaged nodes the one with the lower number goes first. */
static bool others_suffice(const struct node *node)
{
    unsigned staying = 0, intact = 0;
    FOR_EACH_NODE (peer, node_peers(node)) {
        struct group_member_facts member;
        group_member(node->group, peer, &member);
        const struct peers_hello *hello =
            member.link ? peers_hello_of(node->peers, peer, PEERS_LANE_RAFT) : NULL;
        const bool has_damage = (node->repair.have_damage >> peer & 1) != 0;
        /* A peer that rejoins has a new id, which this node's list of members may still lack. */
        if (hello != NULL && hello->raft_id == member.raft_id && member.role == DISK_ROLE_VOTER) {
            staying += !has_damage || peer > node->boot->node_number;
            intact += !has_damage;
        }
    }
    return staying >= node_quorum(node) && intact > 0;
}

/* A peer with another version of the block can run the world, and give it to a blank node. */
static void pass_leadership(struct node *node)
{
    struct repair *repair = &node->repair;
    struct group_facts facts;
    group_facts(node->group, &facts);
    for (unsigned tried = 0; tried < MACHINE_PEERS_MAX && facts.role == GROUP_LEADER; tried++) {
        const unsigned peer = repair->successor = repair->successor % MACHINE_PEERS_MAX + 1;
        if (peer != node->boot->node_number && (repair->have_damage >> peer & 1) == 0 &&
            peers_is_up(node->peers, peer, PEERS_LANE_RAFT) &&
            (node->leading ? node_move_request(node, peer) == 0
                           : group_give_way(node->group, peer) == STATUS_OK)) {
            return;
        }
    }
}

static void rejoin_step(struct node *node, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    if (others_suffice(node)) {
        node_await_repair(node, repair->gives_way ? "page store: a page does not verify"
                                                  : "page store: a map node does not verify");
    } else if (now_ns >= repair->retry_ns) {
        if (!repair->gives_way || !node->leading) {
            pass_leadership(node);
        }
        repair_peer_up(node);
        repair->retry_ns = now_ns + RETRY_MS * MS;
    }
}

/* --- The scrub --- */

void repair_scrub_now(struct node *node)
{
    if (!node->repair.scrubs_fast) {
        if (damage_facts(node).lost > 0) { /* their files may have been deleted */
            node_want_checkpoint(node);
        }
        store_scrub_restart(node->store);
        node->repair.scrubs_fast = true;
    }
}

static uint64_t scrub_due_ns(const struct node *node)
{
    const struct repair *repair = &node->repair;
    struct store_scrub_facts facts;
    if (repair->scrubs_fast || repair->scrub_waits) {
        return repair->scrubbed_ns + repair->scrub_pause_ns;
    }
    store_scrub_facts(node->store, &facts);
    return (repair->scrubbed_ns != 0 ? repair->scrubbed_ns : node->started_ns) +
           SCRUB_PASS_NS / (facts.blocks / SCRUB_STEP_BLOCKS + 1);
}

static void scrub_step(struct node *node, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    const enum status status = store_scrub_step(node->store, node_clock_own_ns(node) / MS);
    repair->scrubbed_ns = now_ns;
    repair->scrub_pause_ns = replicate_step_ns(now_ns, node_now_ns(node)) * STORE_PACE_HURRY;
    repair->scrub_waits = status == STATUS_BUSY;
    repair->scrubs_fast &= status != STATUS_EMPTY;
}

/* --- The loop --- */

void repair_tick(struct node *node)
{
    const uint64_t now_ns = node_now_ns(node);
    const char *broken = store_broken(node->store);
    struct store_damage damage;
    if (broken != NULL) {
        node_await_repair(node, broken);
        return;
    }
    if (wants_rejoin(node) && !node->blocked.skips && !damage_facts(node).may_return) {
        rejoin_step(node, now_ns);
    }
    if (node->disk != STORE_DISK_OK) {
        return;
    }
    const struct store_damage_facts facts = damage_facts(node);
    if (facts.lost_before) { /* only the count was stored */
        repair_scrub_now(node);
    }
    reread_step(node);
    report_rebuilt(node, facts);
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (node->repair.requests[peer].is_open) {
            answer_peer(node, peer);
        }
    }
    if (store_damage_next(node->store, &damage)) {
        repair_step(node, &damage, now_ns);
    } else if (now_ns >= scrub_due_ns(node)) {
        scrub_step(node, now_ns);
    }
}

/* The slow scrub runs while the node is awake anyway. */
uint64_t repair_deadline_ns(const struct node *node)
{
    const struct repair *repair = &node->repair;
    struct store_damage damage;
    bool waits = store_damage_next(node->store, &damage) || wants_rejoin(node);
    FOR_EACH_NODE (peer, node_peers(node)) {
        waits |= repair->requests[peer].is_open;
    }
    if (waits || (repair->scrubs_fast && repair->scrub_waits)) {
        return node_now_ns(node) + PAGE_SOURCE_RETRY_NS;
    }
    return repair->scrubs_fast ? scrub_due_ns(node) : UINT64_MAX;
}

void repair_say_status(const struct node *node, const struct node_answer *answer)
{
    typedef unsigned long long ull;
    struct store_scrub_facts scrub;
    struct catchup_facts catchup;
    store_scrub_facts(node->store, &scrub);
    catchup_facts(node->catchup, &catchup);
    node_say(answer,
             "store scrubbed_ms %llu scrub_done %u scrub_blocks %u scrubbing %d repaired %llu "
             "lost %llu catchup_done %u catchup_left %u catchup_ms %llu damaged %u",
             (ull)scrub.ended_ms, (unsigned)scrub.done, (unsigned)scrub.blocks,
             node->repair.scrubs_fast || node->memory.scrubs_fast, (ull)node->repair.repaired,
             (ull)node->repair.lost, (unsigned)catchup.pages_done, (unsigned)catchup.pages_left,
             (ull)(catchup.elapsed_ns / MS), (unsigned)damage_facts(node).lost);
}
