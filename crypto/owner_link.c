/* Each channel message is a struct owner_message and text. A request is one message. A reply is one
 * or more, all but the last with `more` set. Replies are not interleaved.
 *
 * Data messages precede the text of their request or reply. Their payload is a zero byte, which no
 * text contains, and the data. They are sent only to a peer whose hello has FEATURE_DATA.
 *
 * `open` holds the pending requests. Both sides agree on it, except for messages in flight. */
#include "crypto/owner_link.h"

#include <sodium.h>
#include <string.h>

#include "crypto/handshake.h"
#include "include/check.h"

#define OWNER_LINK_VERSION 1u

enum {
    FEATURE_DATA = 1,
    DETAIL_WANTS_DATA = 1, /* in a request's data message, which may be empty for this purpose */
    DATA_PART_BYTES = OWNER_LINE_BYTES_MAX - 1,
    OVERHEAD_BYTES = CHANNEL_FRAMING_BYTES + OWNER_MESSAGE_FRONT_BYTES,
    DATA_OVERHEAD_BYTES = (OWNER_DATA_BYTES_MAX / DATA_PART_BYTES + 1) * (OVERHEAD_BYTES + 1),
    DATA_RECORD_BYTES = OWNER_DATA_BYTES_MAX + DATA_OVERHEAD_BYTES,
};
static_assert(DATA_RECORD_BYTES + OWNER_ANSWER_RECORD_BYTES <= OWNER_OUTPUT_BYTES_MAX,
              "the largest reply fits an empty output");

struct owner_message {
    uint32_t number;
    uint32_t detail; /* a request: within so many ms; an answer: 1, more of it follows */
};
static_assert(sizeof(struct owner_message) == OWNER_MESSAGE_FRONT_BYTES, "layout of a message");

/* What each side says of itself. Later releases may use what is zero. */
struct owner_hello {
    uint32_t version;
    uint32_t features;
    uint8_t reserved[CHANNEL_HELLO_BYTES - 8];
};
static_assert(sizeof(struct owner_hello) == CHANNEL_HELLO_BYTES, "layout of a hello");

struct open_request {
    uint32_t number;
    bool wants_data;
};

/* The request or reply that is being received. */
struct incoming {
    bool started, delivered, wants_data;
    uint32_t number;
    size_t text_bytes, data_bytes;
};

struct owner_link {
    struct owner_link_config config;
    struct channel *channel;
    bool has_data;
    bool data_used; /* `data` needs wiping: bundles hold keys */
    uint32_t last_number;
    struct open_request open[OWNER_REQUESTS_MAX];
    unsigned open_count;
    struct incoming in;
    size_t output_start, output_bytes;
    /* The buffers are not initialized, so a stranger's connection hardly touches them. */
    char text[OWNER_ANSWER_BYTES_MAX + 1];
    uint8_t data[OWNER_DATA_BYTES_MAX];
    uint8_t message[CHANNEL_HEADER_BYTES_MAX]; /* the one that is made; here to spare the stack */
    uint8_t output[OWNER_OUTPUT_BYTES_MAX];
};

enum { CHANNEL_ALIGNMENT = 64 };

static size_t link_bytes(void)
{
    return (sizeof(struct owner_link) + CHANNEL_ALIGNMENT - 1) / CHANNEL_ALIGNMENT *
           CHANNEL_ALIGNMENT;
}

size_t owner_link_memory_bytes(void)
{
    return link_bytes() + channel_owner_memory_bytes();
}

struct owner_link *owner_link_init(void *memory, const struct owner_link_config *config)
{
    struct owner_link *link = memory;
    bool owner = config->side == OWNER_SIDE;
    struct channel_config below = {
        .machine = config->machine,
        .identity = config->identity,
        .self = owner ? CHANNEL_OWNER : config->node,
        .peer = owner ? config->node : CHANNEL_OWNER,
        .lane = config->monitor ? CHANNEL_MONITOR_LANE : CHANNEL_OWNER_LANE,
    };
    memcpy(below.peer_public_key, config->peer_public_key, sizeof below.peer_public_key);
    memcpy(below.cluster_id, config->cluster_id, sizeof below.cluster_id);
    memset(link, 0, offsetof(struct owner_link, text));
    link->config = *config;
    link->channel = channel_init((uint8_t *)memory + link_bytes(), &below);
    return link;
}

static_assert(offsetof(struct handshake_opening, lane) < OWNER_LINK_FRONT_BYTES,
              "the lane is there");

bool owner_link_is_monitors(const uint8_t front[OWNER_LINK_FRONT_BYTES])
{
    return front[offsetof(struct handshake_opening, lane)] == CHANNEL_MONITOR_LANE;
}

