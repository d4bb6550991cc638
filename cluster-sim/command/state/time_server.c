#include "cluster-sim/command/state/time_server.h"

#include <arpa/inet.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "include/boot_config.h"
#include "include/hash64.h"

enum { PORT_USUAL = 123, TEXT_BYTES = 32 };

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
        char *end;
        unsigned long port = strtoul(text + bytes + 1, &end, 10);
        if (text[bytes + 1] < '0' || text[bytes + 1] > '9' || *end != 0 || port == 0 ||
            port > UINT16_MAX) {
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

void time_server_put(struct boot_config *config, const struct time_server *server)
{
    memcpy(config->time_server, server->address, sizeof config->time_server);
    config->time_server_port[0] = (uint8_t)server->port;
    config->time_server_port[1] = (uint8_t)(server->port >> 8);
}

static void describe(const struct boot_config *config, char text[TEXT_BYTES])
{
    const uint8_t *address = config->time_server;
    unsigned port = config->time_server_port[0] | (unsigned)config->time_server_port[1] << 8;
    if (port == 0) {
        snprintf(text, TEXT_BYTES, "none");
    } else {
        bool here = memcmp(address, private_gateway_address, sizeof config->time_server) == 0;
        const uint8_t loopback[4] = {127, 0, 0, 1};
        address = here ? loopback : address;
        snprintf(text, TEXT_BYTES, "%u.%u.%u.%u:%u", address[0], address[1], address[2], address[3],
                 port);
    }
}

/* Read the boot configuration of `node`; with `server`, write it with that one. What stands behind
 * the configuration stays. */
static enum outcome visit(unsigned node, const struct time_server *server, char text[TEXT_BYTES])
{
    char path[NODE_PATH_BYTES], content[COMMAND_SMALL_FILE_BYTES_MAX];
    struct boot_config config;
    size_t bytes;
    int error = file_read(node_path(path, node, "boot.conf"), content, sizeof content, &bytes);
    if (error == 0 && bytes < sizeof config) {
        return outcome_fail(OUTCOME_FAILED, "%s is damaged", path);
    }
    if (error == 0) {
        memcpy(&config, content, sizeof config);
        if (server != NULL) {
            time_server_put(&config, server);
            config.checksum =
                hash64(BOOT_CONFIG_MAGIC, &config, offsetof(struct boot_config, checksum));
            memcpy(content, &config, sizeof config);
            error = file_write(path, content, bytes);
        }
        describe(&config, text);
    }
    explicit_bzero(content, sizeof content);
    explicit_bzero(&config, sizeof config);
    return error == 0 ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "%s: %s", path, strerror(error));
}

/* A node that is down, or of a release that knows no time server, reads it when it starts. */
static bool tell(unsigned node, const struct time_server *server)
{
    static struct background_call call;
    char told[TEXT_BYTES] = "none";
    if (server->port != 0) {
        const uint8_t *at = server->address;
        snprintf(told, sizeof told, "%u.%u.%u.%u:%u", at[0], at[1], at[2], at[3], server->port);
    }
    return background_request(&call, COMMAND_MANAGEMENT_DEADLINE_MS + 500,
                              "manage %u %d time-server %s", node, COMMAND_MANAGEMENT_DEADLINE_MS,
                              told) == STATUS_OK;
}

enum outcome command_ntp(const struct cluster *cluster, const char *text)
{
    struct time_server server = {0};
    char shown[TEXT_BYTES] = "none";
    if (text != NULL && cluster_on_hosts(cluster)) {
        return outcome_fail(OUTCOME_USAGE,
                            "the nodes of %s take the time from their hosts' clocks; let the hosts "
                            "ask a time server",
                            cluster->shown);
    }
    enum outcome outcome = text == NULL ? OUTCOME_OK : time_server_parse(text, &server);
    for (unsigned node = 1; node <= cluster->nodes && outcome == OUTCOME_OK; node++) {
        outcome = visit(node, text == NULL ? NULL : &server, shown);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    for (unsigned node = 1; node <= cluster->nodes && text != NULL; node++) {
        if (qemu_running(node, NULL) && !tell(node, &server)) {
            fprintf(stderr, "node %u takes it when it starts next\n", node);
        }
    }
    puts(shown);
    return OUTCOME_OK;
}
