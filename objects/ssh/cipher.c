#include "objects/ssh/cipher.h"

#include <string.h>

#include <bearssl_block.h>
#include <sodium.h>

#include "objects/ssh/wire.h"

#define BLOCK_BYTES 8u /* in the clear and with chacha20 */
#define AES_BLOCK_BYTES 16u
#define PADDING_BYTES_MIN 4u

const char *cipher_name(enum cipher_kind kind)
{
    static const char *const names[CIPHER_KINDS] = {[CIPHER_CHACHA20] =
                                                        "chacha20-poly1305@openssh.com",
                                                    [CIPHER_AES128] = "aes128-ctr",
                                                    [CIPHER_AES256] = "aes256-ctr"};
    return names[kind];
}

static bool is_aes(const struct cipher *cipher)
{
    return cipher->kind == CIPHER_AES128 || cipher->kind == CIPHER_AES256;
}

size_t cipher_tag_bytes(const struct cipher *cipher)
{
    return cipher->kind == CIPHER_NONE       ? 0
           : cipher->kind == CIPHER_CHACHA20 ? crypto_onetimeauth_BYTES
                                             : crypto_auth_hmacsha256_BYTES;
}

/* Packets are whole blocks; with chacha20 their length does not count to them. */
size_t cipher_padding_bytes(const struct cipher *cipher, size_t message_bytes)
{
    size_t block = is_aes(cipher) ? AES_BLOCK_BYTES : BLOCK_BYTES;
    size_t counted = (cipher->kind == CIPHER_CHACHA20 ? 1 : 5) + message_bytes;
    size_t padding = block - counted % block;
    return padding < PADDING_BYTES_MIN ? padding + block : padding;
}

/* --- chacha20-poly1305@openssh.com: one key hides the length, another one the rest --------------- */

struct nonce {
    uint8_t bytes[8];
};

static struct nonce nonce_of(uint32_t sequence)
{
    struct nonce nonce = {{0}};
    wire_store(nonce.bytes + 4, sequence);
    return nonce;
}

static void chacha_hide_length(const struct cipher *cipher, uint32_t sequence, uint8_t length[4])
{
    struct nonce nonce = nonce_of(sequence);
    (void)crypto_stream_chacha20_xor(length, length, 4, nonce.bytes, cipher->key + 32);
}

static void chacha_hide_rest(const struct cipher *cipher, uint32_t sequence, uint8_t *data,
                             size_t bytes)
{
    struct nonce nonce = nonce_of(sequence);
    (void)crypto_stream_chacha20_xor_ic(data, data, bytes, nonce.bytes, 1, cipher->key);
}

static void chacha_tag_key(const struct cipher *cipher, uint32_t sequence, uint8_t key[32])
{
    struct nonce nonce = nonce_of(sequence);
    (void)crypto_stream_chacha20(key, 32, nonce.bytes, cipher->key);
}

static void chacha_encrypt(const struct cipher *cipher, uint32_t sequence, uint8_t *packet,
                           size_t bytes)
{
    uint8_t key[32];
    chacha_hide_length(cipher, sequence, packet);
    chacha_hide_rest(cipher, sequence, packet + 4, bytes - 4);
    chacha_tag_key(cipher, sequence, key);
    (void)crypto_onetimeauth(packet + bytes, packet, bytes, key);
}

static bool chacha_open(const struct cipher *cipher, uint32_t sequence, uint8_t *packet,
                        size_t bytes)
{
    uint8_t key[32];
    chacha_tag_key(cipher, sequence, key);
    if (crypto_onetimeauth_verify(packet + bytes, packet, bytes, key) != 0)
        return false;
    chacha_hide_length(cipher, sequence, packet);
    chacha_hide_rest(cipher, sequence, packet + 4, bytes - 4);
    return true;
}

/* --- AES in counter mode: the tag is of the packet in the clear ---------------------------------- */

/* All 128 bits are counted; the library counts the last 32. */
static void advance(uint8_t counter[16], size_t blocks)
{
    uint64_t sum = blocks;
    for (int i = 15; i >= 0 && sum > 0; i--) {
        sum += counter[i];
        counter[i] = (uint8_t)sum;
        sum >>= 8;
    }
}

/* Hide, or show again, what stands from `counter` on, which is then that of what follows. */
static void aes_hide(const struct cipher *cipher, uint8_t counter[16], uint8_t *data, size_t bytes)
{
    br_aes_ct64_ctr_keys keys;
    br_aes_ct64_ctr_init(&keys, cipher->key, cipher->kind == CIPHER_AES128 ? 16 : 32);
    while (bytes > 0) {
        uint32_t low = wire_load(counter + 12);
        uint64_t left = ((1ull << 32) - low) * AES_BLOCK_BYTES;
        size_t part = bytes < left ? bytes : (size_t)left;
        (void)br_aes_ct64_ctr_run(&keys, counter, low, data, part);
        advance(counter, (part + AES_BLOCK_BYTES - 1) / AES_BLOCK_BYTES);
        data += part;
        bytes -= part;
    }
    sodium_memzero(&keys, sizeof keys);
}

static void aes_tag(const struct cipher *cipher, uint32_t sequence, const uint8_t *packet,
                    size_t bytes, uint8_t tag[CIPHER_TAG_BYTES_MAX])
{
    crypto_auth_hmacsha256_state state;
    uint8_t number[4];
    wire_store(number, sequence);
    (void)crypto_auth_hmacsha256_init(&state, cipher->mac_key, sizeof cipher->mac_key);
    (void)crypto_auth_hmacsha256_update(&state, number, sizeof number);
    (void)crypto_auth_hmacsha256_update(&state, packet, bytes);
    (void)crypto_auth_hmacsha256_final(&state, tag);
    sodium_memzero(&state, sizeof state);
}

static bool aes_open(struct cipher *cipher, uint32_t sequence, uint8_t *packet, size_t bytes)
{
    uint8_t tag[CIPHER_TAG_BYTES_MAX];
    if (bytes % AES_BLOCK_BYTES != 0)
        return false;
    aes_hide(cipher, cipher->counter, packet, bytes);
    aes_tag(cipher, sequence, packet, bytes, tag);
    return sodium_memcmp(tag, packet + bytes, sizeof tag) == 0;
}

/* --- Packets ------------------------------------------------------------------------------------- */

void cipher_encrypt(struct cipher *cipher, uint32_t sequence, uint8_t *packet, size_t bytes)
{
    if (cipher->kind == CIPHER_CHACHA20) {
        chacha_encrypt(cipher, sequence, packet, bytes);
    } else if (is_aes(cipher)) {
        aes_tag(cipher, sequence, packet, bytes, packet + bytes);
        aes_hide(cipher, cipher->counter, packet, bytes);
    }
}

uint32_t cipher_peek_length(const struct cipher *cipher, uint32_t sequence, const uint8_t head[4])
{
    uint8_t length[4], counter[16];
    memcpy(length, head, sizeof length);
    memcpy(counter, cipher->counter, sizeof counter);
    if (cipher->kind == CIPHER_CHACHA20)
        chacha_hide_length(cipher, sequence, length);
    else if (is_aes(cipher))
        aes_hide(cipher, counter, length, sizeof length);
    return wire_load(length);
}

bool cipher_open(struct cipher *cipher, uint32_t sequence, uint8_t *packet, size_t bytes)
{
    if (cipher->kind == CIPHER_CHACHA20)
        return chacha_open(cipher, sequence, packet, bytes);
    return !is_aes(cipher) || aes_open(cipher, sequence, packet, bytes);
}