void owner_link_make_guest(struct owner_link_config *config, struct identity *identity)
{
    static const uint8_t seed[32] = "eidolon guest";
    identity_from_seed(identity, seed);
    *config = (struct owner_link_config){
        .side = config->side, .machine = config->machine, .identity = identity, .node = 1};
    memcpy(config->peer_public_key, identity->public_key, sizeof config->peer_public_key);
}

void owner_link_pinning_guest(struct identity *identity)
{
    static const uint8_t seed[32] = "eidolon pinning guest";
    identity_from_seed(identity, seed);
}

/* --- Life --- */

static bool has_room(const struct owner_link *link, size_t bytes)
{
    return link->output_bytes + bytes <= sizeof link->output;
}

/* Where to append up to `bytes` to the output. */
static uint8_t *output_end(struct owner_link *link, size_t bytes)
{
    CHECK(has_room(link, bytes));
    if (link->output_bytes == 0 || !has_room(link, link->output_start + bytes)) {
        memmove(link->output, link->output + link->output_start, link->output_bytes);
        link->output_start = 0;
    }
    return link->output + link->output_start + link->output_bytes;
}

static void take_handshake_output(struct owner_link *link)
{
    uint8_t *end = output_end(link, CHANNEL_HANDSHAKE_BYTES_MAX);
    link->output_bytes += channel_take_output(link->channel, end);
}

void owner_link_open(struct owner_link *link, uint64_t deadline_ns)
{
    struct owner_hello hello = {.version = OWNER_LINK_VERSION, .features = FEATURE_DATA};
    uint8_t bytes[CHANNEL_HELLO_BYTES];
    memcpy(bytes, &hello, sizeof bytes);
    owner_link_close(link);
    channel_open(link->channel, bytes, deadline_ns);
    take_handshake_output(link);
}

void owner_link_close(struct owner_link *link)
{
    channel_close(link->channel);
    link->open_count = 0;
    link->in = (struct incoming){.started = false};
    link->output_bytes = 0;
    link->has_data = false;
    if (link->data_used) {
        sodium_memzero(link->data, sizeof link->data);
        link->data_used = false;
    }
}

bool owner_link_has_data(const struct owner_link *link)
{
    return link->has_data;
}

size_t owner_link_missing_bytes(const struct owner_link *link)
{
    return channel_missing_bytes(link->channel);
}

bool owner_link_is_up(const struct owner_link *link)
{
    return channel_state(link->channel) == CHANNEL_UP;
}

uint64_t owner_link_deadline_ns(const struct owner_link *link)
{
    return channel_deadline_ns(link->channel);
}

unsigned owner_link_requests(const struct owner_link *link)
{
    return link->open_count;
}

/* --- Open requests --- */

/* Its place; open_count: it is not open. */
static unsigned find_open(const struct owner_link *link, uint32_t number)
{
    unsigned at = 0;
    while (at < link->open_count && link->open[at].number != number) {
        at++;
    }
    return at;
}

static void close_request(struct owner_link *link, unsigned at)
{
    link->open[at] = link->open[--link->open_count];
}

/* --- Text --- */

static bool is_printable(char byte)
{
    return byte >= ' ' && byte <= '~';
}

static bool is_line(const char *text, size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        if (!is_printable(text[at])) {
            return false;
        }
    }
    return bytes >= 1 && bytes <= OWNER_LINE_BYTES_MAX;
}

/* Whole lines, of which the last one says how it went. */
static bool is_answer(const char *text, size_t bytes)
{
    static const char ok[] = "ok\n", error[] = "error ";
    if (bytes == 0 || bytes > OWNER_ANSWER_BYTES_MAX || text[bytes - 1] != '\n') {
        return false;
    }
    size_t last = bytes - 1;
    while (last > 0 && text[last - 1] != '\n') {
        last--;
    }
    return (bytes - last == sizeof ok - 1 && memcmp(text + last, ok, sizeof ok - 1) == 0) ||
           (bytes - last > sizeof error && memcmp(text + last, error, sizeof error - 1) == 0);
}

/* --- Input --- */

static enum status take_request(struct owner_link *link, const struct owner_message *message,
                                struct owner_event *event)
{
    if (!is_line(link->text, link->in.text_bytes) ||
        find_open(link, message->number) != link->open_count) {
        return STATUS_INVALID;
    }
    if (link->open_count == OWNER_REQUESTS_MAX) {
        return STATUS_FULL;
    }
    link->open[link->open_count++] = (struct open_request){message->number, link->in.wants_data};
    *event = (struct owner_event){.kind = OWNER_REQUEST, .within_ms = message->detail};
    return STATUS_OK;
}

