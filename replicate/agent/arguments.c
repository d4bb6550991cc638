#include "replicate/agent/arguments.h"

#include <sodium.h>

#include "replicate/decimal.h"

enum { PREFIX_BITS_MIN = 8, PREFIX_BITS_MAX = 30 };

bool builtin_take_number(const char **text, uint64_t max, uint64_t *number)
{
    return decimal_take(text, max, ' ', number) ? **text != '\0'
                                                : decimal_take(text, max, '\0', number);
}

bool builtin_parse_number(const char *text, uint64_t max, uint64_t *number)
{
    return decimal_take(&text, max, '\0', number);
}

bool builtin_parse_hex(const char *text, uint8_t *data, size_t bytes)
{
    return strlen(text) == 2 * bytes &&
           sodium_hex2bin(data, bytes, text, 2 * bytes, NULL, NULL, NULL) == 0;
}

/* A unicast IPv4 address. Leading zeros are refused, as other programs read them as octal. */
static bool take_address(const char **text, char end, uint8_t address[4])
{
    const char ends[4] = {'.', '.', '.', end};
    for (unsigned at = 0; at < 4; at++) {
        uint64_t octet;
        if ((**text == '0' && (*text)[1] != ends[at]) ||
            !decimal_take(text, UINT8_MAX, ends[at], &octet)) {
            return false;
        }
        address[at] = (uint8_t)octet;
    }
    return address[0] != 0 && address[0] != 127 && address[0] < 224;
}

static bool parse_subnet(const char *text, struct vlan *vlan)
{
    uint64_t bits;
    if (!take_address(&text, '/', vlan->address) ||
        !builtin_parse_number(text, PREFIX_BITS_MAX, &bits) || bits < PREFIX_BITS_MIN) {
        return false;
    }
    vlan->prefix_bits = (uint8_t)bits;
    const uint32_t address = vlan_number_of(vlan->address);
    return (address & ~vlan_netmask(vlan)) != 0 && address != vlan_broadcast(vlan);
}

static bool overlaps(const struct vlan *vlan, const uint8_t address[4], uint32_t netmask)
{
    const uint32_t difference = vlan_number_of(address) ^ vlan_number_of(vlan->address);
    return (difference & netmask & vlan_netmask(vlan)) == 0;
}

const char *builtin_parse_vlan(const char *text, const uint8_t world_address[4],
                               uint32_t world_netmask, const uint8_t resolver[4], struct vlan *vlan)
{
    static const uint8_t internal[4] = {10, 77, 0, 0};
    const char *colon = strchr(text, ':');
    struct vlan found = {0};
    uint64_t id;
    if (strcmp(text, "none") == 0) {
        *vlan = found;
        return NULL;
    }
    if (colon == NULL || !parse_subnet(colon + 1, &found)) {
        return "give its id, a free IPv4 address on it and a prefix length of 8 to 30, as in "
               "20:192.168.20.5/24, or none";
    }
    if (!decimal_take(&text, VLAN_ID_MAX, ':', &id) || id == 0) {
        return "give an id from 1 to 4094";
    }
    found.id = (uint16_t)id;
    if (overlaps(&found, world_address, world_netmask)) {
        return "its subnet overlaps that of --world-address; choose another";
    }
    if (overlaps(&found, internal, 0xffff0000)) {
        return "its subnet overlaps 10.77.0.0/16, which nodes and containers use; choose another";
    }
    if (vlan_subnet_has(&found, resolver)) {
        return "its subnet contains the world's --resolver; choose another";
    }
    *vlan = found;
    return NULL;
}

void builtin_key_digest(const uint8_t key[32], char digest[BUILTIN_KEY_DIGEST_DIGITS + 1])
{
    static const uint8_t purpose[] = "key digest";
    uint8_t hash[BUILTIN_KEY_DIGEST_DIGITS / 2];
    (void)crypto_generichash(hash, sizeof hash, purpose, sizeof purpose, key, 32);
    sodium_bin2hex(digest, BUILTIN_KEY_DIGEST_DIGITS + 1, hash, sizeof hash);
}
