/* The boot module of a bare-metal node: its boot.conf, followed by the address of its built-in
 * agent (include/disk/boot_owner.h), and its roster. Used by `image` and `deploy`. */
#ifndef EIDOLON_COMMAND_STATE_METAL_MODULE_H
#define EIDOLON_COMMAND_STATE_METAL_MODULE_H

#include <stdbool.h>
#include <stddef.h>

#include "cluster-sim/command/state/cluster.h"
#include "replicate/agent/state_format.h"

/* It holds the cluster's keys: wipe it with explicit_bzero. */
struct metal_module {
    union {
        struct boot_owner_module content;
        uint8_t data[sizeof(struct builtin_full_module)];
    };
    size_t bytes; /* of `data` that are used */
    bool has_agent;
    char why_no_agent[COMMAND_HOST_NAME_BYTES_MAX + 160]; /* a clause, unless `has_agent` */
};

/* Make the module of `node`. It has an agent if the node's name in `--hosts` resolves to an address
 * of the world's subnet. FAILED: boot.conf cannot be used; reported. */
MUST_CHECK enum outcome metal_module_make(const struct cluster *cluster, unsigned node,
                                          struct metal_module *module);

/* The address of an agent named `host`. Returns NULL, or why it has none, to follow the name. */
const char *metal_module_resolve(const struct hosts *hosts, const char *host, uint8_t address[4]);

#endif
