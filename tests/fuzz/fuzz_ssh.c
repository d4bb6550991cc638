/* What a client of ssh says: before keys are exchanged, behind that, and logged in. Behind it the
 * input's messages are sealed by a client that has the keys, and services do what the input says.
 * Input: how far the client has come and by which cipher, then messages with their lengths; among them marks that make a
 * service act, output leave, or keys wear out. */
#include <stdlib.h>
#include <string.h>

#include "objects/ssh/authorized.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/ssh_client.h"

enum { RAW, SEALED, LOGGED_IN, STAGES };
enum {
    MARK_WRITE = 0xf0,
    MARK_TAKE,
    MARK_CLOSE,
    MARK_END,
    MARK_REFUSE,
    MARK_ACCEPT,
    MARK_SENT,
    MARK_WORN,
    MARK_RENEW,
    MARK_OFFER
};

static uint64_t seed;
static uint8_t owner_key[64];
static struct ssh_client client;
static unsigned reserved;

/* Channels that a service has. */
static struct ssh_channel *served[SSH_CHANNELS_MAX];

static const struct ssh_service service;

bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant)
{
    (void)login;
    grant->user_shell = &service; /* so that variables are taken, too */
    static const char permits[] = "\0llocalhost:*\0l*:80";
    memcpy(grant->command, permits, sizeof permits);
    return key_bytes == 51 && memcmp(key_blob + 19, owner_key + 32, 32) == 0;
}

const char authorized_how[] = "Keys stand in root.ssh.authorized_keys.\r\n";

const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes)
{
    (void)key_blob;
    (void)key_bytes;
    return NULL;
}

static void begin(struct ssh_channel *channel, const char *text, size_t bytes)
{
    (void)text, (void)bytes;
    CHECK(served[channel->number] == NULL);
    served[channel->number] = channel;
}

static void note(struct ssh_channel *channel)
{
    CHECK(served[channel->number] == channel);
}

static void gone(struct ssh_channel *channel)
{
    note(channel);
    served[channel->number] = NULL;
}

static void *reserve(void *owner, size_t bytes, bool sure)
{
    (void)owner, (void)sure;
    reserved++;
    return malloc(bytes);
}

static void release(void *memory)
{
    reserved--;
    free(memory);
}

static void due(void *owner)
{
    (void)owner;
}

static bool cancel(struct ssh *ssh, const struct ssh_address *address)
{
    CHECK(ssh_is_logged_in(ssh));
    CHECK(strlen(address->host) < sizeof address->host);
    return address->port % 2 == 0;
}

static const char *listen_at(struct ssh *ssh, struct ssh_address *address)
{
    CHECK(address->port == 80 || strcmp(address->host, "localhost") == 0);
    address->port |= 1024;
    return cancel(ssh, address) ? NULL : "refused";
}

static void forget(struct ssh *ssh)
{
    CHECK(ssh_is_over(ssh));
}

static const struct ssh_listening listeners = {listen_at, cancel, forget};
static const struct ssh_service service = {.begin = begin,
                                           .arrived = note,
                                           .writable = note,
                                           .resized = note,
                                           .interrupted = note,
                                           .gone = gone};
static const struct ssh_host host = {.shell = &service,
                                     .command = &service,
                                     .handler = &service,
                                     .files = &service,
                                     .listeners = &listeners,
                                     .reserve = reserve,
                                     .release = release,
                                     .due = due};

/* The same in each run: so the curve's operations are remembered. */
static const char *random_name(void)
{
    return "repeated";
}

static uint32_t random_word(void)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(seed >> 32);
}

static void random_fill(void *const buffer, const size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        ((uint8_t *)buffer)[i] = (uint8_t)random_word();
}

static struct ssh *new_server(void)
{
    static struct randombytes_implementation repeated = {
        .implementation_name = random_name, .random = random_word, .buf = random_fill};
    static void *memory;
    static const uint8_t host_seed[32] = {7};
    uint8_t public_key[32];
    if (memory == NULL) {
        CHECK(randombytes_set_implementation(&repeated) == 0 && sodium_init() >= 0);
        (void)crypto_sign_seed_keypair(public_key, owner_key, host_seed);
        memory = malloc(ssh_memory_bytes());
    }
    seed = 1;
    return ssh_begin(memory, &host, host_seed, NULL);
}

