#include "cluster-sim/command/nodes/agents/client.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "include/disk/boot_config.h"

struct owner_client *agent_client_new(const struct cluster *cluster, unsigned node,
                                      char reason[REASON_BYTES_MAX])
{
    struct identity owner;
    struct owner_link_config config = {.identity = &owner, .node = (uint8_t)node};
    struct boot_config boot;
    char path[NODE_PATH_BYTES] = SSH_OWNER_FILE;
    struct owner_client *client = NULL;
    int error = secrets_prepare();
    error = error != 0 ? error : ssh_keys_read_owner(&owner);
    if (error == 0) {
        error = disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot);
    }
    if (error != 0) {
        (void)snprintf(reason, REASON_BYTES_MAX, "%s cannot be read: %s", path, strerror(error));
    } else {
        memcpy(config.peer_public_key, boot.identities[node - 1], sizeof config.peer_public_key);
        memcpy(config.cluster_id, cluster->id, sizeof config.cluster_id);
        client = owner_client_new(&config, hosts_address_of(cluster->hosts.names[node - 1]),
                                  (uint16_t)cluster_agent_port(cluster, node));
        if (client == NULL) {
            (void)snprintf(reason, REASON_BYTES_MAX, "there is no memory");
        }
    }
    explicit_bzero(&boot, sizeof boot);
    identity_wipe(&owner);
    return client;
}
