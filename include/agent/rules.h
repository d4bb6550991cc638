/* Rules of include/agent/agent.h that the host's agent and the built-in agent share. */
#ifndef EIDOLON_AGENT_RULES_H
#define EIDOLON_AGENT_RULES_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { AGENT_KEY_BYTES = 32, AGENT_REVOKED_KEYS_MAX = 64 };

/* The monitor's public key, and those that it replaced, the newest first. These are refused, so an
 * older copy of the cluster's directory cannot bring one back. Part of a disk format. */
struct agent_monitor_keys {
    uint32_t has_key, revoked_count;
    uint8_t key[AGENT_KEY_BYTES];
    uint8_t revoked[AGENT_REVOKED_KEYS_MAX][AGENT_KEY_BYTES];
};

/* The public key of `backup --follow` on another machine. Part of a disk format. */
struct agent_follow_key {
    uint32_t has_key, reserved;
    uint8_t key[AGENT_KEY_BYTES];
};

static inline bool agent_monitor_may_ask(const char *line)
{
    return strcmp(line, "status") == 0 || strcmp(line, "agent status") == 0 ||
           strncmp(line, "agent events ", 13) == 0 || strncmp(line, "agent log ", 10) == 0 ||
           strncmp(line, "roster get ", 11) == 0 || strcmp(line, "agent operation") == 0 ||
           strcmp(line, "agent members") == 0;
}

/* Only `site taken` changes the world. */
static inline bool agent_follow_key_may_ask(const char *line)
{
    return agent_monitor_may_ask(line) || strncmp(line, "agent disk ", 11) == 0 ||
           strcmp(line, "agent disk-keys") == 0 || strcmp(line, "agent settings all") == 0 ||
           strncmp(line, "keep-checkpoint ", 16) == 0 || strncmp(line, "agent follow ", 13) == 0 ||
           strcmp(line, "agent backup file") == 0 || strncmp(line, "site ", 5) == 0;
}

static inline bool agent_guest_may_ask(const char *line)
{
    return strcmp(line, "agent roster") == 0 || strcmp(line, "agent roster keep") == 0 ||
           strcmp(line, "agent roster propose") == 0;
}

/* Make `next` the follow key or the monitor's; NULL: none. Both share the list of revoked keys.
 * False: it is in that list, and nothing changes. */
static inline bool agent_key_replace(struct agent_monitor_keys *keys,
                                     struct agent_follow_key *follow, bool is_follow_key,
                                     const uint8_t *next)
{
    uint32_t *has_key = is_follow_key ? &follow->has_key : &keys->has_key;
    uint8_t *key = is_follow_key ? follow->key : keys->key;
    if (*has_key && next != NULL && memcmp(key, next, AGENT_KEY_BYTES) == 0) {
        return true;
    }
    for (uint32_t at = 0; next != NULL && at < keys->revoked_count; at++) {
        if (memcmp(keys->revoked[at], next, AGENT_KEY_BYTES) == 0) {
            return false;
        }
    }
    if (*has_key) {
        memmove(keys->revoked + 1, keys->revoked, sizeof keys->revoked - AGENT_KEY_BYTES);
        memcpy(keys->revoked[0], key, AGENT_KEY_BYTES);
        keys->revoked_count += keys->revoked_count < AGENT_REVOKED_KEYS_MAX;
    }
    *has_key = next != NULL;
    if (next != NULL) {
        memcpy(key, next, AGENT_KEY_BYTES);
    }
    return true;
}

/* NULL: there is none. */
static inline const uint8_t *agent_follow_key_of(const struct agent_follow_key *follow)
{
    return follow->has_key ? follow->key : NULL;
}

#endif
