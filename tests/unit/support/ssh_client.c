#include "tests/unit/support/ssh_client.h"

#include <string.h>

#include "include/check.h"
#include "objects/ssh/kem.h"
#include "objects/ssh/kem_library.h"

#undef crypto_hash_sha512 /* the library's own is meant here */

#define TAKEN 0x80000000u /* in a stored length */

static const char greeting[] = "SSH-2.0-Client of a test";
static const char *const names[] = {"curve25519-sha256", "sntrup761x25519-sha512",
                                    "mlkem768x25519-sha256"};

/* --- Packets ---------------------------------------------------------------------------------- */

/* chacha20-poly1305 is written here once more; AES is known by its vectors (test_cipher.c). */
static bool is_aes(const struct direction *direction)
{
    return direction->cipher.kind == CIPHER_AES128 || direction->cipher.kind == CIPHER_AES256;
}

static void nonce_of(const struct direction *direction, uint8_t nonce[8])
{
    memset(nonce, 0, 4);
    wire_store(nonce + 4, direction->sequence);
}

static void take_tag(const struct direction *direction, const uint8_t *packet, size_t bytes,
                     uint8_t tag[16])
{
    uint8_t nonce[8], block[64] = {0};
    nonce_of(direction, nonce);
    crypto_stream_chacha20_xor(block, block, sizeof block, nonce, direction->cipher.key);
    crypto_onetimeauth(tag, packet, bytes, block);
}

size_t ssh_client_seal(struct ssh_client *client, const uint8_t *message, size_t bytes,
                       uint8_t *packet)
{
    struct direction *out = &client->out;
    size_t padding = 4, block = is_aes(out) ? 16 : 8;
    while ((1 + bytes + padding + (out->cipher.kind == CIPHER_CHACHA20 ? 0 : 4)) % block != 0)
        padding++;
    size_t length = 1 + bytes + padding;
    wire_store(packet, (uint32_t)length);
    packet[4] = (uint8_t)padding;
    memcpy(packet + 5, message, bytes);
    memset(packet + 5 + bytes, 0xaa, padding);
    if (is_aes(out)) {
        cipher_encrypt(&out->cipher, out->sequence, packet, 4 + length);
        length += cipher_tag_bytes(&out->cipher);
    } else if (out->cipher.kind == CIPHER_CHACHA20) {
        uint8_t nonce[8];
        nonce_of(out, nonce);
        crypto_stream_chacha20_xor(packet, packet, 4, nonce, out->cipher.key + 32);
        crypto_stream_chacha20_xor_ic(packet + 4, packet + 4, length, nonce, 1, out->cipher.key);
        take_tag(out, packet, 4 + length, packet + 4 + length);
        length += 16;
    }
    out->sequence++;
    return 4 + length;
}

/* Open the server's packet; returns its length, 0: it is not whole yet. */
static size_t open_packet(struct ssh_client *client, const uint8_t *packet, size_t bytes)
{
    struct direction *in = &client->in;
    uint8_t length_text[4], nonce[8], tag[16];
    if (bytes < 4)
        return 0;
    nonce_of(in, nonce);
    memcpy(length_text, packet, 4);
    if (in->cipher.kind == CIPHER_CHACHA20)
        crypto_stream_chacha20_xor(length_text, length_text, 4, nonce, in->cipher.key + 32);
    size_t length =
        is_aes(in) ? cipher_peek_length(&in->cipher, in->sequence, packet) : wire_load(length_text);
    size_t whole = 4 + length + cipher_tag_bytes(&in->cipher);
    CHECK(length >= 8 && length <= SSH_PACKET_BYTES_MAX);
    if (bytes < whole)
        return 0;
    uint8_t *text = client->store + client->store_bytes + 4;
    CHECK(client->store_bytes + 4 + length <= sizeof client->store);
    memcpy(text, packet + 4, length);
    if (is_aes(in)) {
        static uint8_t copy[SSH_PACKET_BYTES_MAX + 64];
        memcpy(copy, packet, whole);
        CHECK(cipher_open(&in->cipher, in->sequence, copy, 4 + length));
        memcpy(text, copy + 4, length);
    } else if (in->cipher.kind == CIPHER_CHACHA20) {
        take_tag(in, packet, 4 + length, tag);
        CHECK(memcmp(tag, packet + 4 + length, 16) == 0);
        crypto_stream_chacha20_xor_ic(text, text, length, nonce, 1, in->cipher.key);
    }
    CHECK(text[0] >= 4 && text[0] + 1u < length);
    CHECK((length + (in->cipher.kind == CIPHER_CHACHA20 ? 0 : 4)) % (is_aes(in) ? 16 : 8) == 0);
    size_t message_bytes = length - 1 - text[0];
    memmove(text, text + 1, message_bytes);
    wire_store(text - 4, (uint32_t)message_bytes);
    client->store_bytes += 4 + message_bytes;
    in->sequence++;
    return whole;
}

