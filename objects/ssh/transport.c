/* The binary packet protocol (RFC 4253, section 6), and message dispatch. */
#include <sodium.h>
#include <string.h>

#include "objects/ssh/engine.h"

#define PADDING_BYTES_MIN 4u
#define PACKET_BYTES_MIN 8u
#define GREETING_BEGIN "SSH-2.0-"

enum { REASON_PROTOCOL = 2, REASON_REFUSED = 11 };

size_t ssh_memory_bytes(void)
{
    return sizeof(struct ssh);
}

struct ssh *ssh_begin(void *memory, const struct ssh_host *host, const uint8_t host_seed[32],
                      void *owner)
{
    struct ssh *ssh = memory;
    uint8_t public_key[32];
    memset(ssh, 0, offsetof(struct ssh, input));
    ssh->host = host;
    ssh->owner = owner;
    ssh->rounds = 1;
    (void)crypto_sign_seed_keypair(public_key, ssh->host_key, host_seed);
    size_t bytes = strlen(ssh_greeting);
    memcpy(ssh->output, ssh_greeting, bytes);
    memcpy(ssh->output + bytes, "\r\n", 2);
    ssh->output_bytes = bytes + 2;
    exchange_begin(ssh);
    return ssh;
}

bool ssh_is_over(const struct ssh *ssh)
{
    return ssh->over;
}

bool ssh_is_logged_in(const struct ssh *ssh)
{
    return ssh->logged_in;
}

static void drop_long_input(struct ssh *ssh)
{
    if (ssh->long_input != NULL)
        ssh->host->release(ssh->long_input);
    ssh->long_input = NULL;
}

void ssh_forget(struct ssh *ssh)
{
    ssh->over = true;
    channels_forget(ssh);
    if (ssh->host->listeners != NULL)
        ssh->host->listeners->forget(ssh);
    drop_long_input(ssh);
    sodium_memzero(ssh, sizeof *ssh);
}

static void put_reason(struct wire_writer *writer, unsigned reason, const char *sentence)
{
    wire_put_number(writer, reason);
    wire_put_word(writer, sentence);
    wire_put_word(writer, ""); /* in no language that has a code */
}

static void disconnect(struct ssh *ssh, unsigned reason, const char *sentence)
{
    if (ssh->over)
        return;
    put_reason(message_begin(ssh, MESSAGE_DISCONNECT), reason, sentence);
    message_end(ssh);
    ssh->over = true;
    ssh->host->due(ssh->owner);
}

void ssh_refuse(struct ssh *ssh, const char *sentence)
{
    disconnect(ssh, REASON_REFUSED, sentence);
}

void ssh_fail(struct ssh *ssh, const char *sentence)
{
    disconnect(ssh, REASON_PROTOCOL, sentence);
}

size_t ssh_write_refusal(uint8_t text[SSH_REFUSAL_BYTES], const char *sentence)
{
    static const uint8_t padding[CIPHER_PADDING_BYTES_MAX];
    static const struct cipher clear = {.kind = CIPHER_NONE};
    struct wire_writer writer = {.at = text, .end = text + SSH_REFUSAL_BYTES};
    wire_put_bytes(&writer, ssh_greeting, strlen(ssh_greeting));
    wire_put_bytes(&writer, "\r\n", 2);
    uint8_t *packet = writer.at;
    wire_put_number(&writer, 0);
    wire_put_byte(&writer, 0);
    wire_put_byte(&writer, MESSAGE_DISCONNECT);
    put_reason(&writer, REASON_REFUSED, sentence);
    size_t message_bytes = (size_t)(writer.at - packet) - SSH_PACKET_HEAD_BYTES;
    size_t padding_bytes = cipher_padding_bytes(&clear, message_bytes);
    wire_put_bytes(&writer, padding, padding_bytes);
    wire_store(packet, (uint32_t)(writer.at - packet - 4));
    packet[4] = (uint8_t)padding_bytes;
    return writer.full ? 0 : (size_t)(writer.at - text);
}

/* --- What leaves ------------------------------------------------------------------------------ */

