/* The giving side: manifests and pages from the pinned checkpoint. */
#include <string.h>

#include "replicate/catchup/catchup_private.h"
#include "replicate/store/store_repair.h"

static bool any_transfer(const struct catchup *catchup)
{
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        if (catchup->transfers[peer].phase != TRANSFER_NONE) {
            return true;
        }
    }
    return false;
}

/* End the transfer to `peer`. The pin goes with the last; the log is held a little longer, so that who has installed can read on. */
static void end_transfer(struct catchup *catchup, unsigned peer)
{
    if (catchup->assembling == peer) {
        catchup->assembling = 0;
    }
    catchup->transfers[peer].phase = TRANSFER_NONE;
    if (!any_transfer(catchup)) {
        catchup->pace = (struct catchup_pace){0};
        store_unpin(catchup->config.store);
        if (catchup->given_moment == 0) {
            catchup->hold_until_ns = catchup_now_ns(catchup) + CATCHUP_LINGER_MS * 1000000ull;
        }
        catchup->given_moment = 0;
    }
}

static void tell_gone(struct catchup *catchup, unsigned peer, uint64_t id,
                      enum catchup_outcome outcome)
{
    if (!catchup_send_note(catchup, peer, CATCHUP_GONE, id, outcome)) {
        /* The client's own deadline ends what it waits for. */
        catchup_log(catchup, LOG_DEBUG, "catch-up: node %u could not be told that its transfer has ended", peer);
    }
}

/* A part of the pinned image cannot be read, or the peer has asked for one that does not exist. */
static void fail_transfer(struct catchup *catchup, unsigned peer, enum status status)
{
    const bool is_ours = status == STATUS_CORRUPT || status == STATUS_IO_ERROR;
    catchup_log(catchup, LOG_ERROR, "catch-up: a block cannot be given to node %u: %s", peer,
                status_sentence(status));
    tell_gone(catchup, peer, catchup->transfers[peer].id, 0);
    end_transfer(catchup, peer);
    catchup->transfers[peer].ended_ns = catchup_now_ns(catchup);
    if (is_ours) {
        store_damage_retry(catchup->config.store); /* only a certain loss can be passed on */
        catchup->config.want_checkpoint(catchup->config.context);
    }
}

static void stop_all(struct catchup *catchup)
{
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        if (catchup->transfers[peer].phase != TRANSFER_NONE) {
            tell_gone(catchup, peer, catchup->transfers[peer].id,
                      catchup->given_moment != 0 ? CATCHUP_YIELDED : 0);
            end_transfer(catchup, peer);
        }
    }
}

void catchup_yield_pin(struct catchup *catchup)
{
    stop_all(catchup);
    store_unpin(catchup->config.store);
}

void catchup_stop_serving(struct catchup *catchup)
{
    stop_all(catchup);
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        catchup->transfers[peer].asked_for = 0;
    }
    if (catchup->hold_until_ns != 0) {
        catchup->hold_until_ns = catchup_now_ns(catchup);
    }
}

void catchup_send_snapshot(struct catchup *catchup, uint64_t raft_id)
{
    unsigned peer = raft_id_node(raft_id);
    if (peer >= 1 && peer <= MACHINE_PEERS_MAX && peer != catchup->config.self) {
        catchup->transfers[peer].asked_for = raft_id;
    }
}

uint64_t catchup_write_quota(const struct catchup *catchup, node_set voters)
{
    FOR_EACH_NODE (peer, catchup->given_moment == 0 ? voters : 0) {
        const struct transfer *transfer = &catchup->transfers[peer];
        if (transfer->phase != TRANSFER_NONE && transfer->done_before >= CATCHUP_FREE_TRANSFERS) {
            const uint64_t ms = (catchup_now_ns(catchup) - transfer->begun_ns) / 1000000 + 1000;
            return transfer->pages_sent / 4 + ms * CATCHUP_QUOTA_PAGES_PER_S / 1000;
        }
    }
    return 0;
}

static bool ended_just_now(const struct catchup *catchup, const struct transfer *transfer, uint64_t raft_id)
{
    return transfer->raft_id == raft_id && transfer->ended_ns != 0 &&
           catchup_now_ns(catchup) - transfer->ended_ns < CATCHUP_AGAIN_MS * 1000000ull;
}

