#include "cluster-sim/command/state/node_module.h"

#include <errno.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"
#include "replicate/agent/member.h"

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
    const enum status ssh = boot_ssh_find(data, offset, &parts->ssh);
    const enum status network = boot_network_find(data, offset, &parts->network);
    const bool has_checksum = parts->config.checksum == member_config_checksum(&parts->config);
    return has_checksum && !is_damaged(ssh) && !is_damaged(network) ? 0 : EINVAL;
}

int node_module_load(const char *path, struct node_module *module)
{
    char content[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t bytes = 0;
    const int error = file_read(path, content, sizeof content, &bytes);
    const int parsed = node_module_parse(content, error == 0 ? bytes : 0, module);
    explicit_bzero(content, sizeof content);
    return error != 0 ? error : parsed;
}

enum status node_module_load_ssh(const char *path, struct boot_ssh *ssh)
{
    char content[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t bytes;
    const enum status status = file_read(path, content, sizeof content, &bytes) == 0
                                   ? boot_ssh_find(content, roster_module_offset(bytes), ssh)
                                   : STATUS_IO_ERROR;
    explicit_bzero(content, sizeof content);
    return status;
}

size_t node_module_parts_bytes(const struct node_module *module)
{
    return module->parts.network.magic != 0 ? BOOT_OWNER_OFFSET
           : module->parts.ssh.magic != 0   ? BOOT_NETWORK_OFFSET
                                            : sizeof module->parts.config;
}

int node_module_store(const char *path, struct node_module *module)
{
    const struct file_part parts[] = {{&module->parts, node_module_parts_bytes(module)},
                                      {&module->roster, sizeof module->roster}};
    member_update_checksums(&module->parts);
    return file_write_parts(path, parts, module->roster.head.magic != 0 ? 2 : 1);
}

int node_module_read(unsigned node, struct node_module *module)
{
    char path[NODE_PATH_BYTES];
    const int error = node_module_load(node_path(path, node, "boot.conf"), module);
    return error == 0 && module->parts.config.node_number != node ? EINVAL : error;
}

int node_module_write(struct node_module *module)
{
    char path[NODE_PATH_BYTES];
    return node_module_store(node_path(path, module->parts.config.node_number, "boot.conf"),
                             module);
}
