/* objects/ssh/signature.h: signatures of OpenSSH and OpenSSL are valid, and no others. */
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "objects/ssh/signature.h"
#include "objects/ssh/wire.h"
#include "tests/unit/support/random_set_up.h"
#include "tests/unit/support/ssh_signatures.h"
#include "tests/unit/support/test.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

struct bytes {
    uint8_t *at; /* exactly as long, for the sanitizer */
    size_t count;
};

struct proof {
    struct bytes key, message, signature;
    char algorithm[64];
};

static struct bytes copy_of(const uint8_t *data, size_t count)
{
    struct bytes copy = {malloc(count > 0 ? count : 1), count};
    if (copy.at == NULL) {
        abort();
    }
    memcpy(copy.at, data, count);
    return copy;
}

static struct bytes decode(const char *text)
{
    uint8_t data[4096];
    size_t count;
    assert_int_equal(sodium_base642bin(data, sizeof data, text, strlen(text), NULL, &count, NULL,
                                       sodium_base64_VARIANT_ORIGINAL),
                     0);
    return copy_of(data, count);
}

static struct proof proof_of(const struct ssh_signature *made)
{
    struct proof proof = {decode(made->key), decode(made->message), decode(made->signature), ""};
    struct wire_reader reader = wire_reader(proof.signature.at, proof.signature.count);
    struct wire_text algorithm = wire_take_text(&reader);
    assert_true(algorithm.bytes < sizeof proof.algorithm);
    memcpy(proof.algorithm, algorithm.at, algorithm.bytes);
    return proof;
}

static void forget(struct proof *proof)
{
    free(proof->key.at);
    free(proof->message.at);
    free(proof->signature.at);
}

static bool is_valid(const struct proof *proof)
{
    return signature_valid(proof->key.at, proof->key.count, proof->algorithm,
                           strlen(proof->algorithm), proof->signature.at, proof->signature.count,
                           proof->message.at, proof->message.count);
}

TEST(test_signature_of_each_algorithm_is_valid)
{
    for (size_t i = 0; i < COUNT(signatures_good); i++) {
        struct proof proof = proof_of(&signatures_good[i]);
        print_message("%s: %s\n", signatures_good[i].name, proof.algorithm);
        assert_true(signature_algorithm_known(proof.algorithm, strlen(proof.algorithm)));
        assert_true(signature_key_valid(proof.key.at, proof.key.count));
        assert_true(is_valid(&proof));
        forget(&proof);
    }
}

/* One bit of one byte, of each part in turn; steps that have no common factor with how things lie. */
static void assert_no_change_is_valid(struct proof *proof, struct bytes part, size_t step)
{
    for (size_t at = 0; at < part.count; at += step) {
        part.at[at] ^= 0x10;
        assert_false(is_valid(proof));
        part.at[at] ^= 0x10;
    }
}

TEST(test_signature_changed_anywhere_is_not_valid)
{
    for (size_t i = 0; i < COUNT(signatures_good); i++) {
        struct proof proof = proof_of(&signatures_good[i]);
        size_t step = proof.key.count > 1000 ? 211 : 7;
        assert_no_change_is_valid(&proof, proof.message, step);
        assert_no_change_is_valid(&proof, proof.signature, step);
        assert_no_change_is_valid(&proof, proof.key, step);
        assert_true(is_valid(&proof));
        forget(&proof);
    }
}

TEST(test_signature_cut_anywhere_is_not_valid)
{
    for (size_t i = 0; i < COUNT(signatures_good); i++) {
        struct proof whole = proof_of(&signatures_good[i]), cut = whole;
        size_t step = whole.key.count > 1000 ? 97 : 1;
        for (size_t count = 0; count < whole.key.count; count += step) {
            cut.key = copy_of(whole.key.at, count);
            assert_false(signature_key_valid(cut.key.at, count));
            assert_false(is_valid(&cut));
            free(cut.key.at);
        }
        cut.key = whole.key;
        for (size_t count = 0; count < whole.signature.count; count += step) {
            cut.signature = copy_of(whole.signature.at, count);
            assert_false(is_valid(&cut));
            free(cut.signature.at);
        }
        forget(&whole);
    }
}

TEST(test_signature_by_another_algorithm_than_asked_for_is_not_valid)
{
    for (size_t i = 0; i < COUNT(signatures_good); i++) {
        struct proof proof = proof_of(&signatures_good[i]);
        for (size_t j = 0; j < COUNT(signatures_good); j++) {
            struct proof other = proof_of(&signatures_good[j]);
            if (strcmp(proof.algorithm, other.algorithm) != 0) {
                struct proof mixed = proof;
                memcpy(mixed.algorithm, other.algorithm, sizeof mixed.algorithm);
                assert_false(is_valid(&mixed));
            }
            forget(&other);
        }
        forget(&proof);
    }
}

TEST(test_signature_that_a_rule_forbids_is_not_valid)
{
    for (size_t i = 0; i < COUNT(signatures_refused); i++) {
        struct proof proof = proof_of(&signatures_refused[i]);
        print_message("%s\n", signatures_refused[i].name);
        assert_false(is_valid(&proof));
        forget(&proof);
    }
}

TEST(test_algorithm_that_is_old_or_cut_is_not_known)
{
    const char *const names[] = {"ssh-rsa",      "ssh-dss", "ssh-ed2551",
                                 "ssh-ed25519x", "",        "rsa-sha2-"};
    for (size_t i = 0; i < COUNT(names); i++) {
        assert_false(signature_algorithm_known(names[i], strlen(names[i])));
    }
}

int main(void)
{
    return tests_run(test_random_set_up, NULL);
}
