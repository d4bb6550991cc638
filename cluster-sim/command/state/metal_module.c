#include "cluster-sim/command/state/metal_module.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/placement.h"

/* Returns NULL, or what is wrong with the file. */
static const char *read_file(unsigned node, bool has_host, struct metal_module *module,
                             struct roster *roster)
{
    struct node_module file;
    const bool is_whole =
        node_module_read(node, &file) == 0 && (!has_host || file.parts.network.magic != 0);
    module->content = file.parts;
    module->bytes = node_module_parts_bytes(&file);
    *roster = file.roster;
    explicit_bzero(&file, sizeof file);
    return is_whole ? NULL : "it is damaged";
}

const char *metal_module_resolve(const struct hosts *hosts, const char *host, uint8_t address[4])
{
    const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list;
    if (getaddrinfo(host, NULL, &hints, &list) != 0) {
        return "does not resolve to an IPv4 address";
    }
    bool found = false;
    for (const struct addrinfo *entry = list; entry != NULL && !found; entry = entry->ai_next) {
        struct sockaddr_in resolved;
        memcpy(&resolved, entry->ai_addr, sizeof resolved);
        memcpy(address, &resolved.sin_addr, 4);
        found = hosts_is_neighbour(hosts, address) && memcmp(address, hosts->gateway, 4) != 0;
    }
    freeaddrinfo(list);
    return found ? NULL : "is not a free address in the world's subnet";
}

static void add_agent(const struct cluster *cluster, unsigned node, const char *host,
                      struct metal_module *module)
{
    const struct hosts *hosts = &cluster->hosts;
    struct boot_owner owner = {
        .magic = BOOT_OWNER_MAGIC,
        .version = BOOT_OWNER_VERSION,
        .bytes = sizeof owner,
        .disk_mib = cluster->disk_mib,
        .port = (uint16_t)cluster_agent_port(cluster, node),
    };
    const char *why = metal_module_resolve(hosts, host, owner.address);
    if (why != NULL) {
        (void)snprintf(module->why_no_agent, sizeof module->why_no_agent, "%s %s", host, why);
        return;
    }
    memcpy(owner.netmask, module->content.network.world_netmask, sizeof owner.netmask);
    memcpy(owner.gateway, hosts->gateway, sizeof owner.gateway);
    owner.checksum = boot_owner_checksum(&owner);
    module->content.owner = owner;
    module->bytes = sizeof module->content;
    module->has_agent = true;
}

enum outcome metal_module_make(const struct cluster *cluster, unsigned node,
                               struct metal_module *module)
{
    char path[NODE_PATH_BYTES];
    const char *host = placement_host(cluster, node);
    struct roster roster = {0};
    *module = (struct metal_module){0};
    const char *wrong =
        disk_check_boot_configuration(cluster, node, node_path(path, node, "boot.conf"));
    if (wrong == NULL) {
        wrong = read_file(node, host != NULL, module, &roster);
    }
    if (wrong != NULL) {
        explicit_bzero(module, sizeof *module);
        return outcome_fail(OUTCOME_FAILED,
                            "the boot configuration %s/%s cannot be used: %s; restore it from a "
                            "copy: its keys exist nowhere else",
                            cluster->shown, path, wrong);
    }
    if (host == NULL) {
        text_copy(module->why_no_agent, sizeof module->why_no_agent,
                  "the cluster was created without --hosts");
    } else {
        add_agent(cluster, node, host, module);
    }
    if (roster.head.generation != 0) {
        const size_t offset =
            module->has_agent ? offsetof(struct builtin_full_module, roster) : module->bytes;
        memcpy(module->data + offset, &roster, sizeof roster);
        module->bytes = offset + sizeof roster;
    }
    return OUTCOME_OK;
}
