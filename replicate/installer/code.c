#include "replicate/installer/code.h"

#include <sodium.h>
#include <string.h>

enum { GROUP_DIGITS = 4 };

static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

struct installer_code installer_code_generate(const uint8_t random[INSTALLER_CODE_DIGITS])
{
    struct installer_code code = {"0000-0000-0000-0000"};
    for (unsigned at = 0; at < INSTALLER_CODE_DIGITS; at++) {
        code.text[at + at / GROUP_DIGITS] = alphabet[random[at] % (sizeof alphabet - 1)];
    }
    return code;
}

static const char *find_digit(char typed)
{
    const int upper = typed >= 'a' && typed <= 'z' ? typed - 'a' + 'A' : typed;
    return strchr(alphabet, upper == 'O' ? '0' : upper == 'I' || upper == 'L' ? '1' : upper);
}

bool installer_code_parse(const char *typed, struct installer_code *code)
{
    uint8_t values[INSTALLER_CODE_DIGITS];
    unsigned count = 0;
    for (; *typed != '\0'; typed++) {
        if (*typed == '-' || *typed == ' ') {
            continue;
        }
        const char *digit = find_digit(*typed);
        if (digit == NULL || count == INSTALLER_CODE_DIGITS) {
            return false;
        }
        values[count++] = (uint8_t)(digit - alphabet);
    }
    if (count < INSTALLER_CODE_DIGITS) {
        return false;
    }
    *code = installer_code_generate(values);
    return true;
}

static void derive(const struct installer_code *code, bool is_client, struct identity *identity)
{
    const char *label = is_client ? "eidolon installer client" : "eidolon installer server";
    uint8_t seed[IDENTITY_SEED_BYTES];
    (void)crypto_generichash(seed, sizeof seed, (const uint8_t *)label, strlen(label),
                             (const uint8_t *)code->text, sizeof code->text - 1);
    identity_from_seed(identity, seed);
    sodium_memzero(seed, sizeof seed);
}

struct owner_link_config installer_code_link(const struct installer_code *code,
                                             enum owner_side side, struct identity *identity)
{
    struct owner_link_config link = {.side = side, .identity = identity, .node = 1};
    derive(code, side != OWNER_SIDE, identity);
    memcpy(link.peer_public_key, identity->public_key, sizeof link.peer_public_key);
    derive(code, side == OWNER_SIDE, identity);
    return link;
}
