#include "cluster-sim/command/nodes/roster/agent.h"

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/nodes/agents/port.h"
#include "cluster-sim/command/state/disk.h"
#include "crypto/roster.h"

/* A guest's one request. It either sends `sent` or fills `received`. */
struct exchange {
    const char *line;
    const struct roster *sent;
    struct roster *received;
    unsigned pinned; /* the node of `sent` that must answer; 0: anybody may */
};

static enum status ask(struct owner_client *client, const struct exchange *exchange,
                       char reason[REASON_BYTES_MAX])
{
    struct owner_reply reply;
    enum status status = owner_client_connect(client);
    if (status == STATUS_REFUSED) {
        text_copy(reason, REASON_BYTES_MAX, "what answers there is not the node's agent");
        return STATUS_UNSUPPORTED;
    }
    status = exchange->sent != NULL
                 ? owner_client_send(client, exchange->line, exchange->sent, ROSTER_BYTES,
                                     OWNER_SERVER_HANDSHAKE_MS)
                 : owner_client_request(client, exchange->line, OWNER_SERVER_HANDSHAKE_MS);
    status = status == STATUS_OK ? owner_client_receive(client, &reply) : status;
    if (status != STATUS_OK) {
        text_copy(reason, REASON_BYTES_MAX, owner_client_error(client));
        return status;
    }
    if (exchange->received == NULL) {
        return STATUS_OK;
    }
    struct roster roster = {0};
    memcpy(&roster, reply.data, reply.data_bytes == sizeof roster ? sizeof roster : 0);
    const char *refusal = roster_check(&roster, &roster.head);
    if (refusal != NULL) {
        text_copy(reason, REASON_BYTES_MAX, refusal);
        return STATUS_CORRUPT;
    }
    *exchange->received = roster;
    return STATUS_OK;
}

static enum status visit(const char *host, unsigned port, const struct exchange *exchange,
                         char reason[REASON_BYTES_MAX])
{
    struct owner_link_config config = {.side = OWNER_SIDE};
    struct identity guest;
    struct owner_client *client = NULL;
    if (secrets_prepare() == 0) {
        owner_link_make_guest(&config, &guest);
        if (exchange->pinned != 0) {
            const struct roster_head *head = &exchange->sent->head;
            owner_link_pinning_guest(&guest);
            config.node = (uint8_t)exchange->pinned;
            memcpy(config.cluster_id, head->cluster_id, sizeof config.cluster_id);
            memcpy(config.peer_public_key, head->nodes[config.node - 1].key, IDENTITY_PUBLIC_BYTES);
        }
        client = owner_client_new(&config, hosts_address_of(host), (uint16_t)port);
    }
    if (client == NULL) {
        text_copy(reason, REASON_BYTES_MAX, "there is no memory");
        return STATUS_NO_MEMORY;
    }
    const enum status status = ask(client, exchange, reason);
    owner_client_free(client);
    return status;
}

enum status agent_roster_fetch(const char *host, unsigned port, struct roster *out,
                               char reason[REASON_BYTES_MAX])
{
    return visit(host, port, &(struct exchange){"agent roster", NULL, out, 0}, reason);
}

static enum status fetch_own(const struct cluster *cluster, const char *host, unsigned port,
                             struct roster *out, char reason[REASON_BYTES_MAX])
{
    struct roster found = {0};
    const enum status status = agent_roster_fetch(host, port, &found, reason);
    if (status != STATUS_OK) {
        return status;
    }
    if (memcmp(found.head.cluster_id, cluster->id, sizeof cluster->id) != 0) {
        text_copy(reason, REASON_BYTES_MAX, "its agent belongs to another cluster");
        return STATUS_FOREIGN;
    }
    *out = found;
    return STATUS_OK;
}

/* A node gets another port only if the cluster's is in use, so the search ends at a free one. */
enum status agent_roster_search(const struct cluster *cluster, const char *host, struct roster *out,
                                char reason[REASON_BYTES_MAX])
{
    const enum status first = fetch_own(cluster, host, cluster->hosts.agent_port, out, reason);
    enum status status = first;
    char later[REASON_BYTES_MAX];
    for (unsigned port = COMMAND_AGENT_PORT;
         port < COMMAND_AGENT_PORT + AGENT_PORT_CHOICES && status != STATUS_OK &&
         status != STATUS_CLOSED && status != STATUS_TIMED_OUT;
         port++) {
        status = fetch_own(cluster, host, port, out, later);
    }
    return status == STATUS_OK ? status : first;
}

enum status agent_roster_give(const char *host, unsigned port, const struct roster *roster,
                              char reason[REASON_BYTES_MAX])
{
    return visit(host, port, &(struct exchange){"agent roster keep", roster, NULL, 0}, reason);
}

enum status agent_roster_propose(const char *host, unsigned port, unsigned node,
                                 const struct roster *roster, char reason[REASON_BYTES_MAX])
{
    return visit(host, port, &(struct exchange){"agent roster propose", roster, NULL, node},
                 reason);
}
