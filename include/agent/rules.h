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

static inline bool agent_monitor_may_ask(const char *line)
{
    return strcmp(line, "status") == 0 || strcmp(line, "agent status") == 0 ||
           strncmp(line, "agent events ", 13) == 0 || strncmp(line, "agent log ", 10) == 0 ||
           strncmp(line, "roster get ", 11) == 0 || strcmp(line, "agent operation") == 0 ||
           strcmp(line, "agent members") == 0;
}

static inline bool agent_guest_may_ask(const char *line)
{
    return strcmp(line, "agent roster") == 0 || strcmp(line, "agent roster keep") == 0 ||
           strcmp(line, "agent roster propose") == 0;
}

/* Make `next` the key; NULL: none. False: it was revoked, and nothing changes. */
static inline bool agent_monitor_replace(struct agent_monitor_keys *keys, const uint8_t *next)
{
    if (keys->has_key && next != NULL && memcmp(keys->key, next, AGENT_KEY_BYTES) == 0) {
        return true;
    }
    for (uint32_t at = 0; next != NULL && at < keys->revoked_count; at++) {
        if (memcmp(keys->revoked[at], next, AGENT_KEY_BYTES) == 0) {
            return false;
        }
    }
    if (keys->has_key) {
        memmove(keys->revoked + 1, keys->revoked, sizeof keys->revoked - AGENT_KEY_BYTES);
        memcpy(keys->revoked[0], keys->key, AGENT_KEY_BYTES);
        keys->revoked_count += keys->revoked_count < AGENT_REVOKED_KEYS_MAX;
    }
    keys->has_key = next != NULL;
    if (next != NULL) {
        memcpy(keys->key, next, AGENT_KEY_BYTES);
    }
    return true;
}

#endif
