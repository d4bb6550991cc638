/* Packet encryption (RFC 4253, section 6): chacha20-poly1305@openssh.com, which OpenSSH prefers, or
 * for other clients AES-CTR (RFC 4344) with HMAC-SHA-256 (RFC 6668). No I/O.
 *
 * A packet is a 4-byte length, the padding length, the payload and the padding. Its authentication
 * tag follows it. */
#ifndef OBJECTS_SSH_CIPHER_H
#define OBJECTS_SSH_CIPHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum cipher_kind { CIPHER_NONE, CIPHER_CHACHA20, CIPHER_AES128, CIPHER_AES256, CIPHER_KINDS };

#define CIPHER_KEY_BYTES 64u /* the longest; shorter keys use a prefix */
#define CIPHER_TAG_BYTES_MAX 32u
#define CIPHER_PADDING_BYTES_MAX 19u

/* One direction of a connection. */
struct cipher {
    enum cipher_kind kind; /* NONE: packets are in the clear, and have no tag */
    uint8_t key[CIPHER_KEY_BYTES];
    uint8_t counter[16]; /* AES only: for the next block; starts as the IV */
    uint8_t mac_key[32]; /* AES only */
};

/* Return the name used in KEXINIT; NULL for CIPHER_NONE. */
const char *cipher_name(enum cipher_kind kind);

size_t cipher_tag_bytes(const struct cipher *cipher);
/* Return the padding that a payload of this size needs. */
size_t cipher_padding_bytes(const struct cipher *cipher, size_t message_bytes);

/* Encrypt a packet in place and append its tag. `bytes` includes the length field. The sequence
 * number must never repeat under one key. */
void cipher_encrypt(struct cipher *cipher, uint32_t sequence, uint8_t *packet, size_t bytes);

/* Decrypt a packet's length field. The result is not authenticated yet. */
uint32_t cipher_peek_length(const struct cipher *cipher, uint32_t sequence, const uint8_t head[4]);
/* Verify and decrypt a packet in place. False: the tag or the length is invalid. */
bool cipher_open(struct cipher *cipher, uint32_t sequence, uint8_t *packet, size_t bytes);

#endif
