#include "cluster-sim/command/nodes/agents/client.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "include/disk/boot_config.h"

/* Our own key, and that of `node`. Returns 0, or an errno value for the file in `path`. */
static int read_keys(const struct cluster *cluster, unsigned node, struct identity *own,
                     uint8_t peer[IDENTITY_PUBLIC_BYTES], char path[NODE_PATH_BYTES])
{
    struct monitor_key key = {0};
    struct boot_config boot = {0};
    int error;
    if (monitor_is_here()) {
        (void)snprintf(path, NODE_PATH_BYTES, MONITOR_FILE);
        error = monitor_load(cluster, &key);
        identity_from_seed(own, key.seed);
        memcpy(peer, key.identities[node - 1], IDENTITY_PUBLIC_BYTES);
    } else if ((error = ssh_keys_read_owner(own)) == 0) {
        error = disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot);
        memcpy(peer, boot.identities[node - 1], IDENTITY_PUBLIC_BYTES);
    }
    explicit_bzero(&key, sizeof key);
    explicit_bzero(&boot, sizeof boot);
    return error;
}

struct owner_client *agent_client_new(const struct cluster *cluster, unsigned node,
                                      char reason[REASON_BYTES_MAX])
{
    struct identity owner;
    struct owner_link_config config = {
        .identity = &owner, .node = (uint8_t)node, .monitor = monitor_is_here()};
    char path[NODE_PATH_BYTES] = SSH_OWNER_FILE;
    struct owner_client *client = NULL;
    int error = secrets_prepare();
    error = error != 0 ? error : read_keys(cluster, node, &owner, config.peer_public_key, path);
    if (error != 0) {
        (void)snprintf(reason, REASON_BYTES_MAX, "%s cannot be read: %s", path, strerror(error));
    } else {
        memcpy(config.cluster_id, cluster->id, sizeof config.cluster_id);
        client = owner_client_new(&config, hosts_address_of(cluster->hosts.names[node - 1]),
                                  (uint16_t)cluster_agent_port(cluster, node));
        if (client == NULL) {
            (void)snprintf(reason, REASON_BYTES_MAX, "there is no memory");
        }
    }
    identity_wipe(&owner);
    return client;
}