/* Take what the server has said. Keys change behind its NEWKEYS, so one packet at a time. */
static bool take_output(struct ssh_client *client)
{
    size_t bytes;
    const uint8_t *output = ssh_output(client->server, &bytes);
    if (client->greeting[0] == 0) {
        const uint8_t *end = memchr(output, '\n', bytes);
        CHECK(end != NULL && end[-1] == '\r' && (size_t)(end - output) <= sizeof client->greeting);
        memcpy(client->greeting, output, (size_t)(end - output) - 1);
        ssh_sent(client->server, (size_t)(end - output) + 1);
        return true;
    }
    size_t whole = open_packet(client, output, bytes);
    if (whole > 0)
        ssh_sent(client->server, whole);
    return whole > 0;
}

/* The first message behind `at` that nobody has taken, of this kind or (0) of any. What comes amid an
 * exchange of keys stays for later. */
static bool find(struct ssh_client *client, enum message message, struct wire_text *found)
{
    size_t at = client->store_read;
    for (;;) {
        while (at == client->store_bytes) {
            if (!take_output(client))
                return false;
        }
        uint8_t *head = client->store + at;
        size_t bytes = wire_load(head) & ~TAKEN;
        at += 4 + bytes;
        if ((wire_load(head) & TAKEN) != 0 || (message != 0 && head[4] != message))
            continue;
        wire_store(head, (uint32_t)bytes | TAKEN);
        *found = (struct wire_text){head + 4, bytes};
        return true;
    }
}

bool ssh_client_next(struct ssh_client *client, struct wire_text *message)
{
    if (!find(client, 0, message))
        return false;
    client->store_read = (size_t)(message->at + message->bytes - client->store);
    return true;
}

static void give(struct ssh_client *client, const uint8_t *data, size_t bytes)
{
    size_t taken = 0;
    while (taken < bytes && !ssh_is_over(client->server)) {
        size_t part = ssh_receive(client->server, data + taken, bytes - taken);
        taken += part;
        if (part == 0 && !take_output(client)) {
            client->is_stuck = true;
            return;
        }
    }
}

void ssh_client_send(struct ssh_client *client, const uint8_t *message, size_t bytes)
{
    static uint8_t packet[SSH_PACKET_BYTES_MAX + 64];
    CHECK(bytes + 64 <= sizeof packet);
    give(client, packet, ssh_client_seal(client, message, bytes, packet));
}

struct wire_writer ssh_client_message(uint8_t *buffer, size_t bytes, enum message message)
{
    struct wire_writer writer = {.at = buffer, .end = buffer + bytes};
    wire_put_byte(&writer, (uint8_t)message);
    return writer;
}

/* --- Exchange of keys ------------------------------------------------------------------------- */