static enum status take_answer(struct owner_link *link, const struct owner_message *message,
                               struct owner_event *event)
{
    unsigned at = find_open(link, message->number);
    if (at == link->open_count || message->detail > 1) {
        return STATUS_INVALID;
    }
    if (message->detail == 1) {
        return STATUS_OK;
    }
    for (size_t byte = 0; byte < link->in.text_bytes; byte++) {
        if (!is_printable(link->text[byte]) && link->text[byte] != '\n') {
            return STATUS_INVALID;
        }
    }
    if (!is_answer(link->text, link->in.text_bytes)) {
        return STATUS_INVALID;
    }
    close_request(link, at);
    *event = (struct owner_event){.kind = OWNER_ANSWER};
    return STATUS_OK;
}

static enum status take_data(struct owner_link *link, const struct owner_message *message,
                             const uint8_t *data, size_t bytes)
{
    const unsigned at = find_open(link, message->number);
    const bool allowed = link->config.side == NODE_SIDE
                             ? message->detail <= DETAIL_WANTS_DATA
                             : message->detail == 0 && bytes > 0 && at < link->open_count &&
                                   link->open[at].wants_data;
    if (!allowed || !link->has_data || link->in.text_bytes > 0 ||
        bytes > sizeof link->data - link->in.data_bytes) {
        return STATUS_INVALID;
    }
    memcpy(link->data + link->in.data_bytes, data, bytes);
    link->data_used = true;
    link->in.data_bytes += bytes;
    link->in.wants_data = message->detail == DETAIL_WANTS_DATA;
    return STATUS_OK;
}

static enum status take_message(struct owner_link *link, const struct channel_event *from,
                                struct owner_event *event)
{
    struct owner_message message;
    if (from->header_bytes <= sizeof message) {
        return STATUS_INVALID;
    }
    size_t bytes = from->header_bytes - sizeof message;
    memcpy(&message, from->header, sizeof message);
    const uint8_t *payload = from->header + sizeof message;
    if (link->in.started && message.number != link->in.number) {
        return STATUS_INVALID;
    }
    link->in.started = true;
    link->in.number = message.number;
    if (payload[0] == 0) {
        return take_data(link, &message, payload + 1, bytes - 1);
    }
    if (link->in.text_bytes + bytes >= sizeof link->text) {
        return STATUS_INVALID;
    }
    memcpy(link->text + link->in.text_bytes, payload, bytes);
    link->in.text_bytes += bytes;
    enum status status = link->config.side == NODE_SIDE ? take_request(link, &message, event)
                                                        : take_answer(link, &message, event);
    if (event->kind != OWNER_NOTHING) {
        link->text[link->in.text_bytes] = 0;
        event->number = message.number;
        event->text = link->text;
        event->bytes = link->in.text_bytes;
        event->data = link->data;
        event->data_bytes = link->in.data_bytes;
        event->wants_data = link->in.wants_data;
        link->in.delivered = true;
    }
    return status;
}

enum status owner_link_input(struct owner_link *link, const uint8_t **data, size_t *bytes,
                             struct owner_event *event)
{
    struct channel_event from;
    enum status status = STATUS_OK;
    *event = (struct owner_event){.kind = OWNER_NOTHING};
    if (link->in.delivered) {
        link->in = (struct incoming){.started = false};
    }
    do {
        bool shaking = !owner_link_is_up(link);
        status = channel_input(link->channel, data, bytes, &from);
        if (status == STATUS_OK && shaking) {
            take_handshake_output(link);
        }
        if (status == STATUS_OK && from.kind == CHANNEL_CAME_UP) {
            struct owner_hello hello;
            memcpy(&hello, from.hello, sizeof hello);
            link->has_data = (hello.features & FEATURE_DATA) != 0;
            *event = (struct owner_event){.kind = OWNER_CAME_UP};
        } else if (status == STATUS_OK && from.kind == CHANNEL_MESSAGE) {
            status = take_message(link, &from, event);
        }
    } while (status == STATUS_OK && event->kind == OWNER_NOTHING && from.kind != CHANNEL_NOTHING);
    if (status != STATUS_OK) {
        owner_link_close(link);
    }
    return status;
}

/* --- Output --- */

const uint8_t *owner_link_output(const struct owner_link *link, size_t *bytes)
{
    *bytes = link->output_bytes;
    return link->output + link->output_start;
}

void owner_link_sent(struct owner_link *link, size_t bytes)
{
    CHECK(bytes <= link->output_bytes);
    link->output_bytes -= bytes;
    link->output_start += bytes;
}

