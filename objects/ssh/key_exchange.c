/* Key exchange (RFC 4253, sections 7 and 8; RFC 8731): X25519, alone or in a hybrid with a
 * post-quantum KEM, where both secrets are hashed together. */
#include <sodium.h>
#include <string.h>

#include "objects/ssh/engine.h"
#include "objects/ssh/kem.h"
#include "objects/ssh/signature.h"

#define HOST_KEY_KIND "ssh-ed25519"
#define MAC "hmac-sha2-256" /* of AES */
#define CURVE_BYTES 32u
#define PROPOSAL_BYTES_MAX 800u

const char ssh_greeting[] = "SSH-2.0-Eidolon";

/* --- Methods ---------------------------------------------------------------------------------- */

static bool encapsulate_sntrup761(uint8_t *cipher, uint8_t *secret, const uint8_t *public_key)
{
    kem_sntrup761_encapsulate(cipher, secret, public_key);
    return true;
}

static bool encapsulate_mlkem768(uint8_t *cipher, uint8_t *secret, const uint8_t *public_key)
{
    return kem_mlkem768_encapsulate(cipher, secret, public_key);
}

static const struct method {
    const char *name;
    enum hash_kind hash;
    size_t public_bytes, cipher_bytes; /* of the encapsulation, in front of the curve's */
    bool (*encapsulate)(uint8_t *cipher, uint8_t *secret, const uint8_t *public_key);
} methods[] = {
    {"mlkem768x25519-sha256", HASH_SHA256, KEM_MLKEM768_PUBLIC_BYTES, KEM_MLKEM768_CIPHER_BYTES,
     encapsulate_mlkem768},
    {"sntrup761x25519-sha512", HASH_SHA512, KEM_SNTRUP761_PUBLIC_BYTES, KEM_SNTRUP761_CIPHER_BYTES,
     encapsulate_sntrup761},
    {"sntrup761x25519-sha512@openssh.com", HASH_SHA512, KEM_SNTRUP761_PUBLIC_BYTES,
     KEM_SNTRUP761_CIPHER_BYTES, encapsulate_sntrup761},
    {"curve25519-sha256", HASH_SHA256, 0, 0, NULL},
    {"curve25519-sha256@libssh.org", HASH_SHA256, 0, 0, NULL},
};

#define METHODS (sizeof methods / sizeof methods[0])
#define STRICT_CLIENT "kex-strict-c-v00@openssh.com"
#define STRICT_SERVER "kex-strict-s-v00@openssh.com"

/* --- Proposals -------------------------------------------------------------------------------- */

static void put_methods(struct wire_writer *writer, bool first)
{
    uint8_t *list = wire_begin_list(writer);
    for (size_t i = 0; i < METHODS; i++)
        wire_put_name(writer, list, methods[i].name);
    if (first)
        wire_put_name(writer, list, STRICT_SERVER);
}

static void put_ciphers(struct wire_writer *writer)
{
    uint8_t *list = wire_begin_list(writer);
    for (unsigned kind = CIPHER_NONE + 1; kind < CIPHER_KINDS; kind++)
        wire_put_name(writer, list, cipher_name(kind));
}

/* Our KEXINIT behind its first byte. Always the same but for the cookie, so it needs not be kept. */
static void put_proposal(const struct ssh *ssh, struct wire_writer *writer)
{
    wire_put_bytes(writer, ssh->cookie, sizeof ssh->cookie);
    put_methods(writer, ssh->session_id_bytes == 0);
    wire_put_word(writer, HOST_KEY_KIND);
    for (int i = 0; i < 2; i++)
        put_ciphers(writer);
    for (int i = 0; i < 2; i++)
        wire_put_word(writer, MAC);
    for (int i = 0; i < 2; i++)
        wire_put_word(writer, "none");
    for (int i = 0; i < 2; i++)
        wire_put_word(writer, "");
    wire_put_byte(writer, 0);
    wire_put_number(writer, 0);
}

void exchange_begin(struct ssh *ssh)
{
    randombytes_buf(ssh->cookie, sizeof ssh->cookie);
    put_proposal(ssh, message_begin(ssh, MESSAGE_KEXINIT));
    message_end(ssh);
    ssh->exchange = EXCHANGE_ASKED;
}