void ssh_client_propose(struct ssh_client *client)
{
    struct wire_writer writer =
        ssh_client_message(client->proposal, sizeof client->proposal, MESSAGE_KEXINIT);
    uint8_t cookie[16];
    char methods[128], ciphers[64];
    randombytes_buf(cookie, sizeof cookie);
    wire_put_bytes(&writer, cookie, sizeof cookie);
    strcpy(methods, names[client->method]);
    strcat(methods, client->strict ? ",ext-info-c,kex-strict-c-v00@openssh.com" : ",ext-info-c");
    wire_put_word(&writer, methods);
    wire_put_word(&writer, "ssh-rsa,ssh-ed25519");
    strcpy(ciphers, "aes192-ctr,");
    strcat(ciphers, cipher_name(client->cipher));
    strcat(ciphers, ",3des-cbc");
    for (int i = 0; i < 2; i++)
        wire_put_word(&writer, ciphers);
    for (int i = 0; i < 2; i++)
        wire_put_word(&writer, "hmac-sha2-256");
    for (int i = 0; i < 2; i++)
        wire_put_word(&writer, "none");
    for (int i = 0; i < 2; i++)
        wire_put_word(&writer, "");
    wire_put_byte(&writer, 0);
    wire_put_number(&writer, 0);
    CHECK(!writer.full);
    client->proposal_bytes = (size_t)(writer.at - client->proposal);
    ssh_client_send(client, client->proposal, client->proposal_bytes);
}

struct exchange_keys {
    uint8_t scalar[32];
    uint8_t private_key[KEM_MLKEM768_PRIVATE_BYTES];
    uint8_t public_key[KEM_MLKEM768_PUBLIC_BYTES + 32];
    size_t public_bytes, cipher_bytes;
};

static void make_keys(enum client_method method, struct exchange_keys *keys)
{
    keys->public_bytes = keys->cipher_bytes = 0;
    if (method == CLIENT_SNTRUP) {
        crypto_kem_sntrup761_keypair(keys->public_key, keys->private_key);
        keys->public_bytes = KEM_SNTRUP761_PUBLIC_BYTES;
        keys->cipher_bytes = KEM_SNTRUP761_CIPHER_BYTES;
    } else if (method == CLIENT_MLKEM) {
        crypto_kem_mlkem768_keypair(keys->public_key, keys->private_key);
        keys->public_bytes = KEM_MLKEM768_PUBLIC_BYTES;
        keys->cipher_bytes = KEM_MLKEM768_CIPHER_BYTES;
    }
    randombytes_buf(keys->scalar, sizeof keys->scalar);
    CHECK(crypto_scalarmult_base(keys->public_key + keys->public_bytes, keys->scalar) == 0);
}

/* The shared secret as it is hashed; returns its bytes. */
static size_t open_secret(enum client_method method, const struct exchange_keys *keys,
                          const uint8_t *reply, uint8_t secret[80])
{
    uint8_t both[64];
    CHECK(crypto_scalarmult(both + 32, keys->scalar, reply + keys->cipher_bytes) == 0);
    if (method == CLIENT_CURVE) {
        const uint8_t *at = both + 32, *end = both + 64;
        while (*at == 0)
            at++;
        size_t sign = *at >> 7, bytes = (size_t)(end - at) + sign;
        wire_store(secret, (uint32_t)bytes);
        secret[4] = 0;
        memcpy(secret + 4 + sign, at, (size_t)(end - at));
        return 4 + bytes;
    }
    if (method == CLIENT_SNTRUP)
        crypto_kem_sntrup761_dec(both, reply, keys->private_key);
    else
        crypto_kem_mlkem768_dec(both, reply, keys->private_key);
    size_t bytes = method == CLIENT_SNTRUP ? 64 : 32;
    wire_store(secret, (uint32_t)bytes);
    if (method == CLIENT_SNTRUP)
        crypto_hash_sha512(secret + 4, both, sizeof both);
    else
        crypto_hash_sha256(secret + 4, both, sizeof both);
    return 4 + bytes;
}

/* All that a hash is of, in one piece. */
struct gathered {
    uint8_t text[8192];
    size_t bytes;
};

static void add(struct gathered *gathered, const void *data, size_t bytes)
{
    CHECK(gathered->bytes + bytes <= sizeof gathered->text);
    memcpy(gathered->text + gathered->bytes, data, bytes);
    gathered->bytes += bytes;
}

