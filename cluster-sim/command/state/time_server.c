#include "cluster-sim/command/state/time_server.h"

#include <arpa/inet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/placement.h"
#include "include/disk/boot_config.h"

enum { PORT_USUAL = 123 };

static enum outcome refuse(const char *text)
{
    return outcome_fail(OUTCOME_USAGE,
                        "`%s` is not a valid time server: give its IPv4 address, followed by :PORT "
                        "if that is not %d, or `none`",
                        text, PORT_USUAL);
}

enum outcome time_server_parse(const char *text, struct time_server *out)
{
    char address[INET_ADDRSTRLEN];
    struct time_server server = {.port = PORT_USUAL};
    if (strcmp(text, "none") == 0) {
        *out = (struct time_server){.port = 0};
        return OUTCOME_OK;
    }
    size_t bytes = strcspn(text, ":");
    if (bytes >= sizeof address) {
        return refuse(text);
    }
    memcpy(address, text, bytes);
    address[bytes] = 0;
    if (inet_pton(AF_INET, address, server.address) != 1) {
        return refuse(text);
    }
    if (text[bytes] == ':') {
        uint64_t port;
        if (!parse_number(text + bytes + 1, 1, UINT16_MAX, &port)) {
            return refuse(text);
        }
        server.port = (uint16_t)port;
    }
    if (server.address[0] == 0 || server.address[0] >= 224) {
        return refuse(text);
    }
    if (server.address[0] == 127) {
        memcpy(server.address, private_gateway_address, sizeof server.address);
    }
    *out = server;
    return OUTCOME_OK;
}

const char *time_server_text(const struct time_server *server, char text[TIME_SERVER_TEXT_BYTES])
{
    const uint8_t *at = server->address;
    (void)snprintf(text, TIME_SERVER_TEXT_BYTES, server->port != 0 ? "%u.%u.%u.%u:%u" : "none",
                   at[0], at[1], at[2], at[3], server->port);
    return text;
}

bool time_server_is_loopback(const struct time_server *server)
{
    return memcmp(server->address, private_gateway_address, sizeof server->address) == 0;
}

enum outcome time_server_check_for_hosts(const struct time_server *server)
{
    if (time_server_is_loopback(server)) {
        return outcome_fail(OUTCOME_USAGE, "other machines cannot reach a time server at a "
                                           "loopback address; give its address on the network");
    }
    return OUTCOME_OK;
}

void time_server_put(struct boot_config *config, const struct time_server *server)
{
    memcpy(config->time_server, server->address, sizeof config->time_server);
    config->time_server_port[0] = (uint8_t)server->port;
    config->time_server_port[1] = (uint8_t)(server->port >> 8);
}
