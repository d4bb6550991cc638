/* A slot's states:
 *
 *   FREE     -> OFFER     owner_server_accept
 *   OFFER    -> PROOF     the offer is complete, and the rate limit allows a handshake
 *   PROOF    -> OWNER, MONITOR or GUEST
 *   any      -> FREE      an error, a timeout or an eviction
 *
 * Invariants:
 *   1. No class exceeds its number of slots, so a new connection finds a free one.
 *   2. Until its handshake ends, a client's bytes reach its link only in handshake_step.
 *   3. Reads never go past the current message, so all unprocessed input stays in the transport.
 *   4. A request is offered only when the link has room for its reply. */
#include "crypto/owner_server.h"

#include <string.h>

#include "crypto/handshake.h"
#include "include/agent/rules.h"
#include "include/check.h"

#define MS_NS UINT64_C(1000000)
#define HANDSHAKE_INTERVAL_NS (1000 * MS_NS / OWNER_SERVER_HANDSHAKES_PER_SECOND)
#define BURST_NS ((OWNER_SERVER_HANDSHAKE_BURST - 1) * HANDSHAKE_INTERVAL_NS)

enum {
    ALIGNMENT = 64,
    /* Charged to the round's budget, so that small messages and requests are bounded too. */
    READ_COST_BYTES = 256,
    REQUEST_COST_BYTES = OWNER_SERVER_ROUND_BYTES / 4,
    GUEST_BYTES_MAX = 12288, /* a roster with its framing */
};

enum slot_state { FREE, OFFER, PROOF, OWNER, MONITOR, GUEST };

struct monitor_key {
    bool is_set;
    uint8_t key[IDENTITY_PUBLIC_BYTES];
};

struct slot {
    enum slot_state state;
    int connection;
    uint32_t serial;
    uint64_t source;
    uint64_t since_ns;     /* a stranger's arrival; otherwise the last activity */
    bool active;           /* bytes were transferred since `since_ns` was set */
    enum slot_state claim; /* from PROOF on: the state after the handshake */
    uint8_t key[IDENTITY_PUBLIC_BYTES];
    const struct monitor_key *monitor; /* which of the server's it claims, or NULL */
    size_t guest_bytes;                /* received; GUEST_BYTES_MAX after its request */
    bool holds_request;                /* `request` has not been accepted yet */
    struct owner_event request;
    struct owner_link *link; /* NULL before PROOF */
    size_t handshake_bytes;
    uint8_t handshake[CHANNEL_HANDSHAKE_BYTES_MAX];
};

struct owner_server {
    struct owner_server_config config;
    struct owner_keys owners;
    struct owner_link_config guest_link;
    struct identity guest, pinning_guest;
    struct monitor_key monitor, follow;
    uint64_t owner_source; /* UINT64_MAX: no owner has authenticated yet */
    uint64_t refilled_ns;  /* when the rate limit's token bucket is full again */
    bool due;              /* another poll may make progress */
    size_t round_bytes;    /* the cost of this poll so far */
    uint32_t last_serial;
    unsigned slot_count, first_slot;
    uint8_t input[CHANNEL_FRONT_BYTES_MAX];
    struct slot slots[];
};

/* --- Memory --- */