/* The payload stands in its place behind `output`: make a packet of it. */
static void seal(struct ssh *ssh, size_t payload_bytes)
{
    struct direction *out = &ssh->out;
    uint8_t *packet = ssh->output + ssh->output_bytes;
    size_t padding = cipher_padding_bytes(&out->cipher, payload_bytes);
    size_t bytes = SSH_PACKET_HEAD_BYTES + payload_bytes + padding;
    wire_store(packet, (uint32_t)(bytes - 4));
    packet[4] = (uint8_t)padding;
    /* Random padding would add nothing: the ciphers are streams with tags. */
    memset(packet + SSH_PACKET_HEAD_BYTES + payload_bytes, 0, padding);
    cipher_encrypt(&out->cipher, out->sequence, packet, bytes);
    ssh->output_bytes += bytes + cipher_tag_bytes(&out->cipher);
    out->sequence++;
    out->packets++;
    out->bytes += bytes;
    ssh->host->due(ssh->owner);
}

/* Between our KEXINIT and our NEWKEYS only what belongs to the exchange may leave. */
static bool exchange_bars(const struct ssh *ssh)
{
    return ssh->exchange == EXCHANGE_ASKED || ssh->exchange == EXCHANGE_AGREED;
}

static bool may_be_held(uint8_t message)
{
    return message > MESSAGE_EXT_INFO && (message < MESSAGE_KEXINIT || message > 49);
}

static void hold(struct ssh *ssh, const uint8_t *payload, size_t bytes)
{
    if (bytes + 2 > SSH_HELD_BYTES - ssh->held_bytes) {
        ssh_fail(ssh, "too many requests during a key exchange");
        return;
    }
    uint8_t *at = ssh->held + ssh->held_bytes;
    at[0] = (uint8_t)(bytes >> 8);
    at[1] = (uint8_t)bytes;
    memcpy(at + 2, payload, bytes);
    ssh->held_bytes += 2 + bytes;
}

/* A message of `bytes` bytes needs at most so much room, and a disconnection may follow. */
static bool has_room(const struct ssh *ssh, size_t bytes)
{
    return SSH_OUTPUT_BYTES - ssh->output_bytes >= bytes + SSH_PACKET_BYTES_MORE;
}

static void send_held(struct ssh *ssh)
{
    size_t done = 0;
    while (done < ssh->held_bytes && !exchange_bars(ssh)) {
        const uint8_t *at = ssh->held + done;
        size_t bytes = (size_t)at[0] << 8 | at[1];
        if (!has_room(ssh, bytes))
            break;
        memcpy(ssh->output + ssh->output_bytes + SSH_PACKET_HEAD_BYTES, at + 2, bytes);
        seal(ssh, bytes);
        done += 2 + bytes;
    }
    if (done == 0)
        return;
    ssh->held_bytes -= done;
    memmove(ssh->held, ssh->held + done, ssh->held_bytes);
}

struct wire_writer *message_begin(struct ssh *ssh, enum message message)
{
    uint8_t *end = ssh->output + SSH_OUTPUT_BYTES, *at = ssh->output + ssh->output_bytes;
    bool fits = has_room(ssh, 1);
    ssh->writer = (struct wire_writer){
        .at = fits ? at + SSH_PACKET_HEAD_BYTES : end,
        .end = fits ? end - CIPHER_PADDING_BYTES_MAX - CIPHER_TAG_BYTES_MAX : end};
    wire_put_byte(&ssh->writer, (uint8_t)message);
    return &ssh->writer;
}

void message_end(struct ssh *ssh)
{
    const uint8_t *payload = ssh->output + ssh->output_bytes + SSH_PACKET_HEAD_BYTES;
    if (ssh->over)
        return;
    if (ssh->writer.full) {
        ssh->over = true;
        return;
    }
    size_t bytes = (size_t)(ssh->writer.at - payload);
    if ((exchange_bars(ssh) || ssh->held_bytes > 0) && may_be_held(payload[0]))
        hold(ssh, payload, bytes);
    else
        seal(ssh, bytes);
}

size_t output_room(const struct ssh *ssh)
{
    size_t room = SSH_OUTPUT_BYTES - ssh->output_bytes;
    size_t kept = SSH_REPLY_BYTES_MAX + 2 * SSH_PACKET_BYTES_MORE; /* what comes can be answered */
    bool barred = ssh->over || exchange_bars(ssh) || ssh->held_bytes > 0;
    return barred || room < kept ? 0 : room - kept;
}