/* The client's first method that we have; false: there is none. */
static bool choose_method(struct ssh *ssh, struct wire_text names)
{
    struct wire_text name;
    while (wire_next_name(&names, &name)) {
        for (unsigned i = 0; i < METHODS; i++) {
            if (wire_is(name, methods[i].name)) {
                ssh->method = i;
                return true;
            }
        }
    }
    return false;
}

/* The client's first cipher that we have; NONE: there is none. */
static enum cipher_kind choose_cipher(struct wire_text names, struct wire_text macs)
{
    struct wire_text name;
    while (wire_next_name(&names, &name)) {
        for (unsigned kind = CIPHER_NONE + 1; kind < CIPHER_KINDS; kind++) {
            if (wire_is(name, cipher_name(kind)))
                return kind == CIPHER_CHACHA20 || wire_list_has(macs, MAC) ? kind : CIPHER_NONE;
        }
    }
    return CIPHER_NONE;
}

static bool begins_with(struct wire_text names, const char *first)
{
    struct wire_text name;
    return wire_next_name(&names, &name) && wire_is(name, first);
}

static void hash_text(struct hash *hash, const void *text, size_t bytes)
{
    uint8_t length[4];
    wire_store(length, (uint32_t)bytes);
    hash_add(hash, length, sizeof length);
    hash_add(hash, text, bytes);
}

static void hash_proposals(struct ssh *ssh, struct wire_text theirs)
{
    uint8_t ours[PROPOSAL_BYTES_MAX] = {MESSAGE_KEXINIT};
    struct wire_writer writer = {.at = ours + 1, .end = ours + sizeof ours};
    put_proposal(ssh, &writer);
    hash_begin(&ssh->hash, methods[ssh->method].hash);
    hash_text(&ssh->hash, ssh->greeting, ssh->greeting_bytes);
    hash_text(&ssh->hash, ssh_greeting, strlen(ssh_greeting));
    hash_text(&ssh->hash, theirs.at, theirs.bytes);
    hash_text(&ssh->hash, ours, (size_t)(writer.at - ours));
}

void exchange_take_proposal(struct ssh *ssh, struct wire_text payload)
{
    if (ssh->exchange == EXCHANGE_NONE)
        exchange_begin(ssh);
    if (ssh->exchange != EXCHANGE_ASKED || payload.bytes < 17) {
        ssh_fail(ssh, "a key exchange began during another one");
        return;
    }
    struct wire_reader reader = wire_reader(payload.at + 17, payload.bytes - 17);
    struct wire_text names = wire_take_text(&reader), host_keys = wire_take_text(&reader);
    struct wire_text ciphers_in = wire_take_text(&reader), ciphers_out = wire_take_text(&reader);
    struct wire_text macs_in = wire_take_text(&reader), macs_out = wire_take_text(&reader);
    for (int i = 0; i < 4; i++) /* compressions, languages */
        (void)wire_take_text(&reader);
    bool guesses = wire_take_flag(&reader);
    if (reader.bad) {
        ssh_fail(ssh, "a proposal for keys is malformed");
        return;
    }
    ssh->cipher_in = choose_cipher(ciphers_in, macs_in);
    ssh->cipher_out = choose_cipher(ciphers_out, macs_out);
    if (!choose_method(ssh, names) || !wire_list_has(host_keys, HOST_KEY_KIND) ||
        ssh->cipher_in == CIPHER_NONE || ssh->cipher_out == CIPHER_NONE) {
        ssh_fail(ssh, "no common algorithms: needed are curve25519-sha256 or a newer exchange, "
                      "ssh-ed25519 as the host's key, and chacha20-poly1305@openssh.com, or "
                      "aes128-ctr or aes256-ctr with " MAC);
        return;
    }
    if (ssh->session_id_bytes == 0) {
        ssh->strict = wire_list_has(names, STRICT_CLIENT);
        ssh->asks_ext_info = wire_list_has(names, "ext-info-c");
        if (ssh->strict && ssh->in.sequence != 1) {
            ssh_fail(ssh, "something else came before the first exchange of keys");
            return;
        }
    }
    ssh->skips_guess =
        guesses && !(begins_with(names, methods[0].name) && begins_with(host_keys, HOST_KEY_KIND));
    hash_proposals(ssh, payload);
    ssh->exchange = EXCHANGE_AGREED;
}

/* --- Keys ------------------------------------------------------------------------------------- */

