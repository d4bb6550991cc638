/* A node's boot.conf in the form of replicate/agent/member.h. Works in the directory that has
 * nodeN. Functions return 0 or an errno value; EINVAL: the content is damaged. */
#ifndef EIDOLON_COMMAND_STATE_NODE_MODULE_H
#define EIDOLON_COMMAND_STATE_NODE_MODULE_H

#include "include/boot_owner.h"
#include "include/roster.h"

/* Missing parts are zeros, and so is `parts.owner`. It holds keys: wipe it. */
struct node_module {
    struct boot_owner_module parts;
    struct roster roster; /* unchecked */
};

MUST_CHECK int node_module_parse(const void *data, size_t bytes, struct node_module *module);
MUST_CHECK int node_module_read(unsigned node, struct node_module *module);

/* For a node on a host. Updates the checksums. The file is replaced atomically. */
MUST_CHECK int node_module_write(struct node_module *module);

#endif