/* A service does something with a channel of its. */
static void act(uint8_t mark, struct ssh_channel *channel, size_t bytes)
{
    static uint8_t data[SSH_WINDOW_BYTES];
    if (mark == MARK_WRITE) {
        size_t room = ssh_channel_room(channel);
        size_t taken = ssh_channel_write(channel, bytes % 2 == 0 ? SSH_OUTPUT : SSH_ERRORS, data,
                                         bytes % sizeof data);
        CHECK(taken >= (room < bytes % sizeof data ? room : bytes % sizeof data));
    } else if (mark == MARK_TAKE) {
        size_t got = ssh_channel_peek(channel, 0, data, sizeof data);
        ssh_channel_take(channel, bytes < got ? bytes : got);
    } else if (mark == MARK_END && !channel->opening) {
        ssh_channel_end_output(channel);
    } else if (mark == MARK_CLOSE && !channel->opening) {
        served[channel->number] = NULL;
        ssh_channel_close(channel, (unsigned)bytes);
    } else if (mark == MARK_REFUSE && !channel->offered) {
        served[channel->number] = NULL;
        ssh_channel_refuse(channel, "refused");
    } else if (mark == MARK_ACCEPT && channel->opening && !channel->offered) {
        ssh_channel_accept(channel);
    }
}

static void take_mark(struct ssh *ssh, uint8_t mark, struct fuzz_input *input)
{
    struct ssh_channel *channel = served[fuzz_byte(input) % SSH_CHANNELS_MAX];
    size_t waiting, bytes = fuzz_short(input);
    if (mark == MARK_SENT) {
        struct wire_text message;
        while (!ssh_is_over(ssh) && ssh_client_next(&client, &message)) {
        }
        client.store_bytes = client.store_read = 0;
    } else if (mark == MARK_WORN) {
        ssh->out.packets = SSH_KEY_PACKETS_MAX;
        ssh_sent(ssh, 0);
    } else if (mark == MARK_RENEW && ssh->exchange == EXCHANGE_NONE && !ssh_is_over(ssh)) {
        ssh_client_renew_keys(&client);
    } else if (mark == MARK_OFFER && ssh_is_logged_in(ssh)) {
        struct ssh_address address = {.port = 80};
        memset(address.host, 'h', bytes % sizeof address.host);
        channel = ssh_channel_offer(ssh, &service, bytes == 0 ? NULL : &address, &address);
        CHECK(!ssh_is_over(ssh));
        if (channel != NULL)
            begin(channel, "", 0);
    } else if (channel != NULL) {
        act(mark, channel, bytes);
    }
    (void)ssh_output(ssh, &waiting);
    CHECK(waiting <= SSH_OUTPUT_BYTES);
}

static void say_messages(struct ssh *ssh, struct fuzz_input *input)
{
    uint8_t message[1024];
    /* Behind an exchange that the input made up, nobody has the keys. */
    while (input->left > 0 && !ssh_is_over(ssh) && !client.is_stuck &&
           ssh->exchange != EXCHANGE_REPLIED) {
        uint8_t head = fuzz_byte(input);
        if (head >= MARK_WRITE) {
            take_mark(ssh, head, input);
            continue;
        }
        size_t bytes = 1 + (head < 0xe0 ? head : fuzz_short(input) % sizeof message);
        bytes = bytes < sizeof message ? bytes : sizeof message;
        fuzz_copy(input, message, bytes);
        ssh_client_send(&client, message, bytes);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    struct ssh *ssh = new_server();
    uint8_t kind = fuzz_byte(&input), stage = kind % STAGES;
    static const enum cipher_kind ciphers[] = {CIPHER_CHACHA20, CIPHER_AES128, CIPHER_AES256};
    enum cipher_kind cipher = ciphers[kind / STAGES % 3];
    if (stage == RAW) {
        while (input.left > 0 && !ssh_is_over(ssh)) {
            size_t piece = fuzz_byte(&input), waiting;
            piece = piece < input.left ? piece : input.left;
            CHECK(ssh_receive(ssh, input.at, piece) <= piece);
            input.at += piece;
            input.left -= piece;
            (void)ssh_output(ssh, &waiting);
            ssh_sent(ssh, waiting);
        }
        CHECK(!ssh_is_logged_in(ssh));
    } else {
        ssh_client_begin(&client, ssh, CLIENT_CURVE, cipher, true);
        if (stage == LOGGED_IN)
            CHECK(ssh_client_log_in(&client, "work", owner_key));
        say_messages(ssh, &input);
        CHECK(ssh_is_over(ssh) || ssh_is_logged_in(ssh) == (stage == LOGGED_IN));
    }
    ssh_forget(ssh);
    CHECK(reserved == 0);
    return 0;
}