static void begin_transfer(struct catchup *catchup, struct transfer *transfer, const struct peers_hello *hello)
{
    const uint64_t now_ns = catchup_now_ns(catchup);
    const bool follows = transfer->raft_id == hello->raft_id && transfer->done_ns != 0 &&
                         now_ns - transfer->done_ns < CATCHUP_LINGER_MS * 1000000ull;
    *transfer = (struct transfer){.phase = TRANSFER_MANIFEST,
                                  .raft_id = hello->raft_id,
                                  .done_before = follows ? transfer->done_before + 1 : 0,
                                  .begun_ns = now_ns,
                                  .heard_ns = now_ns};
    catchup->config.machine->entropy(catchup->config.machine->context, &transfer->id, sizeof transfer->id);
}

/* What the group asked for, unless it is under way or the peer is not there. */
static void start_transfer(struct catchup *catchup, unsigned peer)
{
    struct transfer *transfer = &catchup->transfers[peer];
    uint64_t raft_id = transfer->asked_for;
    transfer->asked_for = 0;
    if (raft_id == 0) {
        return;
    }
    const struct peers_hello *hello = peers_hello_of(catchup->config.peers, peer, PEERS_LANE_BULK);
    if (hello == NULL || hello->raft_id != raft_id || (transfer->phase != TRANSFER_NONE && transfer->raft_id == raft_id && catchup->given_moment == 0) ||
        ended_just_now(catchup, transfer, raft_id)) {
        return;
    }
    const struct store *store = catchup->config.store;
    bool pinned = any_transfer(catchup) && catchup->given_moment == 0;
    const struct moment_list *list = pinned ? store_pinned_moments(store) : store_moments(store);
    const bool has_moments = !moment_list_is_blank(list);
    server_yield_moment(catchup);
    if (!any_transfer(catchup)) {
        store_pin(catchup->config.store);
    }
    const struct checkpoint *checkpoint = store_pinned(catchup->config.store);
    group_hold_log(catchup->config.group, checkpoint->raft_index);
    catchup->hold_until_ns = UINT64_MAX;

    begin_transfer(catchup, transfer, hello);
    transfer->phase = has_moments ? TRANSFER_LIST : TRANSFER_MANIFEST;
    group_snapshot_describe(catchup->config.group, &transfer->snapshot);
    transfer->snapshot.last_index = checkpoint->raft_index;
    transfer->snapshot.last_term = checkpoint->raft_term;
    transfer->snapshot.configuration_index = checkpoint->configuration_index;
    transfer->snapshot.member_count = checkpoint->member_count;
    transfer->snapshot.reserved = 0;
    memcpy(transfer->snapshot.members, checkpoint->members, sizeof transfer->snapshot.members);
    catchup_log(catchup, LOG_INFO, "catch-up: node %u is offered the checkpoint of epoch %llu", peer, (unsigned long long)checkpoint->epoch);
}

/* -- what a peer asks for -- */

static void forget_asker(struct catchup *catchup)
{
    store_moment_unload(catchup->config.store, &catchup->asker);
    catchup->asker = 0;
    catchup->given_moment = 0;
}

void server_yield_moment(struct catchup *catchup)
{
    if (catchup->asker != 0) {
        tell_gone(catchup, catchup->asker, 0, CATCHUP_YIELDED);
    }
    if (catchup->given_moment != 0) {
        stop_all(catchup);
        forget_asker(catchup);
    }
}

enum status server_ask(struct catchup *catchup, unsigned peer, const struct peers_message *message)
{
    struct catchup_ask ask;
    if (message->header_bytes != sizeof ask || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&ask, message->header, sizeof ask);
    struct group_facts facts;
    group_facts(catchup->config.group, &facts);
    const struct peers_hello *hello = peers_hello_of(catchup->config.peers, peer, PEERS_LANE_BULK);
    if (ask.moment == 0 && facts.role == GROUP_LEADER && hello != NULL) {
        catchup_send_snapshot(catchup, hello->raft_id);
        catchup->config.want_checkpoint(catchup->config.context); /* this one may be too old */
    } else {
        const bool is_repeated = peer == catchup->last_asker && ask.moment == catchup->given_moment;
        catchup->queued_moments[peer] = is_repeated ? 0 : ask.moment;
    }
    return STATUS_OK;
}