static void add_text(struct gathered *gathered, const void *data, size_t bytes)
{
    uint8_t length[4];
    wire_store(length, (uint32_t)bytes);
    add(gathered, length, 4);
    add(gathered, data, bytes);
}

static size_t digest_of(enum client_method method, const struct gathered *gathered, uint8_t *digest)
{
    if (method == CLIENT_SNTRUP)
        crypto_hash_sha512(digest, gathered->text, gathered->bytes);
    else
        crypto_hash_sha256(digest, gathered->text, gathered->bytes);
    return method == CLIENT_SNTRUP ? 64 : 32;
}

static void derive(const struct ssh_client *client, char letter, const uint8_t *secret,
                   size_t secret_bytes, const uint8_t *hash, size_t hash_bytes, uint8_t key[64])
{
    struct gathered gathered = {.bytes = 0};
    add(&gathered, secret, secret_bytes);
    add(&gathered, hash, hash_bytes);
    add(&gathered, &letter, 1);
    add(&gathered, client->session_id, client->session_id_bytes);
    if (digest_of(client->method, &gathered, key) == 64)
        return;
    gathered.bytes = 0;
    add(&gathered, secret, secret_bytes);
    add(&gathered, hash, hash_bytes);
    add(&gathered, key, 32);
    (void)digest_of(client->method, &gathered, key + 32);
}

static void use_keys(struct ssh_client *client, struct direction *direction,
                     const struct cipher *cipher)
{
    direction->cipher = *cipher;
    if (client->strict)
        direction->sequence = 0;
}

static void derive_cipher(const struct ssh_client *client, const char letters[3],
                          const uint8_t *secret, size_t secret_bytes, const uint8_t *hash,
                          size_t hash_bytes, struct cipher *cipher)
{
    uint8_t key[64];
    cipher->kind = client->cipher;
    derive(client, letters[0], secret, secret_bytes, hash, hash_bytes, key);
    memcpy(cipher->counter, key, sizeof cipher->counter);
    derive(client, letters[1], secret, secret_bytes, hash, hash_bytes, cipher->key);
    derive(client, letters[2], secret, secret_bytes, hash, hash_bytes, key);
    memcpy(cipher->mac_key, key, sizeof cipher->mac_key);
}

static struct wire_text expect(struct ssh_client *client, enum message message)
{
    struct wire_text text;
    CHECK(find(client, message, &text));
    return text;
}

void ssh_client_renew_keys(struct ssh_client *client)
{
    static struct exchange_keys keys;
    static struct gathered hashed;
    static uint8_t message[2048];
    ssh_client_propose(client);
    struct wire_text asked = expect(client, MESSAGE_KEXINIT);
    make_keys(client->method, &keys);
    struct wire_writer writer = ssh_client_message(message, sizeof message, MESSAGE_KEX_INIT);
    wire_put_text(&writer, keys.public_key, keys.public_bytes + 32);
    ssh_client_send(client, message, (size_t)(writer.at - message));

    struct wire_text reply = expect(client, MESSAGE_KEX_REPLY);
    struct wire_reader reader = wire_reader(reply.at + 1, reply.bytes - 1);
    struct wire_text host_key = wire_take_text(&reader), theirs = wire_take_text(&reader);
    struct wire_text signature = wire_take_text(&reader);
    CHECK(!reader.bad && reader.at == reader.end && theirs.bytes == keys.cipher_bytes + 32);
    CHECK(host_key.bytes == 51 && signature.bytes == 83);

    struct cipher in, out;
    uint8_t secret[80], hash[64];
    size_t secret_bytes = open_secret(client->method, &keys, theirs.at, secret);
    hashed.bytes = 0;
    add_text(&hashed, greeting, strlen(greeting));
    add_text(&hashed, client->greeting, strlen(client->greeting));
    add_text(&hashed, client->proposal, client->proposal_bytes);
    add_text(&hashed, asked.at, asked.bytes);
    add_text(&hashed, host_key.at, host_key.bytes);
    add_text(&hashed, keys.public_key, keys.public_bytes + 32);
    add_text(&hashed, theirs.at, theirs.bytes);
    add(&hashed, secret, secret_bytes);
    size_t hash_bytes = digest_of(client->method, &hashed, hash);
    memcpy(client->host_key, host_key.at + 19, 32);
    CHECK(crypto_sign_verify_detached(signature.at + 19, hash, hash_bytes, client->host_key) == 0);
    if (client->session_id_bytes == 0) {
        memcpy(client->session_id, hash, hash_bytes);
        client->session_id_bytes = hash_bytes;
    }
    derive_cipher(client, "ACE", secret, secret_bytes, hash, hash_bytes, &out);
    derive_cipher(client, "BDF", secret, secret_bytes, hash, hash_bytes, &in);
    (void)expect(client, MESSAGE_NEWKEYS);
    use_keys(client, &client->in, &in);
    message[0] = MESSAGE_NEWKEYS;
    ssh_client_send(client, message, 1);
    use_keys(client, &client->out, &out);
}