/* Queue `message`, whose payload of `bytes` is in place. */
static void send_message(struct owner_link *link, struct owner_message front, size_t bytes)
{
    size_t sealed_bytes = 0;
    uint8_t *end = output_end(link, OVERHEAD_BYTES + bytes);
    memcpy(link->message, &front, sizeof front);
    CHECK(channel_seal_front(link->channel, link->message, sizeof front + bytes, 0, end,
                             &sealed_bytes) == STATUS_OK);
    link->output_bytes += sealed_bytes;
}

/* `bytes` of `text`, at most OWNER_LINE_BYTES_MAX. */
static void send_text(struct owner_link *link, struct owner_message front, const char *text,
                      size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        bool plain = is_printable(text[at]) || text[at] == '\n';
        link->message[sizeof front + at] = (uint8_t)(plain ? text[at] : '?');
    }
    send_message(link, front, bytes);
}

/* Sends at least one message. */
static void send_data(struct owner_link *link, struct owner_message front, const uint8_t *data,
                      size_t bytes)
{
    size_t sent = 0;
    link->message[sizeof front] = 0;
    do {
        const size_t count = bytes - sent < DATA_PART_BYTES ? bytes - sent : DATA_PART_BYTES;
        if (count > 0) {
            memcpy(link->message + sizeof front + 1, data + sent, count);
        }
        send_message(link, front, 1 + count);
        sent += count;
    } while (sent < bytes);
}

enum status owner_link_ask_data(struct owner_link *link, const char *line,
                                const struct owner_attachment *attachment, uint32_t within_ms,
                                uint32_t *number)
{
    CHECK(link->config.side == OWNER_SIDE);
    const size_t bytes = strlen(line);
    const bool binary = attachment->bytes > 0 || attachment->wants_data;
    if (!owner_link_is_up(link)) {
        return STATUS_CLOSED;
    }
    if (!is_line(line, bytes) || attachment->bytes > OWNER_DATA_BYTES_MAX) {
        return STATUS_INVALID;
    }
    if (binary && !link->has_data) {
        return STATUS_UNSUPPORTED;
    }
    if (link->open_count == OWNER_REQUESTS_MAX ||
        !has_room(link, DATA_OVERHEAD_BYTES + attachment->bytes + OVERHEAD_BYTES + bytes)) {
        return STATUS_FULL;
    }
    *number = ++link->last_number;
    link->open[link->open_count++] = (struct open_request){*number, attachment->wants_data};
    if (binary) {
        const uint32_t detail = attachment->wants_data ? DETAIL_WANTS_DATA : 0;
        send_data(link, (struct owner_message){*number, detail}, attachment->data,
                  attachment->bytes);
    }
    send_text(link, (struct owner_message){*number, within_ms}, line, bytes);
    return STATUS_OK;
}

enum status owner_link_ask(struct owner_link *link, const char *line, uint32_t within_ms,
                           uint32_t *number)
{
    const struct owner_attachment none = {.bytes = 0};
    return owner_link_ask_data(link, line, &none, within_ms, number);
}

static size_t answer_bytes_max(bool with_data)
{
    return OWNER_ANSWER_RECORD_BYTES + (with_data ? DATA_RECORD_BYTES : 0);
}

bool owner_link_can_answer_all(const struct owner_link *link)
{
    size_t bytes = 0;
    for (unsigned at = 0; at < link->open_count; at++) {
        bytes += answer_bytes_max(link->open[at].wants_data);
    }
    return has_room(link, bytes);
}

enum status owner_link_answer_data(struct owner_link *link, uint32_t number, const char *text,
                                   const void *data, size_t data_bytes)
{
    CHECK(link->config.side == NODE_SIDE);
    unsigned at = find_open(link, number);
    size_t bytes = strlen(text);
    if (at == link->open_count) {
        return STATUS_NOT_FOUND;
    }
    if (!is_answer(text, bytes) ||
        data_bytes > (link->open[at].wants_data ? OWNER_DATA_BYTES_MAX : 0)) {
        return STATUS_INVALID;
    }
    if (!has_room(link, answer_bytes_max(data_bytes > 0))) {
        return STATUS_FULL;
    }
    if (data_bytes > 0) {
        send_data(link, (struct owner_message){number, 0}, data, data_bytes);
    }
    for (size_t sent = 0; sent < bytes;) {
        size_t count = bytes - sent < OWNER_LINE_BYTES_MAX ? bytes - sent : OWNER_LINE_BYTES_MAX;
        bool more = sent + count < bytes;
        send_text(link, (struct owner_message){number, more}, text + sent, count);
        sent += count;
    }
    close_request(link, at);
    return STATUS_OK;
}

enum status owner_link_answer(struct owner_link *link, uint32_t number, const char *text)
{
    return owner_link_answer_data(link, number, text, NULL, 0);
}