static size_t aligned(size_t bytes)
{
    return (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

static unsigned count_slots(const struct owner_server_config *config)
{
    return config->strangers_max + config->owners_max + config->monitors_max;
}

static size_t link_offset(const struct owner_server_config *config, size_t index)
{
    return aligned(sizeof(struct owner_server) + count_slots(config) * sizeof(struct slot)) +
           index * aligned(owner_link_memory_bytes());
}

size_t owner_server_memory_bytes(const struct owner_server_config *config)
{
    return link_offset(config, count_slots(config));
}

struct owner_server *owner_server_init(void *memory, const struct owner_server_config *config)
{
    CHECK(config->link.side == NODE_SIDE);
    CHECK(config->strangers_max >= 2);
    CHECK(config->owners_max >= 1);
    struct owner_server *server = memory;
    memset(server, 0, link_offset(config, 0));
    server->config = *config;
    server->slot_count = count_slots(config);
    server->owner_source = UINT64_MAX;
    server->owners.count = 1;
    memcpy(server->owners.of[0], config->link.peer_public_key, IDENTITY_PUBLIC_BYTES);
    if (config->admits_guests) {
        server->guest_link = config->link;
        owner_link_make_guest(&server->guest_link, &server->guest);
        owner_link_pinning_guest(&server->pinning_guest);
    }
    return server;
}

/* --- Slots --- */

static bool is_shaking(const struct slot *slot)
{
    return slot->state == OFFER || slot->state == PROOF;
}

static bool is_stranger(const struct slot *slot)
{
    return is_shaking(slot) || slot->state == GUEST;
}

static bool is_up(const struct slot *slot)
{
    return slot->state != FREE && !is_shaking(slot);
}

static bool arrived_before(const struct slot *slot, const struct slot *other)
{
    return (int32_t)(slot->serial - other->serial) < 0;
}

static void disconnect(struct owner_server *server, struct slot *slot)
{
    if (slot->link != NULL) {
        owner_link_close(slot->link);
    }
    if (slot->state != FREE) {
        server->config.transport.close(server->config.transport.context, slot->connection);
    }
    *slot = (struct slot){.state = FREE};
}

void owner_server_close(struct owner_server *server)
{
    for (unsigned at = 0; at < server->slot_count; at++) {
        disconnect(server, &server->slots[at]);
    }
}

void owner_server_set_owners(struct owner_server *server, const struct owner_keys *keys)
{
    CHECK(keys->count >= 1 && keys->count <= OWNER_KEYS_MAX);
    server->owners = *keys;
    for (unsigned at = 0; at < server->slot_count; at++) {
        struct slot *slot = &server->slots[at];
        bool stays = slot->claim != OWNER;
        for (unsigned key = 0; key < keys->count; key++) {
            stays |= memcmp(keys->of[key], slot->key, sizeof slot->key) == 0;
        }
        if (!stays) {
            disconnect(server, slot);
        }
    }
}

static void set_key(struct owner_server *server, struct monitor_key *monitor, const uint8_t *key)
{
    monitor->is_set = key != NULL && server->config.monitors_max > 0;
    if (monitor->is_set) {
        memcpy(monitor->key, key, sizeof monitor->key);
    }
    for (unsigned at = 0; at < server->slot_count; at++) {
        if (server->slots[at].monitor == monitor) {
            disconnect(server, &server->slots[at]);
        }
    }
}

void owner_server_set_monitor(struct owner_server *server, const uint8_t *public_key)
{
    set_key(server, &server->monitor, public_key);
}

void owner_server_set_follow_key(struct owner_server *server, const uint8_t *public_key)
{
    set_key(server, &server->follow, public_key);
}

/* Sources rank by their number of strangers. Among equals, the owner's ranks lowest. */
static unsigned eviction_rank(const struct owner_server *server, uint64_t source, uint64_t newcomer)
{
    unsigned count = source == newcomer;
    for (unsigned at = 0; at < server->slot_count; at++) {
        count += is_stranger(&server->slots[at]) && server->slots[at].source == source;
    }
    return 2 * count + (source != server->owner_source);
}

static void make_room_for_stranger(struct owner_server *server, uint64_t newcomer)
{
    struct slot *victim = NULL;
    unsigned count = 0, highest = 0;
    for (unsigned at = 0; at < server->slot_count; at++) {
        struct slot *slot = &server->slots[at];
        if (!is_stranger(slot)) {
            continue;
        }
        count++;
        const unsigned rank = eviction_rank(server, slot->source, newcomer);
        if (victim == NULL || rank > highest || (rank == highest && arrived_before(slot, victim))) {
            victim = slot;
            highest = rank;
        }
    }
    if (victim != NULL && count == server->config.strangers_max) {
        disconnect(server, victim);
    }
}

static void make_room_in_class(struct owner_server *server, enum slot_state state, unsigned limit)
{
    struct slot *victim = NULL;
    unsigned count = 0;
    for (unsigned at = 0; at < server->slot_count; at++) {
        struct slot *slot = &server->slots[at];
        if (slot->state == state) {
            count++;
            victim = victim == NULL || slot->since_ns < victim->since_ns ? slot : victim;
        }
    }
    if (victim != NULL && count == limit) {
        disconnect(server, victim);
    }
}

void owner_server_accept(struct owner_server *server, int connection, uint64_t source,
                         uint64_t now_ns)
{
    make_room_for_stranger(server, source);
    unsigned at = 0;
    while (server->slots[at].state != FREE) {
        at++;
        CHECK(at < server->slot_count);
    }
    server->last_serial = server->last_serial % UINT32_MAX + 1;
    server->slots[at] = (struct slot){.state = OFFER,
                                      .connection = connection,
                                      .serial = server->last_serial,
                                      .source = source,
                                      .since_ns = now_ns};
    server->due = true;
}

static uint64_t expiry_ns(const struct slot *slot)
{
    if (is_stranger(slot)) {
        return slot->since_ns + OWNER_SERVER_HANDSHAKE_MS * MS_NS;
    }
    if (slot->holds_request) { /* it must not run after its client has given up */
        return slot->since_ns + slot->request.within_ms * MS_NS;
    }
    return slot->state == FREE || owner_link_requests(slot->link) > 0
               ? UINT64_MAX
               : slot->since_ns + OWNER_SERVER_IDLE_MS * MS_NS;
}

/* --- The transport --- */

/* 0: there is no input, or the connection has ended and the slot is free. */
static size_t receive(struct owner_server *server, struct slot *slot, void *buffer, size_t bytes)
{
    const struct owner_transport *transport = &server->config.transport;
    const ptrdiff_t got = transport->read(transport->context, slot->connection, buffer, bytes);
    if (got < 0) {
        disconnect(server, slot);
        return 0;
    }
    slot->active |= got > 0;
    return (size_t)got;
}

static size_t output_bytes(const struct slot *slot)
{
    size_t bytes = 0;
    if (slot->link != NULL) {
        (void)owner_link_output(slot->link, &bytes);
    }
    return bytes;
}

/* False: the connection has ended. */
static bool try_transmit(struct owner_server *server, struct slot *slot)
{
    const struct owner_transport *transport = &server->config.transport;
    while (output_bytes(slot) > 0) {
        size_t bytes;
        const uint8_t *output = owner_link_output(slot->link, &bytes);
        const ptrdiff_t put = transport->write(transport->context, slot->connection, output, bytes);
        if (put <= 0) {
            return put == 0;
        }
        owner_link_sent(slot->link, (size_t)put);
        slot->active = true;
    }
    return true;
}

/* --- Handshakes --- */

static size_t handshake_missing_bytes(const struct slot *slot)
{
    return (slot->state == OFFER ? sizeof(struct handshake_opening)
                                 : sizeof(struct handshake_sealed)) -
           slot->handshake_bytes;
}

static void read_handshake(struct owner_server *server, struct slot *slot)
{
    size_t got = 1;
    while (got > 0 && is_shaking(slot) && handshake_missing_bytes(slot) > 0) {
        got = receive(server, slot, slot->handshake + slot->handshake_bytes,
                      handshake_missing_bytes(slot));
        slot->handshake_bytes += got;
    }
}

/* When the slot's next handshake step may run. An offer's token also pays for its proof. */
static uint64_t step_ns(const struct owner_server *server, const struct slot *slot)
{
    if (!is_shaking(slot) || handshake_missing_bytes(slot) > 0) {
        return UINT64_MAX;
    }
    return slot->state == OFFER && server->refilled_ns > BURST_NS ? server->refilled_ns - BURST_NS
                                                                  : 0;
}

static const uint8_t *claimed_owner(const struct owner_keys *owners,
                                    const struct handshake_opening *offer)
{
    unsigned at = owners->count - 1;
    while (at > 0 && !handshake_claims(offer, owners->of[at])) {
        at--;
    }
    return owners->of[at];
}

/* False: the offer claims a key that this server does not have. */
static bool open_link(struct owner_server *server, struct slot *slot)
{
    struct owner_link_config config = server->config.link;
    struct handshake_opening offer;
    memcpy(&offer, slot->handshake, sizeof offer);
    config.monitor = owner_link_is_monitors(slot->handshake);
    if (config.monitor) {
        const bool follows = server->follow.is_set && handshake_claims(&offer, server->follow.key);
        slot->monitor = follows ? &server->follow : &server->monitor;
        if (!slot->monitor->is_set) {
            return false;
        }
        memcpy(config.peer_public_key, slot->monitor->key, sizeof config.peer_public_key);
        slot->claim = MONITOR;
    } else if (server->config.admits_guests && handshake_claims(&offer, server->guest.public_key)) {
        config = server->guest_link;
        slot->claim = GUEST;
    } else if (server->config.admits_guests &&
               handshake_claims(&offer, server->pinning_guest.public_key)) {
        memcpy(config.peer_public_key, server->pinning_guest.public_key, IDENTITY_PUBLIC_BYTES);
        slot->claim = GUEST;
    } else {
        memcpy(slot->key, claimed_owner(&server->owners, &offer), sizeof slot->key);
        memcpy(config.peer_public_key, slot->key, sizeof slot->key);
        slot->claim = OWNER;
    }
    const size_t offset = link_offset(&server->config, (size_t)(slot - server->slots));
    slot->link = owner_link_init((uint8_t *)server + offset, &config);
    owner_link_open(slot->link, expiry_ns(slot));
    return true;
}

/* False: the handshake has failed. */
static bool handshake_step(struct owner_server *server, struct slot *slot, uint64_t now_ns)
{
    const uint8_t *data = slot->handshake;
    struct owner_event event;
    if (slot->state == OFFER) {
        server->refilled_ns =
            (server->refilled_ns > now_ns ? server->refilled_ns : now_ns) + HANDSHAKE_INTERVAL_NS;
        if (!open_link(server, slot)) {
            return false;
        }
    }
    if (owner_link_input(slot->link, &data, &slot->handshake_bytes, &event) != STATUS_OK) {
        return false;
    }
    if (event.kind != OWNER_CAME_UP) {
        slot->state = PROOF;
    } else if (slot->claim == GUEST) {
        slot->state = GUEST;
    } else if (slot->claim == MONITOR) {
        make_room_in_class(server, MONITOR, server->config.monitors_max);
        slot->state = MONITOR;
    } else {
        make_room_in_class(server, OWNER, server->config.owners_max);
        slot->state = OWNER;
        server->owner_source = slot->source;
    }
    return true;
}

static void serve_strangers(struct owner_server *server, uint64_t now_ns)
{
    struct slot *next = NULL;
    for (unsigned at = 0; at < server->slot_count; at++) {
        struct slot *slot = &server->slots[at];
        read_handshake(server, slot);
        if (step_ns(server, slot) <= now_ns && (next == NULL || arrived_before(slot, next))) {
            next = slot;
        }
    }
    if (next != NULL && !handshake_step(server, next, now_ns)) {
        disconnect(server, next);
    }
}

/* --- Requests --- */

/* False: the slot still holds the request. */
static bool offer_request(struct owner_server *server, struct slot *slot)
{
    const struct owner_request request = {
        .ticket = (uint64_t)slot->serial << 32 | slot->request.number,
        .line = slot->request.text,
        .within_ms = slot->request.within_ms,
        .data = slot->request.data,
        .data_bytes = slot->request.data_bytes,
        .wants_data = slot->request.wants_data,
    };
    if (!owner_link_can_answer_all(slot->link)) {
        return false;
    }
    if (slot->monitor == &server->monitor &&
        (request.data_bytes > 0 || !agent_monitor_may_ask(request.line))) {
        owner_server_answer(server, request.ticket,
                            "error REFUSED this key may only look: status, events and log\n");
    } else if (slot->monitor == &server->follow &&
               (request.data_bytes > 0 || !agent_follow_key_may_ask(request.line))) {
        owner_server_answer(server, request.ticket,
                            "error REFUSED this key may only look, and follow the log\n");
    } else if (slot->state == GUEST && !agent_guest_may_ask(request.line)) {
        owner_server_answer(server, request.ticket,
                            "error REFUSED a guest may only exchange rosters\n");
    } else if (!server->config.asked(server->config.context, &request)) {
        return false;
    }
    slot->holds_request = false;
    slot->guest_bytes = slot->state == GUEST ? GUEST_BYTES_MAX : 0;
    server->round_bytes += REQUEST_COST_BYTES;
    return true;
}

/* False: there is no input. */
static bool read_message(struct owner_server *server, struct slot *slot)
{
    const size_t missing = owner_link_missing_bytes(slot->link);
    CHECK(missing <= sizeof server->input);
    const uint8_t *data = server->input;
    size_t bytes = receive(server, slot, server->input, missing);
    if (bytes == 0) {
        return false;
    }
    server->round_bytes += READ_COST_BYTES + bytes;
    slot->guest_bytes += slot->state == GUEST ? bytes : 0;
    if (slot->guest_bytes > GUEST_BYTES_MAX ||
        owner_link_input(slot->link, &data, &bytes, &slot->request) != STATUS_OK) {
        disconnect(server, slot);
        return false;
    }
    CHECK(bytes == 0);
    slot->holds_request = slot->request.kind == OWNER_REQUEST;
    return true;
}

static void serve_slot(struct owner_server *server, struct slot *slot, uint64_t now_ns)
{
    bool progress = try_transmit(server, slot);
    if (!progress || (slot->holds_request && !slot->active && now_ns >= expiry_ns(slot))) {
        disconnect(server, slot);
    }
    while (progress && is_up(slot)) {
        if (server->round_bytes >= OWNER_SERVER_ROUND_BYTES) {
            server->due = true;
            break;
        }
        progress = slot->holds_request || read_message(server, slot);
        progress = progress && (!slot->holds_request || offer_request(server, slot));
    }
    if (is_up(slot) && !is_stranger(slot) && slot->active) {
        slot->since_ns = now_ns;
        slot->active = false;
    }
    if (now_ns >= expiry_ns(slot)) {
        disconnect(server, slot);
    }
}

void owner_server_poll(struct owner_server *server, uint64_t now_ns)
{
    server->due = false;
    server->round_bytes = 0;
    serve_strangers(server, now_ns);
    /* The slot after the first one that did any work goes first next time, so that none starves. */
    const unsigned first = server->first_slot;
    for (unsigned turn = 0; turn < server->slot_count; turn++) {
        const unsigned at = (first + turn) % server->slot_count;
        const bool was_idle = server->round_bytes == 0;
        serve_slot(server, &server->slots[at], now_ns);
        if (was_idle && server->round_bytes > 0) {
            server->first_slot = at + 1;
        }
    }
}

uint64_t owner_server_deadline_ns(const struct owner_server *server)
{
    uint64_t deadline_ns = server->due ? 0 : UINT64_MAX;
    for (unsigned at = 0; at < server->slot_count; at++) {
        const uint64_t end_ns = expiry_ns(&server->slots[at]);
        const uint64_t next_ns = step_ns(server, &server->slots[at]);
        deadline_ns = end_ns < deadline_ns ? end_ns : deadline_ns;
        deadline_ns = next_ns < deadline_ns ? next_ns : deadline_ns;
    }
    return deadline_ns;
}

static const struct slot *find_connection(const struct owner_server *server, int connection)
{
    for (unsigned at = 0; at < server->slot_count; at++) {
        if (server->slots[at].state != FREE && server->slots[at].connection == connection) {
            return &server->slots[at];
        }
    }
    return NULL;
}

bool owner_server_wants_read(const struct owner_server *server, int connection)
{
    const struct slot *slot = find_connection(server, connection);
    return slot != NULL &&
           (is_shaking(slot) ? handshake_missing_bytes(slot) > 0 : !slot->holds_request);
}

bool owner_server_wants_write(const struct owner_server *server, int connection)
{
    const struct slot *slot = find_connection(server, connection);
    return slot != NULL && output_bytes(slot) > 0;
}

/* --- Replies --- */

/* The index of the ticket's slot, or slot_count. */
static unsigned find_ticket(const struct owner_server *server, uint64_t ticket)
{
    unsigned at = 0;
    while (at < server->slot_count &&
           !(is_up(&server->slots[at]) && server->slots[at].serial == ticket >> 32)) {
        at++;
    }
    return at;
}

bool owner_server_is_connected(const struct owner_server *server, uint64_t ticket)
{
    return find_ticket(server, ticket) < server->slot_count;
}

void owner_server_answer_data(struct owner_server *server, uint64_t ticket, const char *text,
                              const void *data, size_t data_bytes)
{
    static const char unfit[] = "error INVALID the agent's answer is too long, or has no end\n";
    const unsigned at = find_ticket(server, ticket);
    server->due = true; /* `asked` may be ready for a request that it declined */
    if (at == server->slot_count) {
        return;
    }
    struct slot *slot = &server->slots[at];
    enum status status =
        owner_link_answer_data(slot->link, (uint32_t)ticket, text, data, data_bytes);
    if (status == STATUS_INVALID) {
        status = owner_link_answer(slot->link, (uint32_t)ticket, unfit);
    }
    if (status == STATUS_OK) {
        server->round_bytes += data_bytes;
        slot->active = true;
        (void)try_transmit(server, slot); /* the next poll sees a failure again */
    }
}

void owner_server_answer(struct owner_server *server, uint64_t ticket, const char *text)
{
    owner_server_answer_data(server, ticket, text, NULL, 0);
}
