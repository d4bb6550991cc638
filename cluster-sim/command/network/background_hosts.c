#include "cluster-sim/command/network/background_hosts.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "include/disk/boot_config.h"

/* Our own key, and by what the nodes are known: the owner's, or those of who may only look. */
static enum outcome read_keys(struct background_hosts *hosts, const struct cluster *cluster,
                              struct monitor_key *keys)
{
    struct boot_config boot;
    char path[NODE_PATH_BYTES];
    hosts->monitor = monitor_is_here();
    int error = secrets_prepare();
    if (error == 0 && hosts->monitor) {
        error = monitor_load(cluster, keys);
        if (error == 0) {
            identity_from_seed(&hosts->owner, keys->seed);
        }
        return error == 0 ? OUTCOME_OK
                          : outcome_fail(OUTCOME_FAILED,
                                         "%s/" MONITOR_FILE
                                         " cannot be used: %s; copy the directory again",
                                         cluster->shown, strerror(error));
    }
    if (error == 0) {
        error = ssh_keys_read_owner(&hosts->owner);
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s/" SSH_OWNER_FILE " is not the owner's key any more: %s; restore it "
                            "from a copy, or replace it with `admin recover`",
                            cluster->shown, strerror(error));
    }
    error = disk_read_boot_configuration(node_path(path, cluster_first_node(cluster), "boot.conf"),
                                         &boot);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/%s: %s", cluster->shown, path,
                            strerror(error));
    }
    memcpy(keys->identities, boot.identities, sizeof keys->identities);
    explicit_bzero(&boot, sizeof boot);
    return OUTCOME_OK;
}

static bool is_unchanged(const struct background_hosts *hosts, const struct cluster *cluster,
                         unsigned node, const uint8_t *key)
{
    const struct agent_link *link = &hosts->agents[node - 1];
    return cluster_has(cluster, node) &&
           memcmp(hosts->identities[node - 1], key, IDENTITY_PUBLIC_BYTES) == 0 &&
           strcmp(link->host, hosts_address_of(cluster->hosts.names[node - 1])) == 0 &&
           strtoul(link->port, NULL, 10) == cluster_agent_port(cluster, node);
}

enum outcome background_hosts_reload(struct background_hosts *hosts, const struct cluster *cluster)
{
    struct monitor_key keys;
    TRY(read_keys(hosts, cluster, &keys));
    explicit_bzero(keys.seed, sizeof keys.seed);
    FOR_EACH_NODE (node, hosts->linked) {
        if (!is_unchanged(hosts, cluster, node, keys.identities[node - 1])) {
            hosts->linked &= ~node_set_of(node);
            agent_link_end(&hosts->agents[node - 1]);
        }
    }
    FOR_EACH_NODE (node, cluster->members & ~hosts->linked) {
        struct owner_link_config config = {.side = OWNER_SIDE,
                                           .machine = secrets_machine(),
                                           .identity = &hosts->owner,
                                           .node = (uint8_t)node,
                                           .monitor = hosts->monitor};
        memcpy(config.peer_public_key, keys.identities[node - 1], sizeof config.peer_public_key);
        memcpy(config.cluster_id, cluster->id, sizeof config.cluster_id);
        if (!agent_link_init(
                &hosts->agents[node - 1], &config, hosts_address_of(cluster->hosts.names[node - 1]),
                (uint16_t)cluster_agent_port(cluster, node), hosts->done, hosts->context)) {
            return outcome_fail(OUTCOME_FAILED, "there is no memory");
        }
        memcpy(hosts->identities[node - 1], config.peer_public_key, IDENTITY_PUBLIC_BYTES);
        hosts->linked |= node_set_of(node);
    }
    return OUTCOME_OK;
}

enum outcome background_hosts_init(struct background_hosts *hosts, const struct cluster *cluster,
                                   agent_link_done *done, void *context)
{
    hosts->linked = 0;
    hosts->done = done;
    hosts->context = context;
    TRY(background_hosts_reload(hosts, cluster));
    tunnel_init(&hosts->tunnel, cluster);
    return OUTCOME_OK;
}

void background_hosts_end(struct background_hosts *hosts)
{
    tunnel_end(&hosts->tunnel);
    identity_wipe(&hosts->owner);
}

void background_hosts_fill(struct background_hosts *hosts, struct poll_set *set, uint64_t now_ms)
{
    FOR_EACH_NODE (node, hosts->linked) {
        agent_link_fill(&hosts->agents[node - 1], set, now_ms);
    }
    tunnel_fill(&hosts->tunnel, set, now_ms);
}

void background_hosts_serve(struct background_hosts *hosts, const struct poll_set *set,
                            uint64_t now_ms)
{
    FOR_EACH_NODE (node, hosts->linked) {
        agent_link_serve(&hosts->agents[node - 1], set, now_ms);
    }
    tunnel_serve(&hosts->tunnel, set, now_ms);
}

enum status background_hosts_submit(struct background_hosts *hosts, unsigned node, const char *line,
                                    uint64_t deadline_ms, uint64_t ticket)
{
    return node_set_has(hosts->linked, node)
               ? agent_link_submit(&hosts->agents[node - 1], line, deadline_ms, ticket)
               : STATUS_CLOSED;
}

enum status background_hosts_raw(struct background_hosts *hosts, unsigned node,
                                 const uint8_t *bytes, size_t count, uint64_t deadline_ms,
                                 uint64_t ticket)
{
    char line[OWNER_LINE_BYTES_MAX + 1] = "agent raw ";
    size_t used = strlen(line);
    if (sodium_base64_ENCODED_LEN(count, sodium_base64_VARIANT_ORIGINAL) > sizeof line - used) {
        return STATUS_INVALID;
    }
    (void)sodium_bin2base64(line + used, sizeof line - used, bytes, count,
                            sodium_base64_VARIANT_ORIGINAL);
    return background_hosts_submit(hosts, node, line, deadline_ms, ticket);
}
