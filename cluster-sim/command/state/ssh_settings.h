/* What `ssh` is told to enter a cluster's world, by the cluster's own keys: lines of a stanza for
 * ssh_config(5), which are also what its option -o takes. */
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

/* For `session`, at `port` of `address`: nobody is asked about a fingerprint, no other key is tried,
 * and nothing is written anywhere. FAILED: the folder's name cannot be told to ssh; said. */
MUST_CHECK enum outcome ssh_settings_fill(const struct cluster *cluster, const char *session,
                                          const char *address, unsigned port,
                                          struct ssh_settings *settings);

#endif