const uint8_t *ssh_output(const struct ssh *ssh, size_t *bytes)
{
    *bytes = ssh->output_bytes;
    return ssh->output;
}

/* Keys wear out: long before counts repeat, and as early as OpenSSH does it. */
static void rekey(struct ssh *ssh)
{
    uint32_t packets = ssh->in.packets > ssh->out.packets ? ssh->in.packets : ssh->out.packets;
    if (packets >= 2 * SSH_KEY_PACKETS_MAX)
        ssh_fail(ssh, "the client does not renew its keys");
    else if (ssh->logged_in && ssh->exchange == EXCHANGE_NONE && ssh->held_bytes == 0 &&
             (packets >= SSH_KEY_PACKETS_MAX || ssh->in.bytes + ssh->out.bytes >= SSH_KEY_USE_MAX))
        exchange_begin(ssh);
}

static void tend(struct ssh *ssh)
{
    send_held(ssh);
    if (ssh->over)
        return;
    rekey(ssh);
    channels_tend(ssh);
}

void ssh_sent(struct ssh *ssh, size_t bytes)
{
    ssh->output_bytes -= bytes;
    memmove(ssh->output, ssh->output + bytes, ssh->output_bytes);
    ssh->rounds++;
    tend(ssh);
    if (output_room(ssh) > 0)
        channels_report_writable(ssh);
}

/* --- What arrives ----------------------------------------------------------------------------- */

/* Messages that may come at any time, and those of an exchange of keys; false: it is another one. */
static bool take_transport_message(struct ssh *ssh, enum message message, struct wire_text payload,
                                   struct wire_reader *reader)
{
    bool first = ssh->in.cipher.kind == CIPHER_NONE;
    switch (message) {
    case MESSAGE_DISCONNECT:
        ssh->over = true;
        ssh->host->due(ssh->owner);
        return true;
    case MESSAGE_IGNORE:
    case MESSAGE_UNIMPLEMENTED:
    case MESSAGE_DEBUG:
        if (first && ssh->strict)
            ssh_fail(ssh, "unexpected message during the first key exchange");
        return true;
    case MESSAGE_KEXINIT:
        exchange_take_proposal(ssh, payload);
        return true;
    case MESSAGE_KEX_INIT:
        exchange_take_key(ssh, reader);
        return true;
    case MESSAGE_NEWKEYS:
        exchange_take_new_keys(ssh);
        return true;
    default:
        return false;
    }
}

static void take_message(struct ssh *ssh, struct wire_text payload)
{
    enum message message = payload.at[0];
    struct wire_reader reader = wire_reader(payload.at + 1, payload.bytes - 1);
    if (take_transport_message(ssh, message, payload, &reader))
        return;
    if (ssh->in.cipher.kind == CIPHER_NONE || ssh->exchange == EXCHANGE_AGREED ||
        ssh->exchange == EXCHANGE_REPLIED) {
        ssh_fail(ssh, "unexpected message during a key exchange");
    } else if (message == MESSAGE_EXT_INFO) {
        return; /* nothing in it concerns a server */
    } else if (message == MESSAGE_SERVICE_REQUEST) {
        login_take_service(ssh, &reader);
    } else if (message == MESSAGE_LOGIN_REQUEST) {
        login_take_request(ssh, payload);
    } else if (!ssh->logged_in) {
        ssh_fail(ssh, "the client has not logged in");
    } else if (message == MESSAGE_GLOBAL_REQUEST) {
        forwarding_take_global(ssh, &reader);
    } else if (message == MESSAGE_CHANNEL_OPEN) {
        channels_take_open(ssh, &reader);
    } else if (message >= MESSAGE_CHANNEL_OPENED && message <= MESSAGE_CHANNEL_REQUEST) {
        channels_take_message(ssh, message, &reader);
    } else {
        wire_put_number(message_begin(ssh, MESSAGE_UNIMPLEMENTED), ssh->in.sequence - 1);
        message_end(ssh);
    }
}

static uint8_t *packet_of(struct ssh *ssh)
{
    return (ssh->long_input != NULL ? ssh->long_input : ssh->input) + SSH_INPUT_START;
}

