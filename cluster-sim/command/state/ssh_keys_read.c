#include "cluster-sim/command/state/ssh_keys.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "cluster-sim/command/base/file.h"

#define BEGIN "-----BEGIN OPENSSH PRIVATE KEY-----\n"
#define END "-----END OPENSSH PRIVATE KEY-----"

/* What is left of a key file (PROTOCOL.key of OpenSSH); `wrong` once something did not fit. */
struct reader {
    const uint8_t *at;
    size_t left;
    bool wrong;
};

static const uint8_t *take(struct reader *reader, size_t bytes)
{
    static const uint8_t nothing[IDENTITY_SECRET_BYTES];
    if (reader->wrong || bytes > reader->left) {
        reader->wrong = true;
        return nothing;
    }
    const uint8_t *from = reader->at;
    reader->at += bytes;
    reader->left -= bytes;
    return from;
}

static uint32_t take_number(struct reader *reader)
{
    const uint8_t *from = take(reader, 4);
    return (uint32_t)from[0] << 24 | (uint32_t)from[1] << 16 | (uint32_t)from[2] << 8 | from[3];
}

static struct reader take_part(struct reader *reader)
{
    size_t bytes = take_number(reader);
    const uint8_t *from = take(reader, bytes);
    return (struct reader){from, reader->wrong ? 0 : bytes, reader->wrong};
}

static void take_word(struct reader *reader, const char *expected)
{
    struct reader word = take_part(reader);
    reader->wrong |= word.left != strlen(expected) || memcmp(word.at, expected, word.left) != 0;
}

/* Its secret part begins with the seed. */
static bool parse_key(struct reader reader, struct identity *owner)
{
    static const char heading[] = "openssh-key-v1";
    reader.wrong |= memcmp(take(&reader, sizeof heading), heading, sizeof heading) != 0;
    take_word(&reader, "none"); /* no cipher, so no passphrase */
    take_word(&reader, "none");
    take_word(&reader, "");
    reader.wrong |= take_number(&reader) != 1;
    (void)take_part(&reader);
    struct reader secret = take_part(&reader);
    uint32_t first = take_number(&secret), second = take_number(&secret);
    secret.wrong |= first != second;
    take_word(&secret, "ssh-ed25519");
    struct reader public_key = take_part(&secret), pair = take_part(&secret);
    return !secret.wrong && public_key.left == IDENTITY_PUBLIC_BYTES &&
           pair.left == IDENTITY_SECRET_BYTES &&
           identity_from_pinned_seed(owner, pair.at, public_key.at) == STATUS_OK;
}

int ssh_keys_read_owner(struct identity *owner)
{
    return ssh_keys_read_private(SSH_OWNER_FILE, owner);
}

int ssh_keys_read_private(const char *path, struct identity *out)
{
    char text[SSH_KEY_FILE_BYTES_MAX];
    uint8_t key[SSH_KEY_FILE_BYTES_MAX];
    size_t bytes = 0;
    int error = file_read(path, text, sizeof text, NULL);
    if (error == 0) {
        char *end = strstr(text, END);
        bool read = strncmp(text, BEGIN, sizeof BEGIN - 1) == 0 && end != NULL &&
                    sodium_base642bin(key, sizeof key, text + sizeof BEGIN - 1,
                                      (size_t)(end - text) - (sizeof BEGIN - 1), "\r\n", &bytes,
                                      NULL, sodium_base64_VARIANT_ORIGINAL) == 0;
        error = read && parse_key((struct reader){key, bytes, false}, out) ? 0 : EINVAL;
    }
    sodium_memzero(text, sizeof text);
    sodium_memzero(key, sizeof key);
    return error;
}

int ssh_keys_read_public(const char *path, uint8_t key[32])
{
    static const char type[] = "ssh-ed25519 ";
    char text[SSH_KEY_FILE_BYTES_MAX];
    uint8_t blob[SSH_KEY_FILE_BYTES_MAX], point[crypto_scalarmult_BYTES];
    struct reader reader = {blob, 0, false};
    const int error = file_read(path, text, sizeof text, NULL);
    if (error != 0) {
        return error;
    }
    const char *digits = text + strlen(type), *rest = text + strcspn(text, "\n");
    if (strncmp(text, type, strlen(type)) != 0 || rest[strspn(rest, " \r\n")] != 0 ||
        sodium_base642bin(blob, sizeof blob, digits, strcspn(digits, " \t\r\n"), NULL, &reader.left,
                          NULL, sodium_base64_VARIANT_ORIGINAL) != 0) {
        return EINVAL;
    }
    take_word(&reader, "ssh-ed25519");
    const struct reader found = take_part(&reader);
    if (reader.left != 0 || found.left != IDENTITY_PUBLIC_BYTES ||
        crypto_sign_ed25519_pk_to_curve25519(point, found.at) != 0) {
        return EINVAL;
    }
    memcpy(key, found.at, IDENTITY_PUBLIC_BYTES);
    return 0;
}