/* Peers take turns, so one that lacks many images does not keep the others waiting. */
static void choose_asker(struct catchup *catchup, uint64_t now)
{
    for (unsigned i = 0; i < MACHINE_PEERS_MAX && catchup->asker == 0; i++) {
        const unsigned peer = (catchup->last_asker + i) % MACHINE_PEERS_MAX + 1;
        if (catchup->queued_moments[peer] != 0 && store_pinned(catchup->config.store) == NULL) {
            catchup->asker = catchup->last_asker = peer;
            catchup->given_moment = catchup->queued_moments[peer];
            catchup->asker_until_ns = now + CATCHUP_IDLE_MS * 1000000ull;
            catchup->queued_moments[peer] = 0;
        }
    }
}

/* The image that was asked for is loaded in steps, and then given as a checkpoint is. */
static void load_moment(struct catchup *catchup, uint64_t now)
{
    struct store *store = catchup->config.store;
    unsigned peer = catchup->asker;
    const struct peers_hello *hello = peers_hello_of(catchup->config.peers, peer, PEERS_LANE_BULK);
    bool wanted = hello != NULL && now < catchup->asker_until_ns && store_pinned(store) == NULL;
    enum status status = wanted ? store_moment_load(store, &catchup->asker, catchup->given_moment) : STATUS_REFUSED;
    if (status == STATUS_OK) {
        store_moment_pin(store);
        catchup->asker = 0;
        begin_transfer(catchup, &catchup->transfers[peer], hello);
    } else if (status == STATUS_BUSY) {
        catchup->serve_ns = now + CATCHUP_RETRY_MS * 1000000ull + replicate_step_ns(now, catchup_now_ns(catchup)) * CATCHUP_PACE;
    } else {
        forget_asker(catchup);
    }
}

/* -- manifest -- */

static bool send_list(struct catchup *catchup, unsigned peer)
{
    catchup->list_message.id = catchup->transfers[peer].id;
    catchup->list_message.list = *store_pinned_moments(catchup->config.store);
    return catchup_send(catchup, peer, CATCHUP_LIST, &catchup->list_message, sizeof catchup->list_message, NULL, 0);
}

static bool send_manifest(struct catchup *catchup, unsigned peer)
{
    const struct transfer *transfer = &catchup->transfers[peer];
    const struct checkpoint *checkpoint = store_pinned(catchup->config.store);
    struct catchup_manifest manifest = {
        .id = transfer->id,
        .snapshot = transfer->snapshot,
        .epoch = checkpoint->epoch,
        .digest = checkpoint->digest,
        .pages_max = catchup->config.world_pages_max,
        .reserved = catchup->given_moment,
        .record = checkpoint->record,
    };
    return catchup_send(catchup, peer, catchup->given_moment != 0 ? CATCHUP_MOMENT : CATCHUP_MANIFEST, &manifest, sizeof manifest, NULL, 0);
}

static bool send_offer(struct catchup *catchup, unsigned peer)
{
    const struct transfer *transfer = &catchup->transfers[peer];
    const struct catchup_offer offer = {transfer->id, store_pinned_pages(catchup->config.store), 0};
    return catchup_send(catchup, peer, CATCHUP_OFFER, &offer, sizeof offer, NULL, 0);
}

/* False: no room, go on later. */
static bool manifest_step(struct catchup *catchup, unsigned peer)
{
    struct transfer *transfer = &catchup->transfers[peer];
    switch (transfer->phase) {
    case TRANSFER_LIST:
        if (!send_list(catchup, peer)) {
            return false;
        }
        transfer->phase = TRANSFER_MANIFEST;
        return true;
    case TRANSFER_MANIFEST:
        if (!send_manifest(catchup, peer)) {
            return false;
        }
        catchup->facts.manifests_sent++;
        transfer->phase = TRANSFER_OFFER;
        return true;
    case TRANSFER_OFFER:
        if (!send_offer(catchup, peer)) {
            return false;
        }
        transfer->phase = TRANSFER_SERVING;
        transfer->heard_ns = catchup_now_ns(catchup);
        return true;
    case TRANSFER_NONE:
    case TRANSFER_SERVING:
        break;
    }
    return false;
}