void ssh_client_greet(struct ssh_client *client, struct ssh *server)
{
    memset(client, 0, offsetof(struct ssh_client, store));
    client->store_bytes = client->store_read = 0;
    client->server = server;
    client->cipher = CIPHER_CHACHA20;
    give(client, (const uint8_t *)greeting, strlen(greeting));
    give(client, (const uint8_t *)"\r\n", 2);
}

void ssh_client_begin(struct ssh_client *client, struct ssh *server, enum client_method method,
                      enum cipher_kind cipher, bool strict)
{
    ssh_client_greet(client, server);
    client->method = method;
    client->cipher = cipher;
    client->strict = strict;
    ssh_client_renew_keys(client);
}

/* --- Login ------------------------------------------------------------------------------------ */

bool ssh_client_log_in(struct ssh_client *client, const char *name, const uint8_t key[64])
{
    uint8_t message[512], blob[64], signed_text[600], signature[64];
    struct wire_writer writer =
        ssh_client_message(message, sizeof message, MESSAGE_SERVICE_REQUEST);
    wire_put_word(&writer, "ssh-userauth");
    ssh_client_send(client, message, (size_t)(writer.at - message));
    (void)expect(client, MESSAGE_SERVICE_ACCEPT);

    struct wire_writer blob_writer = {.at = blob, .end = blob + sizeof blob};
    wire_put_word(&blob_writer, "ssh-ed25519");
    wire_put_text(&blob_writer, key + 32, 32);
    writer = ssh_client_message(message, sizeof message, MESSAGE_LOGIN_REQUEST);
    wire_put_word(&writer, name);
    wire_put_word(&writer, "ssh-connection");
    wire_put_word(&writer, "publickey");
    wire_put_byte(&writer, 1);
    wire_put_word(&writer, "ssh-ed25519");
    wire_put_text(&writer, blob, (size_t)(blob_writer.at - blob));

    struct wire_writer text = {.at = signed_text, .end = signed_text + sizeof signed_text};
    wire_put_text(&text, client->session_id, client->session_id_bytes);
    wire_put_bytes(&text, message, (size_t)(writer.at - message));
    crypto_sign_detached(signature, NULL, signed_text, (size_t)(text.at - signed_text), key);
    wire_put_number(&writer, 4 + 11 + 4 + 64);
    wire_put_word(&writer, "ssh-ed25519");
    wire_put_text(&writer, signature, sizeof signature);
    CHECK(!writer.full && !text.full);
    ssh_client_send(client, message, (size_t)(writer.at - message));

    struct wire_text answer;
    while (ssh_client_next(client, &answer)) {
        if (answer.at[0] == MESSAGE_LOGIN_SUCCESS)
            return true;
        if (answer.at[0] == MESSAGE_LOGIN_FAILURE)
            return false;
    }
    return false;
}
