/* A node's boot.conf in the form of replicate/agent/member.h. Only this module reads and writes the
 * parts of that file. Functions return 0 or an errno value; EINVAL: the content is damaged. */
#ifndef EIDOLON_COMMAND_STATE_NODE_MODULE_H
#define EIDOLON_COMMAND_STATE_NODE_MODULE_H

#include "include/disk/boot_owner.h"
#include "include/disk/roster.h"

/* Missing and damaged parts are zeros, and so is `parts.owner`. It holds keys: wipe it.
 * Part of the format of invitations. */
struct node_module {
    struct boot_owner_module parts; /* its `config` is there also if the checksum is wrong */
    struct roster roster;           /* unchecked */
};

MUST_CHECK int node_module_parse(const void *data, size_t bytes, struct node_module *module);
MUST_CHECK int node_module_load(const char *path, struct node_module *module);

/* Only that part, as boot_ssh_find. IO_ERROR: the file cannot be read. */
MUST_CHECK enum status node_module_load_ssh(const char *path, struct boot_ssh *ssh);

/* The size of the parts that it has, before the roster. */
size_t node_module_parts_bytes(const struct node_module *module);

/* Updates the checksums. The file is replaced atomically. */
MUST_CHECK int node_module_store(const char *path, struct node_module *module);

/* The same for nodeN/boot.conf of the working directory. */
MUST_CHECK int node_module_read(unsigned node, struct node_module *module);
MUST_CHECK int node_module_write(struct node_module *module);

#endif