#define SECRET_BYTES_MAX (4u + 1u + HASH_DIGEST_BYTES_MAX)

/* The shared secret as the hashes take it. */
struct secret {
    uint8_t text[SECRET_BYTES_MAX];
    size_t bytes;
};

/* A positive number without leading zeros. */
static void put_secret_number(struct secret *secret, const uint8_t number[CURVE_BYTES])
{
    size_t zeros = 0;
    while (zeros < CURVE_BYTES && number[zeros] == 0)
        zeros++;
    size_t bytes = CURVE_BYTES - zeros, sign = bytes > 0 && (number[zeros] & 0x80) != 0;
    wire_store(secret->text, (uint32_t)(sign + bytes));
    secret->text[4] = 0;
    memcpy(secret->text + 4 + sign, number + zeros, bytes);
    secret->bytes = 4 + sign + bytes;
}

/* Answer the client's public keys. False: they are none. */
static bool agree(const struct method *method, const uint8_t *theirs, uint8_t *ours,
                  struct secret *secret)
{
    uint8_t scalar[CURVE_BYTES], both[KEM_SECRET_BYTES + CURVE_BYTES],
        digest[HASH_DIGEST_BYTES_MAX];
    uint8_t *curve = both + KEM_SECRET_BYTES;
    randombytes_buf(scalar, sizeof scalar);
    bool good = crypto_scalarmult_base(ours + method->cipher_bytes, scalar) == 0 &&
                crypto_scalarmult(curve, scalar, theirs + method->public_bytes) == 0;
    if (good && method->encapsulate == NULL) {
        put_secret_number(secret, curve);
    } else if (good && (good = method->encapsulate(ours, both, theirs))) {
        struct hash hash;
        hash_begin(&hash, method->hash);
        hash_add(&hash, both, sizeof both);
        size_t bytes = hash_digest(&hash, digest);
        wire_store(secret->text, (uint32_t)bytes);
        memcpy(secret->text + 4, digest, bytes);
        secret->bytes = 4 + bytes;
        sodium_memzero(&hash, sizeof hash);
    }
    sodium_memzero(scalar, sizeof scalar);
    sodium_memzero(both, sizeof both);
    sodium_memzero(digest, sizeof digest);
    return good;
}

/* RFC 4253, section 7.2. */
static void derive_key(const struct ssh *ssh, char letter, const struct secret *secret,
                       const uint8_t *exchange_hash, uint8_t *key, size_t key_bytes)
{
    uint8_t whole[CIPHER_KEY_BYTES];
    enum hash_kind kind = methods[ssh->method].hash;
    uint8_t digest[HASH_DIGEST_BYTES_MAX];
    size_t filled = 0, digest_bytes = hash_digest_bytes(kind);
    while (filled < key_bytes) {
        struct hash hash;
        hash_begin(&hash, kind);
        hash_add(&hash, secret->text, secret->bytes);
        hash_add(&hash, exchange_hash, digest_bytes);
        if (filled == 0) {
            hash_add(&hash, &letter, 1);
            hash_add(&hash, ssh->session_id, ssh->session_id_bytes);
        } else {
            hash_add(&hash, whole, filled);
        }
        (void)hash_digest(&hash, digest);
        memcpy(whole + filled, digest, digest_bytes);
        filled += digest_bytes;
        sodium_memzero(&hash, sizeof hash);
    }
    memcpy(key, whole, key_bytes);
    sodium_memzero(whole, sizeof whole);
    sodium_memzero(digest, sizeof digest);
}

static_assert(CIPHER_KEY_BYTES % 32 == 0 && CIPHER_KEY_BYTES % 64 == 0, "whole digests fit");

/* Derive one direction's IV, encryption key and MAC key, labelled by `letters`. */
static void derive_cipher(const struct ssh *ssh, enum cipher_kind kind, const char letters[3],
                          const struct secret *secret, const uint8_t *exchange_hash,
                          struct cipher *cipher)
{
    cipher->kind = kind;
    derive_key(ssh, letters[0], secret, exchange_hash, cipher->counter, sizeof cipher->counter);
    derive_key(ssh, letters[1], secret, exchange_hash, cipher->key, sizeof cipher->key);
    derive_key(ssh, letters[2], secret, exchange_hash, cipher->mac_key, sizeof cipher->mac_key);
}

