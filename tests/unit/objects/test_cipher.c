/* objects/ssh/cipher.h: AES in counter mode by the vectors of NIST SP 800-38A (F.5), and packets. */
#include <string.h>

#include <sodium.h>

#include "objects/ssh/cipher.h"
#include "objects/ssh/wire.h"
#include "tests/unit/support/test.h"

static const char plain[] = "6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51"
                            "30c81c46a35ce411e5fbc1191a0a52eff69f2445df4f9b17ad2b417be66c3710";
static const char counter[] = "f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff";

static size_t from_hex(const char *text, uint8_t *bytes)
{
    size_t count = 0;
    assert_int_equal(sodium_hex2bin(bytes, 128, text, strlen(text), NULL, &count, NULL), 0);
    return count;
}

static void check_vector(enum cipher_kind kind, const char *key, const char *sealed)
{
    struct cipher cipher = {.kind = kind};
    uint8_t packet[128 + CIPHER_TAG_BYTES_MAX], expected[128], clear[128];
    (void)from_hex(key, cipher.key);
    (void)from_hex(counter, cipher.counter);
    size_t bytes = from_hex(plain, clear);
    assert_int_equal(from_hex(sealed, expected), bytes);
    memcpy(packet, clear, bytes);
    struct cipher theirs = cipher;
    cipher_encrypt(&cipher, 7, packet, bytes);
    assert_memory_equal(packet, expected, bytes);
    assert_int_equal(cipher_peek_length(&theirs, 7, packet), wire_load(clear));
    assert_true(cipher_open(&theirs, 7, packet, bytes));
    assert_memory_equal(packet, clear, bytes);
}

TEST(test_cipher_aes_gives_what_its_vectors_say)
{
    check_vector(CIPHER_AES128, "2b7e151628aed2a6abf7158809cf4f3c",
                 "874d6191b620e3261bef6864990db6ce9806f66b7970fdff8617187bb9fffdff"
                 "5ae4df3edbd5d35e5b4f09020db03eab1e031dda2fbe03d1792170a0f3009cee");
    check_vector(CIPHER_AES256, "603deb1015ca71be2b73aef0857d77811f352c073b6108d72d9810a30914dff4",
                 "601ec313775789a5b7a7f504bbf3d228f443e3ca4d62b59aca84e990cacaf5c5"
                 "2b0930daa23de94ce87017ba2d84988ddfc9c58db67aada613c2dd08457941a6");
}

/* RFC 4231, test case 2, where the key is shorter: HMAC fills it up with zeros. */
TEST(test_cipher_aes_tags_are_of_the_count_and_the_packet)
{
    static const char text[24] = " do ya want for nothing?";
    struct cipher cipher = {.kind = CIPHER_AES128, .mac_key = "Jefe"};
    uint8_t expected[32], packet[24 + CIPHER_TAG_BYTES_MAX];
    (void)from_hex("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843", expected);
    memcpy(packet, text, sizeof text);
    cipher_encrypt(&cipher, wire_load((const uint8_t *)"what"), packet, 24);
    assert_memory_equal(packet + 24, expected, 32);
}

/* All 128 bits of the counter are counted, also where a packet lies across a carry. */
TEST(test_cipher_aes_counter_carries)
{
    struct cipher whole = {.kind = CIPHER_AES128}, parts;
    uint8_t one[64 + CIPHER_TAG_BYTES_MAX] = {0}, other[64 + CIPHER_TAG_BYTES_MAX] = {0};
    memset(whole.counter + 4, 0xff, 12);
    parts = whole;
    cipher_encrypt(&whole, 0, one, 64);
    for (size_t at = 0; at < 64; at += 16) {
        uint8_t block[16 + CIPHER_TAG_BYTES_MAX] = {0};
        cipher_encrypt(&parts, 0, block, 16);
        memcpy(other + at, block, 16);
    }
    assert_memory_equal(one, other, 64);
    assert_memory_equal(whole.counter, parts.counter, 16);
    assert_int_equal(whole.counter[3], 1);
    assert_int_equal(whole.counter[15], 3);
}

TEST(test_cipher_altered_packet_is_refused)
{
    for (enum cipher_kind kind = CIPHER_CHACHA20; kind < CIPHER_KINDS; kind++) {
        for (size_t at = 0; at < 32 + CIPHER_TAG_BYTES_MAX; at++) {
            struct cipher ours = {.kind = kind, .key = {1}, .mac_key = {2}}, theirs = ours;
            uint8_t packet[32 + CIPHER_TAG_BYTES_MAX] = {0, 0, 0, 28, 4};
            if (at >= 32 + cipher_tag_bytes(&ours))
                continue;
            cipher_encrypt(&ours, 5, packet, 32);
            packet[at] ^= 0x10;
            assert_false(cipher_open(&theirs, 5, packet, 32));
        }
    }
}

TEST(test_cipher_padding_makes_whole_blocks)
{
    for (enum cipher_kind kind = CIPHER_NONE; kind < CIPHER_KINDS; kind++) {
        struct cipher cipher = {.kind = kind};
        for (size_t bytes = 1; bytes < 100; bytes++) {
            size_t padding = cipher_padding_bytes(&cipher, bytes);
            assert_in_range(padding, 4, CIPHER_PADDING_BYTES_MAX);
            size_t counted = (kind == CIPHER_CHACHA20 ? 1 : 5) + bytes + padding;
            assert_int_equal(counted % (kind >= CIPHER_AES128 ? 16 : 8), 0);
        }
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