/* -- pages -- */

bool server_hears(struct catchup *catchup, unsigned peer, uint64_t id)
{
    struct transfer *transfer = &catchup->transfers[peer];
    if (transfer->phase != TRANSFER_SERVING || transfer->id != id) {
        tell_gone(catchup, peer, id, 0);
        return false;
    }
    transfer->heard_ns = catchup_now_ns(catchup);
    return true;
}

enum status server_want(struct catchup *catchup, unsigned peer, const struct peers_message *message)
{
    struct catchup_want want;
    if (message->header_bytes != sizeof want || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&want, message->header, sizeof want);
    if (want.count > CATCHUP_PAGES_MAX || want.request >= CATCHUP_REQUESTS_MAX) {
        return STATUS_INVALID;
    }
    struct transfer *transfer = &catchup->transfers[peer];
    if (!server_hears(catchup, peer, want.id) || want.count == 0) {
        return STATUS_OK;
    }
    /* A request that is made again while its first answer is still due is answered once. */
    for (uint32_t i = 0; i < transfer->want_count; i++) {
        if (transfer->wants[i].request == want.request) {
            return STATUS_OK;
        }
    }
    if (transfer->want_count == CATCHUP_REQUESTS_MAX) {
        return STATUS_INVALID;
    }
    transfer->wants[transfer->want_count++] = want;
    catchup->serve_waits = false;
    return STATUS_OK;
}

enum status server_ended(struct catchup *catchup, unsigned peer, const struct peers_message *message)
{
    struct catchup_note note;
    if (message->header_bytes != sizeof note || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&note, message->header, sizeof note);
    struct transfer *transfer = &catchup->transfers[peer];
    if (transfer->phase != TRANSFER_NONE && transfer->id == note.id && catchup->given_moment != 0) {
        end_transfer(catchup, peer);
    } else if (transfer->phase != TRANSFER_NONE && transfer->id == note.id) {
        catchup_log(catchup, LOG_INFO, "catch-up: node %u %s", peer,
                    note.outcome == CATCHUP_DONE    ? "has the checkpoint"
                    : note.outcome == CATCHUP_STALE ? "does not need the checkpoint"
                                                    : "could not take the checkpoint");
        end_transfer(catchup, peer);
        transfer->ended_ns = note.outcome == CATCHUP_FAILED ? 0 : catchup_now_ns(catchup);
        transfer->done_ns = note.outcome == CATCHUP_DONE ? transfer->ended_ns : 0;
    }
    return STATUS_OK;
}

/* The content of `page`, if the image has it as the pin does; else NULL. */
static const uint8_t *find_in_memory(const struct catchup *catchup, uint32_t page)
{
    const struct image *image = catchup->config.image;
    const struct page_source pin = store_pinned_source(catchup->config.store);
    struct page_sums sums;
    const bool same = page < catchup->config.world_pages_max && image_knows(image, page) &&
                      pin.find(pin.context, page, &sums) == STATUS_OK &&
                      image_page_hash(image, page) == sums.hash &&
                      image_page_check(image, page) == sums.check;
    return same ? image_captured(image, page) : NULL;
}

/* The page into scratch, sealed anew. False: memory does not have it. */
static bool seal_from_memory(struct catchup *catchup, uint32_t page)
{
    const struct image *image = catchup->config.image;
    const uint8_t *content = find_in_memory(catchup, page);
    if (content == NULL || image_scrub_page(image, page) != STATUS_OK) {
        return false;
    }
    *catchup->page = (struct sealed_page){.page = page, .hash = image_page_hash(image, page)};
    catchup->config.machine->entropy(catchup->config.machine->context, catchup->page->nonce, sizeof catchup->page->nonce);
    struct seal_context context = seal_context_page(catchup->config.world_number, page);
    seal_body(catchup->config.keys, &context, catchup->page->nonce, content, STORE_BLOCK_BYTES, catchup->page->cipher, catchup->page->tag);
    return true;
}

/* A lost page into scratch, so that it costs the taker only that page. False: it is not lost for
 * certain, or the world has changed it, and the next checkpoint will have it intact. */