static void put_pair(struct wire_writer *writer, const void *data, size_t bytes)
{
    wire_put_number(writer, (uint32_t)(4 + strlen(HOST_KEY_KIND) + 4 + bytes));
    wire_put_word(writer, HOST_KEY_KIND);
    wire_put_text(writer, data, bytes);
}

static void report_extensions(struct ssh *ssh)
{
    struct wire_writer *writer = message_begin(ssh, MESSAGE_EXT_INFO);
    wire_put_number(writer, 1);
    wire_put_word(writer, "server-sig-algs");
    signature_put_algorithms(writer);
    message_end(ssh);
}

/* Our keys are new from the packet behind NEWKEYS on; the client's when its own NEWKEYS comes. */
static void use_keys(struct ssh *ssh, const struct secret *secret, const uint8_t *exchange_hash)
{
    bool first = ssh->session_id_bytes == 0;
    if (first) {
        ssh->session_id_bytes = hash_digest_bytes(methods[ssh->method].hash);
        memcpy(ssh->session_id, exchange_hash, ssh->session_id_bytes);
    }
    (void)message_begin(ssh, MESSAGE_NEWKEYS);
    message_end(ssh);
    derive_cipher(ssh, ssh->cipher_in, "ACE", secret, exchange_hash, &ssh->next_in);
    derive_cipher(ssh, ssh->cipher_out, "BDF", secret, exchange_hash, &ssh->out.cipher);
    ssh->out.packets = 0;
    ssh->out.bytes = 0;
    if (ssh->strict)
        ssh->out.sequence = 0;
    ssh->exchange = EXCHANGE_REPLIED;
    if (first && ssh->asks_ext_info)
        report_extensions(ssh);
}

void exchange_take_key(struct ssh *ssh, struct wire_reader *reader)
{
    const struct method *method = &methods[ssh->method];
    struct wire_text theirs = wire_take_text(reader);
    uint8_t ours[KEM_MLKEM768_CIPHER_BYTES + CURVE_BYTES], host_key[128];
    uint8_t exchange_hash[HASH_DIGEST_BYTES_MAX], signature[64];
    struct secret secret;
    if (ssh->exchange == EXCHANGE_AGREED && ssh->skips_guess) {
        ssh->skips_guess = false;
        return;
    }
    if (ssh->exchange != EXCHANGE_AGREED || reader->bad ||
        theirs.bytes != method->public_bytes + CURVE_BYTES ||
        !agree(method, theirs.at, ours, &secret)) {
        ssh_fail(ssh, "the client's part of the exchange of keys is no key");
        return;
    }
    struct wire_writer writer = {.at = host_key, .end = host_key + sizeof host_key};
    put_pair(&writer, ssh->host_key + 32, 32);
    size_t ours_bytes = method->cipher_bytes + CURVE_BYTES;
    hash_add(&ssh->hash, host_key, (size_t)(writer.at - host_key));
    hash_text(&ssh->hash, theirs.at, theirs.bytes);
    hash_text(&ssh->hash, ours, ours_bytes);
    hash_add(&ssh->hash, secret.text, secret.bytes);
    size_t hash_bytes = hash_digest(&ssh->hash, exchange_hash);
    (void)crypto_sign_detached(signature, NULL, exchange_hash, hash_bytes, ssh->host_key);

    struct wire_writer *reply = message_begin(ssh, MESSAGE_KEX_REPLY);
    put_pair(reply, ssh->host_key + 32, 32);
    wire_put_text(reply, ours, ours_bytes);
    put_pair(reply, signature, sizeof signature);
    message_end(ssh);
    use_keys(ssh, &secret, exchange_hash);
    sodium_memzero(&secret, sizeof secret);
    sodium_memzero(&ssh->hash, sizeof ssh->hash);
}

void exchange_take_new_keys(struct ssh *ssh)
{
    if (ssh->exchange != EXCHANGE_REPLIED) {
        ssh_fail(ssh, "new keys came without an exchange");
        return;
    }
    ssh->in.cipher = ssh->next_in;
    sodium_memzero(&ssh->next_in, sizeof ssh->next_in);
    ssh->in.packets = 0;
    ssh->in.bytes = 0;
    if (ssh->strict)
        ssh->in.sequence = 0;
    ssh->exchange = EXCHANGE_NONE;
    channels_report_writable(ssh);
}
