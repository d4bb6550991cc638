#include "cluster-sim/command/state/node_module.h"

#include <errno.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"

static uint64_t checksum_of(const struct boot_config *config)
{
    return hash64(BOOT_CONFIG_MAGIC, config, offsetof(struct boot_config, checksum));
}

static bool is_damaged(enum status found)
{
    return found != STATUS_OK && found != STATUS_NOT_FOUND;
}

int node_module_parse(const void *data, size_t bytes, struct node_module *module)
{
    struct boot_owner_module *parts = &module->parts;
    const size_t offset = roster_module_offset(bytes);
    memset(module, 0, sizeof *module);
    if (offset < sizeof parts->config) {
        return EINVAL;
    }
    memcpy(&parts->config, data, sizeof parts->config);
    memcpy(&module->roster, (const uint8_t *)data + offset, bytes - offset);
    return parts->config.checksum != checksum_of(&parts->config) ||
                   is_damaged(boot_ssh_find(data, offset, &parts->ssh)) ||
                   is_damaged(boot_network_find(data, offset, &parts->network))
               ? EINVAL
               : 0;
}

int node_module_read(unsigned node, struct node_module *module)
{
    char path[NODE_PATH_BYTES], content[2 * ROSTER_BYTES];
    size_t bytes = 0;
    int error = file_read(node_path(path, node, "boot.conf"), content, sizeof content, &bytes);
    error = error != 0 ? error : node_module_parse(content, bytes, module);
    explicit_bzero(content, sizeof content);
    return error == 0 && module->parts.config.node_number != node ? EINVAL : error;
}

int node_module_write(struct node_module *module)
{
    char path[NODE_PATH_BYTES], content[BOOT_OWNER_OFFSET + ROSTER_BYTES];
    struct boot_owner_module *parts = &module->parts;
    if (parts->network.magic == 0) {
        return EINVAL;
    }
    parts->config.checksum = checksum_of(&parts->config);
    parts->network.checksum = boot_network_checksum(&parts->network);
    memcpy(content, parts, BOOT_OWNER_OFFSET);
    memcpy(content + BOOT_OWNER_OFFSET, &module->roster, ROSTER_BYTES);
    const size_t bytes = module->roster.head.generation != 0 ? sizeof content : BOOT_OWNER_OFFSET;
    const int error =
        file_write(node_path(path, parts->config.node_number, "boot.conf"), content, bytes);
    explicit_bzero(content, sizeof content);
    return error;
}
