/* Connects the built-in agent (replicate/agent/) to the disk, the owner port, the log and the node.
 *
 * kernel/main.c calls these in order, and only if the boot module has a boot_owner record. */
#ifndef EIDOLON_KERNEL_AGENT_AGENT_H
#define EIDOLON_KERNEL_AGENT_AGENT_H

#include "include/disk/boot_owner.h"
#include "include/disk/layout.h"

struct node;

/* Read the agent's state from the selected disk; `layout` is zeros without one. Replaces *module
 * and *bytes, the loader's boot module, with the effective one. */
void kernel_agent_create(const struct disk_layout *layout, const void **module, size_t *bytes);

/* Take the owner address and listen, after net_open. `module` is the effective one. */
void kernel_agent_listen(const struct boot_owner_module *module);

/* Returns if this boot is to run the node, and enters maintenance mode otherwise. */
void kernel_agent_hold_if_stopped(void);

/* Enter maintenance mode, as the node cannot run. The machine reboots once the owner has left it
 * alone for AGENT_RETRY_S. */
_Noreturn void kernel_agent_node_failed(const char *reason);

/* `node` is borrowed until the agent stops it. */
void kernel_agent_node_started(struct node *node);

#endif
