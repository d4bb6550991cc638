/* Global requests, of which remote port forwarding is served (RFC 4254, 7.1), and which forwards a
 * key permits. */
#include <stdio.h>
#include <string.h>

#include "objects/ssh/engine.h"

static bool permit_matches(const char *permit, struct wire_text host, uint32_t port)
{
    char number[12];
    const char *colon = strrchr(permit, ':');
    const struct wire_text name = {(const uint8_t *)permit, (size_t)(colon - permit)};
    (void)snprintf(number, sizeof number, "%u", (unsigned)port);
    return (strcmp(colon + 1, "*") == 0 || strcmp(colon + 1, number) == 0) &&
           (wire_is(name, "*") ||
            (name.bytes == host.bytes && memcmp(name.at, host.at, host.bytes) == 0));
}

bool forwarding_is_permitted(const struct ssh_grant *grant, char kind, struct wire_text host,
                             uint32_t port)
{
    if (grant->no_forwarding || (grant->no_world_port && (port == WORLD_PORT || port == WEB_PORT)))
        return false;
    bool is_limited = false;
    const char *at = grant->command + strlen(grant->command) + 1;
    for (; at < grant->command + sizeof grant->command && *at != 0; at += strlen(at) + 1) {
        if (*at == kind && permit_matches(at + 1, host, port))
            return true;
        is_limited |= *at == kind;
    }
    return !is_limited;
}

/* A refusal has no text, but `ssh -v` shows this. */
static void explain(struct ssh *ssh, const char *sentence)
{
    struct wire_writer *writer = message_begin(ssh, MESSAGE_DEBUG);
    wire_put_byte(writer, 0);
    wire_put_word(writer, sentence);
    wire_put_word(writer, "");
    message_end(ssh);
}

/* `*chosen`: the port, if the client left the choice to us. */
static bool take_forward(struct ssh *ssh, struct wire_reader *reader, bool cancels,
                         uint16_t *chosen)
{
    struct wire_text host = wire_take_text(reader);
    uint32_t port = wire_take_number(reader);
    struct ssh_address address = {.port = (uint16_t)port};
    if (reader->bad || port > UINT16_MAX || host.bytes >= sizeof address.host ||
        memchr(host.at, 0, host.bytes) != NULL || ssh->host->listeners == NULL)
        return false;
    memcpy(address.host, host.at, host.bytes);
    if (cancels)
        return ssh->host->listeners->cancel(ssh, &address);
    const char *refusal = forwarding_is_permitted(&ssh->grant, SSH_PERMIT_LISTEN, host, port)
                              ? ssh->host->listeners->listen(ssh, &address)
                              : "your key may not listen on this port";
    if (refusal != NULL)
        explain(ssh, refusal);
    else if (port == 0)
        *chosen = address.port;
    return refusal == NULL;
}

void forwarding_take_global(struct ssh *ssh, struct wire_reader *reader)
{
    struct wire_text kind = wire_take_text(reader);
    bool wants_answer = wire_take_flag(reader), cancels = wire_is(kind, "cancel-tcpip-forward");
    uint16_t chosen = 0;
    bool good =
        (cancels || wire_is(kind, "tcpip-forward")) && take_forward(ssh, reader, cancels, &chosen);
    /* Among the others is the question whether we are there: any answer says so. */
    if (!wants_answer)
        return;
    struct wire_writer *writer =
        message_begin(ssh, good ? MESSAGE_REQUEST_SUCCESS : MESSAGE_REQUEST_FAILURE);
    if (chosen != 0)
        wire_put_number(writer, chosen);
    message_end(ssh);
}

const char *ssh_user(const struct ssh *ssh)
{
    return ssh->grant.user_shell != NULL ? ssh->login : NULL;
}
