#include <string.h>

#include "consensus/message_types.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"

#define MS 1000000ull
#define SCRUB_PASS_NS (14ull * 24 * 3600 * 1000 * MS)

enum {
    ASK_MS = 200,
    GIVE_UP_MS = 3000,     /* a peer that is behind has caught up by then */
    SCRUB_STEP_BLOCKS = 8, /* on average, at least */
    EVENTS_MAX = 100,      /* of each kind; then one in so many */
};

/* --- The image's source --- */

static enum status filter(struct node *node, uint32_t page, enum status status)
{
    if (status != STATUS_CORRUPT) {
        return status;
    }
    if (store_broken(node->store) != NULL || store_repairs(node->store, page)) {
        return STATUS_BUSY;
    }
    node->repair.gives_way |= node->leading && node->repair.has_doubts;
    return node->repair.gives_way ? STATUS_BUSY : status;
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

/* OK, BUSY, NOT_FOUND. */
static enum status find_here(struct node *node, uint32_t page, struct page_sums sums,
                             uint32_t *cursor, uint8_t *content)
{
    const struct image *image = world_image(node->world);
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

static void answer_peer(struct node *node, unsigned peer)
{
    struct repair_request *request = &node->repair.requests[peer];
    struct repair_message *message = &request->message;
    uint8_t *content = node->repair.answer;
    const struct page_sums sums = {.hash = message->hash, .check = message->check};
    const enum status status = find_here(node, message->page, sums, &request->cursor, content);
    if (status == STATUS_BUSY) {
        return;
    }
    if (status == STATUS_OK) {
        const struct seal_context context = seal_context_page(WORLD_NUMBER, message->page);
        node->machine->entropy(node->machine->context, message->nonce, sizeof message->nonce);
        seal_body(&node->keys, &context, message->nonce, content, STORE_BLOCK_BYTES, content,
                  message->tag);
    }
    message->epoch = world_committed_record(node->world)->epoch;
    send_to(node, peer, NODE_MESSAGE_REPAIR_ANSWER, message, status == STATUS_OK ? content : NULL);
    request->is_open = false;
}

/* --- Taking --- */

static enum status take_answer(struct node *node, unsigned peer,
                               const struct repair_message *message, const uint8_t *sealed)
{
    struct repair *repair = &node->repair;
    const struct seal_context context = seal_context_page(WORLD_NUMBER, message->page);
    if (repair->damage.slot == 0 || repair->giver != 0 || message->page != repair->damage.page ||
        message->hash != repair->damage.sums.hash) {
        return STATUS_OK;
    }
    if (sealed == NULL) {
        repair->denied |= message->epoch >= repair->epoch ? 1u << peer : 0;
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
    if (!request->is_open || request->message.page != header.page) {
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
    if (status == STATUS_OK && is_told(++repair->repaired)) {
        node_event(node, LOG_WARNING, EVENT_DISK,
                   "node %u repaired page %u in slot %u of its disk with a copy from node %u",
                   (unsigned)node->boot->node_number, (unsigned)repair->damage.page,
                   (unsigned)repair->damage.slot, repair->giver);
    }
    repair->damage.slot = status == STATUS_OK ? 0 : repair->damage.slot;
    repair->giver = status == STATUS_BUSY ? repair->giver : 0;
}

static void give_up(struct node *node, bool is_certain)
{
    struct repair *repair = &node->repair;
    store_damage_give_up(node->store, &repair->damage);
    repair->has_doubts |= !is_certain;
    if (is_told(++repair->lost)) {
        node_event(node, LOG_ERROR, EVENT_DISK,
                   "node %u cannot repair page %u in slot %u of its disk: no node %shas a copy",
                   (unsigned)node->boot->node_number, (unsigned)repair->damage.page,
                   (unsigned)repair->damage.slot, is_certain ? "" : "that answers ");
    }
    repair->damage.slot = 0;
}

static void ask_peers(struct node *node, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    const uint32_t peers = ((2u << node->boot->node_count) - 2) & ~(1u << node->boot->node_number);
    const struct repair_message message = {.page = repair->damage.page,
                                           .check = repair->damage.sums.check,
                                           .hash = repair->damage.sums.hash};
    if (!node_majority(node)) { /* nothing runs anyway, and the others may come */
        repair->since_ns = now_ns;
    }
    if (repair->denied == peers || now_ns - repair->since_ns >= GIVE_UP_MS * MS) {
        give_up(node, repair->denied == peers);
        return;
    }
    if (now_ns < repair->ask_ns) {
        return;
    }
    repair->ask_ns = now_ns + ASK_MS * MS;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        if ((peers >> peer & 1) != 0 && peers_is_up(node->peers, peer, PEERS_LANE_BULK) &&
            (node_peer_capabilities(node, peer) & CAPABILITY_PAGING) != 0) {
            send_to(node, peer, NODE_MESSAGE_REPAIR, &message, NULL);
        }
    }
}

static void repair_step(struct node *node, const struct store_damage *damage, uint64_t now_ns)
{
    struct repair *repair = &node->repair;
    if (damage->slot != repair->damage.slot || damage->sums.hash != repair->damage.sums.hash) {
        repair->damage = *damage;
        repair->since_ns = repair->ask_ns = now_ns;
        repair->epoch = store_checkpoint(node->store)->epoch;
        repair->cursor = repair->giver = repair->denied = 0;
    }
    if (repair->giver == 0 && repair->cursor != UINT32_MAX) {
        const enum status status =
            find_here(node, damage->page, damage->sums, &repair->cursor, repair->content);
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
    node->repair.has_doubts = false;
    node->repair.ask_ns = 0;
}

/* --- The scrub --- */

void repair_scrub_now(struct node *node)
{
    if (!node->repair.scrubs_fast) {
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
    if (broken != NULL || node->repair.gives_way) {
        node_await_repair(node, broken != NULL ? broken : "page store: a page does not verify");
        return;
    }
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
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
    bool waits = store_damage_next(node->store, &damage);
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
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
             "lost %llu catchup_done %u catchup_left %u catchup_ms %llu",
             (ull)scrub.ended_ms, (unsigned)scrub.done, (unsigned)scrub.blocks,
             node->repair.scrubs_fast, (ull)node->repair.repaired, (ull)node->repair.lost,
             (unsigned)catchup.pages_done, (unsigned)catchup.pages_left,
             (ull)(catchup.elapsed_ns / MS));
}