static bool take_lost_page(struct catchup *catchup, uint32_t page)
{
    const struct page_source base = store_source(catchup->config.store);
    struct page_sums sums;
    if (!store_pinned_lost_page(catchup->config.store, page, catchup->page)) {
        return false;
    }
    return catchup->given_moment != 0 ||
           (!image_knows(catchup->config.image, page) &&
            base.find(base.context, page, &sums) == STATUS_OK && sums.hash == catchup->page->hash);
}

static void add_to_answer(struct catchup *catchup)
{
    uint32_t at = catchup->answer.count++;
    struct catchup_page *entry = &catchup->answer.pages[at];
    *entry = (struct catchup_page){.page = catchup->page->page, .hash = catchup->page->hash};
    entry->is_lost = catchup->page->is_lost;
    memcpy(entry->nonce, catchup->page->nonce, sizeof entry->nonce);
    memcpy(entry->tag, catchup->page->tag, sizeof entry->tag);
    memcpy(catchup->answer_body + (size_t)at * STORE_BLOCK_BYTES, catchup->page->cipher, STORE_BLOCK_BYTES);
}

/* How many of the wanted pages follow the one at `at` directly, and have to be read too. */
static uint32_t pages_ahead(const struct catchup *catchup, const struct catchup_want *want, uint32_t at)
{
    uint32_t next = at + 1;
    while (next < want->count && want->pages[next] == want->pages[next - 1] + 1 &&
           find_in_memory(catchup, want->pages[next]) == NULL) {
        next++;
    }
    return next - at - 1;
}

static void read_ahead(struct catchup *catchup, const struct catchup_want *want, uint32_t from)
{
    const struct page_source pin = store_pinned_source(catchup->config.store);
    for (uint32_t at = from; at < want->count; at++) {
        if (find_in_memory(catchup, want->pages[at]) == NULL) {
            (void)pin.read(pin.context, want->pages[at], pages_ahead(catchup, want, at), NULL, NULL);
        }
    }
}

/* Gather the pages of the request under assembly; send the answer when it is whole.
 * That may have to wait for the disk, or for room in the queue. */
static void assemble_step(struct catchup *catchup)
{
    unsigned peer = catchup->assembling;
    struct store *store = catchup->config.store;
    struct transfer *transfer = &catchup->transfers[peer];
    const struct catchup_want *want = &transfer->wants[0];
    for (uint32_t at = catchup->answer.count; at < want->count; at++) {
        uint32_t page = want->pages[at];
        enum status status = STATUS_OK;
        if (!seal_from_memory(catchup, page)) {
            status = store_pinned_page(store, page, pages_ahead(catchup, want, at), catchup->page);
        }
        if (status == STATUS_BUSY || (status == STATUS_CORRUPT && store_repairs(store, page))) {
            read_ahead(catchup, want, at + 1);
            return;
        }
        if (status != STATUS_OK && !(status == STATUS_CORRUPT && take_lost_page(catchup, page))) {
            fail_transfer(catchup, peer, status);
            return;
        }
        add_to_answer(catchup);
    }
    if (!catchup_send(catchup, peer, CATCHUP_PAGES, &catchup->answer, sizeof catchup->answer, catchup->answer_body,
                      (size_t)catchup->answer.count * STORE_BLOCK_BYTES)) {
        return;
    }
    transfer->pages_sent += catchup->answer.count;
    catchup->facts.pages_sent += catchup->answer.count;
    catchup->assembling = 0;
    catchup->served = peer;
    transfer->want_count--;
    memmove(&transfer->wants[0], &transfer->wants[1], transfer->want_count * sizeof transfer->wants[0]);
    if (transfer->want_count > 0) {
        read_ahead(catchup, want, 0);
    }
}

/* The next peer, in turn, whose oldest request is answered. */
static void choose_request(struct catchup *catchup)
{
    for (unsigned i = 1; i <= MACHINE_PEERS_MAX && catchup->assembling == 0; i++) {
        unsigned peer = (catchup->served + i - 1) % MACHINE_PEERS_MAX + 1;
        const struct transfer *transfer = &catchup->transfers[peer];
        if (transfer->phase == TRANSFER_SERVING && transfer->want_count > 0) {
            catchup->assembling = peer;
            memset(&catchup->answer, 0, sizeof catchup->answer);
            catchup->answer.id = transfer->id;
            catchup->answer.request = transfer->wants[0].request;
        }
    }
}

