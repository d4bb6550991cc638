/* Each channel message is a struct owner_message and text. A request is one message. A reply is one
 * or more, all but the last with `more` set. Replies are not interleaved.
 *
 * Invariants:
 *   1. `open` holds the numbers of pending requests. Both sides agree on it, except for messages in
 *      flight.
 *   2. The output has room for a reply to each pending request. A client that respects
 *      OWNER_REQUESTS_MAX cannot break that, as it counts a request until the reply arrives. */
#include "crypto/owner_link.h"

#include <string.h>

#include "crypto/handshake.h"
#include "include/check.h"

#define OWNER_LINK_VERSION 1u

struct owner_message {
    uint32_t number;
    uint32_t detail; /* a request: within so many ms; an answer: 1, more of it follows */
};
static_assert(sizeof(struct owner_message) == OWNER_MESSAGE_FRONT_BYTES, "layout of a message");

/* What each side says of itself. Later releases may use what is zero. */
struct owner_hello {
    uint32_t version;
    uint8_t reserved[CHANNEL_HELLO_BYTES - 4];
};
static_assert(sizeof(struct owner_hello) == CHANNEL_HELLO_BYTES, "layout of a hello");

struct owner_link {
    struct owner_link_config config;
    struct channel *channel;
    uint32_t last_number;
    uint32_t open[OWNER_REQUESTS_MAX];
    unsigned open_count;
    uint32_t coming; /* the request whose answer is in `text`, as far as it came */
    size_t text_bytes;
    bool given; /* `text` was delivered: reset it */
    char text[OWNER_ANSWER_BYTES_MAX + 1];
    uint8_t message[CHANNEL_HEADER_BYTES_MAX]; /* the one that is made; here to spare the stack */
    size_t output_bytes;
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
    return link_bytes() + channel_memory_bytes();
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
    memset(link, 0, sizeof *link);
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

/* --- Life --- */

static void take_handshake_output(struct owner_link *link)
{
    CHECK(link->output_bytes + CHANNEL_HANDSHAKE_BYTES_MAX <= sizeof link->output);
    link->output_bytes += channel_take_output(link->channel, link->output + link->output_bytes);
}

void owner_link_open(struct owner_link *link, uint64_t deadline_ns)
{
    struct owner_hello hello = {.version = OWNER_LINK_VERSION};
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
    link->text_bytes = 0;
    link->given = false;
    link->output_bytes = 0;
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
    while (at < link->open_count && link->open[at] != number) {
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
    size_t room = sizeof link->output - link->output_bytes;
    if (!is_line(link->text, link->text_bytes) ||
        find_open(link, message->number) != link->open_count) {
        return STATUS_INVALID;
    }
    if (link->open_count == OWNER_REQUESTS_MAX ||
        room < (link->open_count + 1) * OWNER_ANSWER_RECORD_BYTES) {
        return STATUS_FULL;
    }
    link->open[link->open_count++] = message->number;
    *event = (struct owner_event){.kind = OWNER_REQUEST, .within_ms = message->detail};
    return STATUS_OK;
}

static enum status take_answer(struct owner_link *link, const struct owner_message *message,
                               struct owner_event *event)
{
    unsigned at = find_open(link, message->number);
    if (at == link->open_count || message->detail > 1 || message->number != link->coming) {
        return STATUS_INVALID;
    }
    if (message->detail == 1) {
        return STATUS_OK;
    }
    for (size_t byte = 0; byte < link->text_bytes; byte++) {
        if (!is_printable(link->text[byte]) && link->text[byte] != '\n') {
            return STATUS_INVALID;
        }
    }
    if (!is_answer(link->text, link->text_bytes)) {
        return STATUS_INVALID;
    }
    close_request(link, at);
    *event = (struct owner_event){.kind = OWNER_ANSWER};
    return STATUS_OK;
}

static enum status take_message(struct owner_link *link, const struct channel_event *from,
                                struct owner_event *event)
{
    struct owner_message message;
    if (from->body_bytes > 0 || from->header_bytes <= sizeof message) {
        return STATUS_INVALID;
    }
    size_t bytes = from->header_bytes - sizeof message;
    memcpy(&message, from->header, sizeof message);
    if (link->text_bytes + bytes >= sizeof link->text) {
        return STATUS_INVALID;
    }
    if (link->text_bytes == 0) {
        link->coming = message.number;
    }
    memcpy(link->text + link->text_bytes, from->header + sizeof message, bytes);
    link->text_bytes += bytes;
    enum status status = link->config.side == NODE_SIDE ? take_request(link, &message, event)
                                                        : take_answer(link, &message, event);
    if (event->kind != OWNER_NOTHING) {
        link->text[link->text_bytes] = 0;
        event->number = message.number;
        event->text = link->text;
        event->bytes = link->text_bytes;
        link->given = true;
    }
    return status;
}

enum status owner_link_input(struct owner_link *link, const uint8_t **data, size_t *bytes,
                             struct owner_event *event)
{
    struct channel_event from;
    enum status status = STATUS_OK;
    *event = (struct owner_event){.kind = OWNER_NOTHING};
    if (link->given) {
        link->given = false;
        link->text_bytes = 0;
    }
    do {
        bool shaking = !owner_link_is_up(link);
        status = channel_input(link->channel, data, bytes, &from);
        if (status == STATUS_OK && shaking) {
            take_handshake_output(link);
        }
        if (status == STATUS_OK && from.kind == CHANNEL_CAME_UP) {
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
    return link->output;
}

void owner_link_sent(struct owner_link *link, size_t bytes)
{
    CHECK(bytes <= link->output_bytes);
    link->output_bytes -= bytes;
    memmove(link->output, link->output + bytes, link->output_bytes);
}

/* `bytes` of `text`, at most OWNER_LINE_BYTES_MAX. */
static void send_message(struct owner_link *link, struct owner_message front, const char *text,
                         size_t bytes)
{
    size_t sealed_bytes = 0;
    CHECK(link->output_bytes + channel_record_bytes(sizeof front + bytes, 0) <=
          sizeof link->output);
    memcpy(link->message, &front, sizeof front);
    for (size_t at = 0; at < bytes; at++) {
        bool plain = is_printable(text[at]) || text[at] == '\n';
        link->message[sizeof front + at] = (uint8_t)(plain ? text[at] : '?');
    }
    CHECK(channel_seal_front(link->channel, link->message, sizeof front + bytes, 0,
                             link->output + link->output_bytes, &sealed_bytes) == STATUS_OK);
    link->output_bytes += sealed_bytes;
}

enum status owner_link_ask(struct owner_link *link, const char *line, uint32_t within_ms,
                           uint32_t *number)
{
    CHECK(link->config.side == OWNER_SIDE);
    size_t bytes = strlen(line);
    if (!owner_link_is_up(link)) {
        return STATUS_CLOSED;
    }
    if (!is_line(line, bytes)) {
        return STATUS_INVALID;
    }
    if (link->open_count == OWNER_REQUESTS_MAX) {
        return STATUS_FULL;
    }
    link->open[link->open_count++] = ++link->last_number;
    *number = link->last_number;
    send_message(link, (struct owner_message){link->last_number, within_ms}, line, bytes);
    return STATUS_OK;
}

enum status owner_link_answer(struct owner_link *link, uint32_t number, const char *text)
{
    CHECK(link->config.side == NODE_SIDE);
    unsigned at = find_open(link, number);
    size_t bytes = strlen(text);
    if (at == link->open_count) {
        return STATUS_NOT_FOUND;
    }
    if (!is_answer(text, bytes)) {
        return STATUS_INVALID;
    }
    for (size_t sent = 0; sent < bytes;) {
        size_t count = bytes - sent < OWNER_LINE_BYTES_MAX ? bytes - sent : OWNER_LINE_BYTES_MAX;
        bool more = sent + count < bytes;
        send_message(link, (struct owner_message){number, more}, text + sent, count);
        sent += count;
    }
    close_request(link, at);
    return STATUS_OK;
}
