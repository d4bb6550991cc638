/* The ssh_config(5) lines, or `ssh -o` options, to log in to a world with its cluster's keys. */
#ifndef EIDOLON_COMMAND_SSH_SETTINGS_H
#define EIDOLON_COMMAND_SSH_SETTINGS_H

#include <limits.h>
#include <stddef.h>

#include "cluster-sim/command/state/cluster.h"

/* The name of the stanza. */
#define SSH_SETTINGS_HOST "eidolon"

enum { SSH_SETTINGS_MAX = 16, SSH_SETTING_BYTES_MAX = 2 * PATH_MAX + 64 };

struct ssh_settings {
    size_t count;
    char lines[SSH_SETTINGS_MAX][SSH_SETTING_BYTES_MAX];
};

/* Fill in the settings for `session` at `address` and `port`. ssh then asks about no fingerprint,
 * tries no other key and writes no file. FAILED: DIR's path cannot be quoted for ssh; reported. */
MUST_CHECK enum outcome ssh_settings_fill(const struct cluster *cluster, const char *session,
                                          const char *address, unsigned port,
                                          struct ssh_settings *settings);

#endif