/* The packet is whole: its tag, its padding, its message. */
static void open_packet(struct ssh *ssh)
{
    struct direction *in = &ssh->in;
    uint8_t *packet = packet_of(ssh);
    size_t bytes = ssh->packet_bytes;
    if (!cipher_open(&in->cipher, in->sequence, packet, 4 + bytes)) {
        ssh_fail(ssh, "a packet was altered in transit");
        return;
    }
    size_t padding = packet[4];
    if (padding < PADDING_BYTES_MIN || padding + 2 > bytes) {
        ssh_fail(ssh, "a packet has no message");
        return;
    }
    in->sequence++;
    in->packets++;
    in->bytes += bytes;
    take_message(ssh, (struct wire_text){packet + SSH_PACKET_HEAD_BYTES, bytes - 1 - padding});
}

static void take_length(struct ssh *ssh)
{
    ssh->packet_bytes = cipher_peek_length(&ssh->in.cipher, ssh->in.sequence, packet_of(ssh));
    if (ssh->packet_bytes < PACKET_BYTES_MIN || ssh->packet_bytes > SSH_PACKET_BYTES_MAX - 4) {
        ssh_fail(ssh, ssh->logged_in ? "a packet is too long, or was altered; a long program comes "
                                       "by standard input, or as a file"
                                     : "a packet is too long");
    } else if (4 + ssh->packet_bytes + CIPHER_TAG_BYTES_MAX > SSH_INPUT_BYTES) {
        uint8_t *memory = ssh->host->reserve(
            ssh->owner, SSH_INPUT_START + SSH_PACKET_BYTES_MAX + CIPHER_TAG_BYTES_MAX, true);
        if (memory == NULL) {
            ssh_refuse(ssh, "there is no memory for so long a request");
            return;
        }
        memcpy(memory + SSH_INPUT_START, packet_of(ssh), 4);
        ssh->long_input = memory;
    }
}

/* Gather the packet that comes; returns how much of the data belongs to it. */
static size_t receive_packet(struct ssh *ssh, const uint8_t *data, size_t bytes)
{
    size_t wanted = 4;
    if (ssh->packet_bytes > 0)
        wanted += ssh->packet_bytes + cipher_tag_bytes(&ssh->in.cipher);
    size_t part = wanted - ssh->input_bytes < bytes ? wanted - ssh->input_bytes : bytes;
    memcpy(packet_of(ssh) + ssh->input_bytes, data, part);
    ssh->input_bytes += part;
    if (ssh->input_bytes < wanted)
        return part;
    if (ssh->packet_bytes == 0) {
        take_length(ssh);
    } else {
        open_packet(ssh);
        drop_long_input(ssh);
        ssh->packet_bytes = ssh->input_bytes = 0;
    }
    return part;
}

/* The client's first line. */
static size_t receive_greeting(struct ssh *ssh, const char *data)
{
    if (*data != '\n') {
        if (ssh->greeting_bytes == sizeof ssh->greeting)
            ssh_fail(ssh, "this port speaks SSH 2");
        else
            ssh->greeting[ssh->greeting_bytes++] = *data;
        return 1;
    }
    if (ssh->greeting_bytes > 0 && ssh->greeting[ssh->greeting_bytes - 1] == '\r')
        ssh->greeting_bytes--;
    ssh->greeted = true;
    if (ssh->greeting_bytes < strlen(GREETING_BEGIN) ||
        memcmp(ssh->greeting, GREETING_BEGIN, strlen(GREETING_BEGIN)) != 0)
        ssh_fail(ssh, "this port speaks SSH 2");
    return 1;
}

size_t ssh_receive(struct ssh *ssh, const void *data, size_t bytes)
{
    size_t taken = 0;
    tend(ssh);
    /* What comes may need an answer, so there has to be room for one. */
    while (taken < bytes && !ssh->over && has_room(ssh, SSH_REPLY_BYTES_MAX) &&
           (ssh->held_bytes == 0 || exchange_bars(ssh))) {
        const uint8_t *at = (const uint8_t *)data + taken;
        taken += ssh->greeted ? receive_packet(ssh, at, bytes - taken)
                              : receive_greeting(ssh, (const char *)at);
        tend(ssh);
    }
    return taken;
}