static void drop_idle(struct catchup *catchup, uint64_t now)
{
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        const struct transfer *transfer = &catchup->transfers[peer];
        if (transfer->phase != TRANSFER_NONE && now - transfer->heard_ns >= CATCHUP_IDLE_MS * 1000000ull) {
            catchup_log(catchup, LOG_WARNING, "catch-up: node %u has asked for nothing for %d ms; its transfer ends", peer, CATCHUP_IDLE_MS);
            tell_gone(catchup, peer, transfer->id, 0);
            end_transfer(catchup, peer);
        }
    }
    if (catchup->hold_until_ns != 0 && now >= catchup->hold_until_ns) {
        group_hold_log(catchup->config.group, 0);
        catchup->hold_until_ns = 0;
    }
}

/* Restore points keep the slowest pace: followers give them too, and cannot time commits. */
static void schedule_step(struct catchup *catchup, uint64_t began_ns, uint32_t pages)
{
    const struct catchup_config *config = &catchup->config;
    if (catchup->given_moment == 0 && any_transfer(catchup)) {
        const struct catchup_load load =
            config->load != NULL ? config->load(config->context) : (struct catchup_load){0};
        catchup_pace_observe(&catchup->pace, &load, began_ns);
    }
    const uint64_t step_ns = replicate_step_ns(began_ns, catchup_now_ns(catchup));
    catchup->serve_ns = began_ns + catchup_pace_interval_ns(&catchup->pace, step_ns, pages);
    catchup->serve_waits = pages == 0;
}

void server_tick(struct catchup *catchup)
{
    uint64_t now = catchup_now_ns(catchup);
    drop_idle(catchup, now);
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        start_transfer(catchup, peer);
    }
    choose_asker(catchup, now);
    if (catchup->asker != 0 && now >= catchup->serve_ns) {
        load_moment(catchup, now);
    }
    if (!any_transfer(catchup) || now < catchup->serve_ns) {
        return;
    }
    const uint64_t sent_before = catchup->facts.pages_sent;
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        for (unsigned i = 0; i < CATCHUP_MANIFEST_STEP && manifest_step(catchup, peer); i++) {
        }
        const bool serves = catchup->transfers[peer].phase == TRANSFER_SERVING;
        const enum status status = serves ? outlines_serve(catchup, peer) : STATUS_OK;
        if (status != STATUS_OK) {
            fail_transfer(catchup, peer, status);
        }
    }
    choose_request(catchup);
    if (catchup->assembling != 0) {
        assemble_step(catchup);
    }
    peers_flush(catchup->config.peers);
    schedule_step(catchup, now, (uint32_t)(catchup->facts.pages_sent - sent_before));
}

uint64_t server_deadline_ns(const struct catchup *catchup)
{
    uint64_t deadline = catchup->hold_until_ns != 0 ? catchup->hold_until_ns : UINT64_MAX;
    deadline = catchup->asker != 0 && catchup->serve_ns < deadline ? catchup->serve_ns : deadline;
    const uint64_t step_ns =
        catchup->serve_ns + (catchup->serve_waits ? CATCHUP_RETRY_MS * 1000000ull : 0);
    for (unsigned peer = 1; peer <= MACHINE_PEERS_MAX; peer++) {
        const struct transfer *transfer = &catchup->transfers[peer];
        if (transfer->asked_for != 0) {
            return 0;
        }
        if (transfer->phase == TRANSFER_NONE) {
            continue;
        }
        bool waits = transfer->phase == TRANSFER_SERVING && transfer->want_count + transfer->outline_count == 0;
        uint64_t due = waits ? transfer->heard_ns + CATCHUP_IDLE_MS * 1000000ull : step_ns;
        deadline = due < deadline ? due : deadline;
    }
    return deadline;
}

void server_down(struct catchup *catchup, unsigned peer)
{
    catchup->queued_moments[peer] = 0;
    if (catchup->transfers[peer].phase != TRANSFER_NONE) {
        end_transfer(catchup, peer);
    }
}
