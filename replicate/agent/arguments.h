/* The arguments of requests (include/agent/agent.h). The command uses the last two functions
 * too. */
#ifndef EIDOLON_REPLICATE_AGENT_ARGUMENTS_H
#define EIDOLON_REPLICATE_AGENT_ARGUMENTS_H

#include "include/disk/boot_network.h"

/* Parse a decimal number up to `max`. Advance *text past it, and past the space before another
 * word. */
bool builtin_take_number(const char **text, uint64_t max, uint64_t *number);

/* These parse all of `text`: a number, and exactly `bytes` bytes. */
bool builtin_parse_number(const char *text, uint64_t max, uint64_t *number);
bool builtin_parse_hex(const char *text, uint8_t *data, size_t bytes);

/* Parse ID:ADDRESS/PREFIX or `none`, for a world with this address, netmask (host byte order) and
 * resolver. Returns NULL, or what is wrong and what to do. */
const char *builtin_parse_vlan(const char *text, const uint8_t world_address[4],
                               uint32_t world_netmask, const uint8_t resolver[4],
                               struct vlan *vlan);

/* The argument of `agent has-keys` for this encryption key. */
enum { BUILTIN_KEY_DIGEST_DIGITS = 32 };
void builtin_key_digest(const uint8_t key[32], char digest[BUILTIN_KEY_DIGEST_DIGITS + 1]);

#endif
