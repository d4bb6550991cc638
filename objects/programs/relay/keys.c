#include "objects/programs/relay/keys.h"

#include <sodium.h>
#include <string.h>
#include <sys/random.h>

#include "include/check.h"

static void fill(void *context, void *data, size_t bytes)
{
    (void)context;
    keys_random(data, bytes);
}

const struct machine keys_machine = {.entropy = fill};

void keys_random(void *data, size_t bytes)
{
    const ssize_t got = getrandom(data, bytes, 0);
    CHECK(got == (ssize_t)bytes);
}

uint64_t keys_random_number(void)
{
    uint64_t number;
    keys_random(&number, sizeof number);
    return number | 1;
}

void keys_digest(const uint8_t *key, const void *data, size_t bytes, uint8_t digest[DIGEST_BYTES])
{
    (void)crypto_generichash(digest, DIGEST_BYTES, data, bytes, key,
                             key == NULL ? 0 : DIGEST_BYTES);
}

char *hex_format(const void *data, size_t bytes, char *text)
{
    return sodium_bin2hex(text, 2 * bytes + 1, data, bytes);
}

bool hex_parse(const char *text, void *data, size_t bytes)
{
    static const char digits[] = "0123456789abcdef";
    uint8_t *to = data;
    if (strspn(text, digits) != 2 * bytes || text[2 * bytes] != 0)
        return false;
    for (size_t i = 0; i < bytes; i++)
        to[i] = (uint8_t)((strchr(digits, text[2 * i]) - digits) << 4 |
                          (strchr(digits, text[2 * i + 1]) - digits));
    return true;
}

bool token_parse(const char *text, struct token *token)
{
    const size_t prefix = strlen(RELAY_TOKEN_PREFIX);
    return strncmp(text, RELAY_TOKEN_PREFIX, prefix) == 0 &&
           hex_parse(text + prefix, token, sizeof *token);
}
