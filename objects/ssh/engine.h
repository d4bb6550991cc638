/* Internals of the SSH engine, shared by its files and by white-box tests.
 *
 *   transport.c      version exchange, packets (cipher.h), message dispatch
 *   key_exchange.c   key exchange
 *   login.c          user authentication
 *   ssh_channels.c   channels; channel_input.c buffers their input
 *   forwarding.c     remote forwards, and which forwards a key permits
 *   settings.c       terminal and environment requests */
#ifndef OBJECTS_SSH_ENGINE_H
#define OBJECTS_SSH_ENGINE_H

#include <assert.h>
#include <stdalign.h>

#include "objects/core/hashes.h"
#include "objects/core/limits.h"
#include "objects/ssh/cipher.h"
#include "objects/ssh/ssh.h"
#include "objects/ssh/wire.h"

enum message {
    MESSAGE_DISCONNECT = 1,
    MESSAGE_IGNORE = 2,
    MESSAGE_UNIMPLEMENTED = 3,
    MESSAGE_DEBUG = 4,
    MESSAGE_SERVICE_REQUEST = 5,
    MESSAGE_SERVICE_ACCEPT = 6,
    MESSAGE_EXT_INFO = 7,
    MESSAGE_KEXINIT = 20,
    MESSAGE_NEWKEYS = 21,
    MESSAGE_KEX_INIT = 30,
    MESSAGE_KEX_REPLY = 31,
    MESSAGE_LOGIN_REQUEST = 50,
    MESSAGE_LOGIN_FAILURE = 51,
    MESSAGE_LOGIN_SUCCESS = 52,
    MESSAGE_LOGIN_BANNER = 53,
    MESSAGE_LOGIN_KEY_OK = 60,
    MESSAGE_GLOBAL_REQUEST = 80,
    MESSAGE_REQUEST_SUCCESS = 81,
    MESSAGE_REQUEST_FAILURE = 82,
    MESSAGE_CHANNEL_OPEN = 90,
    MESSAGE_CHANNEL_OPENED = 91,
    MESSAGE_CHANNEL_OPEN_FAILURE = 92,
    MESSAGE_CHANNEL_WINDOW = 93,
    MESSAGE_CHANNEL_DATA = 94,
    MESSAGE_CHANNEL_ERRORS = 95,
    MESSAGE_CHANNEL_EOF = 96,
    MESSAGE_CHANNEL_CLOSE = 97,
    MESSAGE_CHANNEL_REQUEST = 98,
    MESSAGE_CHANNEL_SUCCESS = 99,
    MESSAGE_CHANNEL_FAILURE = 100,
};

/* NONE -> ASKED (our KEXINIT is sent) -> AGREED (theirs has come) -> REPLIED (our reply and NEWKEYS
 * are sent) -> NONE (theirs has come). A client that asks first takes us from NONE to AGREED. */
enum exchange { EXCHANGE_NONE, EXCHANGE_ASKED, EXCHANGE_AGREED, EXCHANGE_REPLIED };

#define SSH_PACKET_HEAD_BYTES 5u /* packet_length and padding_length */
/* Headroom before an incoming packet, to prepend the session ID when verifying a signature. */
#define SSH_INPUT_START (4u + HASH_DIGEST_BYTES_MAX)

struct direction {
    struct cipher cipher;
    uint32_t sequence; /* of the next packet */
    uint32_t packets;  /* with this key */
    uint64_t bytes;
};

struct ssh_channel {
    struct ssh *ssh;
    const struct ssh_service *service; /* NULL: not requested yet, or finished */
    uint32_t number, peer;             /* our channel number, and the client's */
    uint32_t room, packet_bytes_max;   /* the client's window and maximum packet size */
    uint32_t window;                   /* our receive window */
    uint32_t taken;                    /* bytes consumed since the last WINDOW_ADJUST */
    bool is_forwarding;
    bool opening; /* a forward that is not confirmed yet */
    bool started; /* a service was requested */
    bool terminal;
    bool input_ended;
    bool ends_output, output_ended; /* EOF is requested; it is sent */
    bool closes, close_sent;
    bool has_status;
    bool refuses;    /* an error message is pending in `input`, which accepts no more data */
    char signal[16]; /* reported instead of `status`, unless empty */
    bool offered;    /* we opened it: while `opening`, the client has not answered */
    bool has_agent;
    uint64_t wanted; /* `rounds` when it found no room; 0: it is not waiting */
    uint64_t served; /* `turns` at its last write */
    unsigned columns, rows, port, status;
    size_t input_from, input_bytes; /* in the ring */
    size_t variables_bytes, modes_bytes;
    uint8_t *wide_input; /* owned: a ring of SSH_WIDE_WINDOW_BYTES instead of `input`, or NULL */
    alignas(16) unsigned char state[SSH_STATE_BYTES];
    uint8_t input[SSH_WINDOW_BYTES];
    char variables[SSH_VARIABLES_BYTES];
    uint8_t modes[SSH_MODES_BYTES];
};

