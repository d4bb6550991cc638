#include "cluster-sim/command/nodes/agent_roster.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/state/disk.h"
#include "crypto/roster.h"

/* A guest's one request. It either sends `sent` or fills `received`. */
struct exchange {
    const char *line;
    const struct roster *sent;
    struct roster *received;
};

static enum status ask(struct owner_client *client, const struct exchange *exchange,
                       char reason[REASON_BYTES_MAX])
{
    struct owner_reply reply;
    enum status status = owner_client_connect(client);
    if (status == STATUS_REFUSED) {
        text_copy(reason, REASON_BYTES_MAX, "no agent of release 0.15 or later answers there");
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
    return visit(host, port, &(struct exchange){"agent roster", NULL, out}, reason);
}

enum status agent_roster_give(const char *host, unsigned port, const struct roster *roster,
                              char reason[REASON_BYTES_MAX])
{
    return visit(host, port, &(struct exchange){"agent roster keep", roster, NULL}, reason);
}

enum status agent_roster_propose(const char *host, unsigned port, const struct roster *roster,
                                 char reason[REASON_BYTES_MAX])
{
    return visit(host, port, &(struct exchange){"agent roster propose", roster, NULL}, reason);
}