struct ssh {
    const struct ssh_host *host;
    void *owner;
    uint8_t host_key[64]; /* Ed25519: seed, public key */
    char login[SSH_LOGIN_BYTES_MAX + 1];
    char greeting[256]; /* the client's version line */
    size_t greeting_bytes;
    uint8_t session_id[HASH_DIGEST_BYTES_MAX];
    size_t session_id_bytes; /* 0: no keys were exchanged yet */

    enum exchange exchange;
    unsigned method;  /* key exchange method */
    bool strict;      /* OpenSSH's strict KEX: keys reset `sequence`; no extras in the first KEX */
    bool skips_guess; /* ignore the client's wrongly guessed KEX packet */
    bool asks_ext_info;                     /* the client sent "ext-info-c" (RFC 8308) */
    uint8_t cookie[16];                     /* of our KEXINIT: the rest of it is always the same */
    struct hash hash;                       /* running exchange hash */
    enum cipher_kind cipher_in, cipher_out; /* negotiated */
    struct cipher next_in;

    bool greeted, login_begun, logged_in, reported_how;
    unsigned tries;
    bool may_forward_agent; /* false, too, if older code has read the key's options */
    struct ssh_channel *channels[SSH_CHANNELS_MAX];
    uint64_t turns;  /* counts channel writes */
    uint64_t rounds; /* counts calls of ssh_sent */

    struct direction in, out;
    bool over;
    struct wire_writer writer; /* of the packet that is being written */
    size_t held_bytes;
    size_t output_bytes;
    size_t input_bytes;  /* received of the current packet */
    size_t packet_bytes; /* its packet_length; 0: not known yet */
    uint8_t *long_input; /* buffer for a packet too large for `input`, or NULL */
    alignas(16) uint8_t input[SSH_INPUT_START + SSH_INPUT_BYTES];
    uint8_t output[SSH_OUTPUT_BYTES];
    /* Length-prefixed messages, deferred until the key exchange ends. */
    uint8_t held[SSH_HELD_BYTES];
    struct ssh_grant grant; /* valid after authentication */
};

static_assert(SSH_OUTPUT_BYTES >= 4 * SSH_REPLY_BYTES_MAX, "most of it is for channels' output");
static_assert(SSH_PACKET_BYTES_MORE >=
                  SSH_PACKET_HEAD_BYTES + CIPHER_PADDING_BYTES_MAX + CIPHER_TAG_BYTES_MAX,
              "all that a packet has besides its message");
static_assert(SSH_INPUT_BYTES >= SSH_DATA_BYTES_MAX + 9 + SSH_PACKET_BYTES_MORE, "data has room");
static_assert((SSH_WINDOW_BYTES & (SSH_WINDOW_BYTES - 1)) == 0, "the ring wraps by masking");

/* --- transport.c ------------------------------------------------------------------------------ */

/* Write a message: begin, wire_put_..., end. It is deferred if a key exchange forbids it. */
struct wire_writer *message_begin(struct ssh *ssh, enum message message);
void message_end(struct ssh *ssh);
/* Return the space in the output buffer that channels may use now. */
size_t output_room(const struct ssh *ssh);
/* Disconnect because of a protocol error. */
void ssh_fail(struct ssh *ssh, const char *sentence);

/* --- key_exchange.c --------------------------------------------------------------------------- */

extern const char ssh_greeting[]; /* without its line end */

void exchange_begin(struct ssh *ssh);
/* `payload` is the whole message. */
void exchange_take_proposal(struct ssh *ssh, struct wire_text payload);
void exchange_take_key(struct ssh *ssh, struct wire_reader *reader);
void exchange_take_new_keys(struct ssh *ssh);

/* --- login.c ---------------------------------------------------------------------------------- */

void login_take_service(struct ssh *ssh, struct wire_reader *reader);
/* `payload` is the whole message, still in the input buffer (see SSH_INPUT_START). */
void login_take_request(struct ssh *ssh, struct wire_text payload);

/* --- ssh_channels.c --------------------------------------------------------------------------- */

void channels_take_open(struct ssh *ssh, struct wire_reader *reader);
void channels_take_message(struct ssh *ssh, enum message message, struct wire_reader *reader);
/* Send pending window adjustments, exit statuses, EOFs and closes, as space allows. */
void channels_tend(struct ssh *ssh);
/* Call each open channel's `writable`. */
void channels_report_writable(struct ssh *ssh);
void channels_forget(struct ssh *ssh);

/* --- forwarding.c ----------------------------------------------------------------------------- */

void forwarding_take_global(struct ssh *ssh, struct wire_reader *reader);
/* `kind`: SSH_PERMIT_OPEN or SSH_PERMIT_LISTEN. */
bool forwarding_is_permitted(const struct ssh_grant *grant, char kind, struct wire_text host,
                             uint32_t port);

/* --- settings.c: each parses the rest of a request; false: it is refused ---------------------- */

bool settings_take_terminal(struct ssh_channel *channel, struct wire_reader *reader);
bool settings_take_variable(struct ssh_channel *channel, struct wire_reader *reader);
void settings_take_size(struct ssh_channel *channel, struct wire_reader *reader);

/* channel_input.c: buffer `data` from the client. */
void channel_take_data(struct ssh_channel *channel, struct wire_text data);
void channel_free_input(struct ssh_channel *channel);

#endif
