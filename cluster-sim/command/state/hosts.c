#include "cluster-sim/command/state/hosts.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "replicate/agent/arguments.h"

enum { ADDRESS_TEXT_BYTES = 16, PREFIX_MIN = 8, PREFIX_MAX = 30 };

/* --- Addresses --- */

void hosts_node_address(const uint8_t *cluster_id, unsigned node, uint8_t address[4])
{
    const uint8_t full[4] = {10, 77, (uint8_t)(1 + cluster_id[4] % 254),
                             (uint8_t)(cluster_id[5] % 31 * 8 + node)};
    memcpy(address, full, sizeof full);
}

void hosts_node_mac(const uint8_t *cluster_id, unsigned node, uint8_t mac[6])
{
    mac[0] = 0x02; /* of nobody's make */
    memcpy(mac + 1, cluster_id, 4);
    mac[5] = (uint8_t)node;
}

void hosts_world_mac(const uint8_t *cluster_id, uint8_t mac[6])
{
    hosts_node_mac(cluster_id, 0, mac);
}

const char *hosts_node_name(const uint8_t *cluster_id, unsigned node,
                            char name[HOSTS_NODE_NAME_BYTES])
{
    char id[9];
    format_hex(cluster_id, 4, id);
    (void)snprintf(name, HOSTS_NODE_NAME_BYTES, "%s-node%u", id, node);
    return name;
}

const char *hosts_node_directory(const uint8_t *cluster_id, unsigned node,
                                 char path[HOSTS_NODE_DIRECTORY_BYTES])
{
    char name[HOSTS_NODE_NAME_BYTES];
    (void)snprintf(path, HOSTS_NODE_DIRECTORY_BYTES, HOSTS_NODE_DIRECTORIES "/%s",
                   hosts_node_name(cluster_id, node, name));
    return path;
}

struct boot_network hosts_boot_network(const struct hosts *hosts)
{
    struct boot_network network = {.magic = 0};
    if (hosts->count == 0) {
        return network;
    }
    network.magic = BOOT_NETWORK_MAGIC;
    network.version = BOOT_NETWORK_VERSION;
    network.bytes = sizeof network;
    uint32_t netmask = htonl(UINT32_MAX << (32 - hosts->world_prefix));
    memcpy(network.world_netmask, &netmask, sizeof netmask);
    memcpy(network.world_gateway, hosts->gateway, sizeof network.world_gateway);
    memcpy(network.world_resolver, hosts->resolver, sizeof network.world_resolver);
    network.node_macs_only = (uint8_t)hosts->node_macs_only;
    network.ssh_only = hosts->reach == HOSTS_OFFLINE ? BOOT_NETWORK_OFFLINE : BOOT_NETWORK_ONLINE;
    network.vlan = hosts->vlan;
    network.packet_bytes_max[0] = (uint8_t)hosts->mtu;
    network.packet_bytes_max[1] = (uint8_t)(hosts->mtu >> 8);
    return network;
}

static uint32_t number_of(const uint8_t address[4])
{
    uint32_t number;
    memcpy(&number, address, sizeof number);
    return ntohl(number);
}

/* One that a machine can have. */
static bool parse_address(const char *text, uint8_t address[4])
{
    uint8_t found[4];
    if (inet_pton(AF_INET, text, found) != 1 || found[0] == 0 || found[0] == 127 ||
        found[0] >= 224) {
        return false;
    }
    memcpy(address, found, sizeof found);
    return true;
}

bool hosts_parse_world_address(const char *text, uint8_t address[4], unsigned *prefix)
{
    char first[ADDRESS_TEXT_BYTES];
    uint8_t found[4];
    uint64_t bits;
    const char *slash = strchr(text, '/');
    if (slash == NULL || (size_t)(slash - text) >= sizeof first) {
        return false;
    }
    text_copy(first, (size_t)(slash - text) + 1, text);
    if (!parse_number(slash + 1, PREFIX_MIN, PREFIX_MAX, &bits) || !parse_address(first, found)) {
        return false;
    }
    uint32_t host_bits = UINT32_MAX >> bits;
    uint32_t host = number_of(found) & host_bits;
    if (host == 0 || host == host_bits) {
        return false; /* the network itself, or all in it */
    }
    memcpy(address, found, sizeof found);
    *prefix = (unsigned)bits;
    return true;
}

const char *hosts_address_of(const char *name)
{
    const char *at = strrchr(name, '@');
    return at == NULL ? name : at + 1;
}

/* --- The VLAN --- */

const char *hosts_set_vlan(struct hosts *hosts, const char *text)
{
    return builtin_parse_vlan(text, hosts->world_address, ~(UINT32_MAX >> hosts->world_prefix),
                              hosts->resolver, &hosts->vlan);
}

enum outcome hosts_parse_vlan(struct hosts *hosts, const char *text)
{
    const char *why = hosts_set_vlan(hosts, text);
    return why == NULL ? OUTCOME_OK
                       : outcome_fail(OUTCOME_USAGE, "`%s` is not a valid VLAN: %s", text, why);
}

const char *hosts_vlan_text(const struct hosts *hosts, char text[VLAN_TEXT_BYTES])
{
    if (hosts->vlan.id == 0) {
        text_copy(text, VLAN_TEXT_BYTES, "none");
    } else {
        (void)snprintf(text, VLAN_TEXT_BYTES, VLAN_FORMAT, VLAN_FORMAT_ARGUMENTS(&hosts->vlan));
    }
    return text;
}

/* --- Options of `create` --- */

/* Letters, digits, dots, dashes and underscores, none of them a dash at the beginning; a user may
 * stand before an @. So a name is never an option of ssh, nor anything to a shell. */
bool hosts_is_name(const char *name)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._";
    const char *host = hosts_address_of(name);
    size_t user = host == name ? 0 : (size_t)(host - name) - 1;
    if (host != name && (user == 0 || name[0] == '-' || memchr(name, '@', user) != NULL)) {
        return false;
    }
    for (const char *at = name; *at != 0; at++) {
        if (strchr(letters, *at) == NULL && *at != '-' && *at != '@') {
            return false;
        }
    }
    return host[0] != 0 && host[0] != '-' && host[0] != '.' &&
           strlen(name) < COMMAND_HOST_NAME_BYTES_MAX;
}

/* `witness` may be NULL. */
static enum outcome parse_names(const char *text, const char *witness, struct hosts *hosts)
{
    char copy[COMMAND_NODES_MAX * COMMAND_HOST_NAME_BYTES_MAX + 1];
    if (witness != NULL && !hosts_is_name(witness)) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not a valid host: --witness takes one name or address",
                            witness);
    }
    hosts->has_witness = witness != NULL;
    if (snprintf(copy, sizeof copy, "%s%s%s", text, witness != NULL ? "," : "",
                 witness != NULL ? witness : "") >= (int)sizeof copy) {
        return outcome_fail(OUTCOME_USAGE, "--hosts takes 1, 3 or 5 names of less than %d letters",
                            COMMAND_HOST_NAME_BYTES_MAX);
    }
    char *rest = copy;
    for (char *name = strsep(&rest, ","); name != NULL; name = strsep(&rest, ",")) {
        if (hosts->count == COMMAND_NODES_MAX) {
            return outcome_fail(OUTCOME_USAGE, "a cluster has 1, 3 or 5 hosts, not more");
        }
        if (!hosts_is_name(name)) {
            return outcome_fail(OUTCOME_USAGE,
                                "`%s` is not a valid host: --hosts takes names or addresses as ssh "
                                "does, with commas between them, as in a,b,root@192.168.1.13",
                                name);
        }
        for (unsigned at = 0; at < hosts->count; at++) {
            if (strcmp(hosts_address_of(hosts->names[at]), hosts_address_of(name)) == 0) {
                return outcome_fail(OUTCOME_USAGE,
                                    "%s is named twice in --hosts%s; two nodes on one machine "
                                    "would die together",
                                    hosts_address_of(name),
                                    witness != NULL ? " and --witness" : "");
            }
        }
        text_copy(hosts->names[hosts->count++], COMMAND_HOST_NAME_BYTES_MAX, name);
    }
    if (hosts->count != 1 && hosts->count != 3 && hosts->count != 5) {
        return outcome_fail(OUTCOME_USAGE, "a cluster has 1, 3 or 5 hosts, not %u%s", hosts->count,
                            witness != NULL ? ", and the witness is one of them" : "");
    }
    return OUTCOME_OK;
}

bool hosts_is_neighbour(const struct hosts *hosts, const uint8_t address[4])
{
    uint32_t world = number_of(hosts->world_address);
    uint32_t other = number_of(address);
    uint32_t host_bits = UINT32_MAX >> hosts->world_prefix;
    uint32_t host = other & host_bits;
    return other != world && (other & ~host_bits) == (world & ~host_bits) && host != 0 &&
           host != host_bits;
}

static enum outcome parse_addresses(const struct hosts_options *options, struct hosts *hosts)
{
    if (options->world_address == NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "--hosts needs --world-address ADDRESS/PREFIX: a free address of their "
                            "network, where clients find the world, as in 192.168.1.100/24");
    }
    if (!hosts_parse_world_address(options->world_address, hosts->world_address,
                                   &hosts->world_prefix)) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not a valid address for a world: --world-address takes a free "
                            "IPv4 address and its prefix length, as in 192.168.1.100/24",
                            options->world_address);
    }
    if (options->gateway == NULL) {
        return outcome_fail(OUTCOME_USAGE, "--hosts needs --gateway ADDRESS, the router of the "
                                           "world's network, or --gateway none");
    }
    if (strcmp(options->gateway, "none") != 0 &&
        (!parse_address(options->gateway, hosts->gateway) ||
         !hosts_is_neighbour(hosts, hosts->gateway))) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not a valid gateway for a world at %s: --gateway takes "
                            "another address of the same network, or none",
                            options->gateway, options->world_address);
    }
    for (unsigned at = 0; at < COMMAND_NODES_MAX; at++) {
        uint8_t address[4];
        if (parse_address(hosts_address_of(hosts->names[at]), address) &&
            memcmp(address, hosts->world_address, sizeof address) == 0) {
            return outcome_fail(OUTCOME_USAGE,
                                "%s is a host, so the world cannot have its address: "
                                "--world-address takes a free one",
                                hosts_address_of(hosts->names[at]));
        }
    }
    memcpy(hosts->resolver, hosts->gateway, sizeof hosts->resolver);
    if (options->resolver != NULL && strcmp(options->resolver, "none") == 0) {
        memset(hosts->resolver, 0, sizeof hosts->resolver);
    } else if (options->resolver != NULL && !parse_address(options->resolver, hosts->resolver)) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is not a valid resolver: --resolver takes the IPv4 address of a "
                            "DNS server, or none",
                            options->resolver);
    }
    return OUTCOME_OK;
}

static enum outcome parse_numbers(const struct hosts_options *options, struct hosts *hosts)
{
    uint64_t number = 0;
    if (options->mtu != NULL &&
        !parse_number(options->mtu, COMMAND_HOSTS_MTU_MIN, COMMAND_MTU, &number)) {
        return outcome_fail(OUTCOME_USAGE, "--mtu takes %d to %d bytes, not `%s`",
                            COMMAND_HOSTS_MTU_MIN, COMMAND_MTU, options->mtu);
    }
    hosts->mtu = (unsigned)number;
    number = COMMAND_AGENT_PORT;
    if (options->agent_port != NULL && !parse_number(options->agent_port, 1, UINT16_MAX, &number)) {
        return outcome_fail(OUTCOME_USAGE, "--agent-port takes a TCP port (1 to 65535), not `%s`",
                            options->agent_port);
    }
    hosts->agent_port = (unsigned)number;
    hosts->is_port_fixed = options->agent_port != NULL;
    return OUTCOME_OK;
}

enum outcome hosts_parse(const struct hosts_options *options, struct hosts *hosts)
{
    const struct {
        const char *name, *value;
    } further[] = {
        {"--witness", options->witness},
        {"--world-address", options->world_address},
        {"--gateway", options->gateway},
        {"--resolver", options->resolver},
        {"--vlan", options->vlan},
        {"--mtu", options->mtu},
        {"--agent-port", options->agent_port},
        {"--node-macs-only", options->node_macs_only ? "" : NULL},
    };
    struct hosts found = {.node_macs_only = options->node_macs_only};
    for (unsigned at = 0; at < sizeof further / sizeof further[0] && options->hosts == NULL; at++) {
        if (further[at].value != NULL) {
            return outcome_fail(
                OUTCOME_USAGE,
                "%s is for a cluster whose nodes run on separate hosts: name them with --hosts",
                further[at].name);
        }
    }
    if (options->hosts != NULL) {
        TRY(parse_names(options->hosts, options->witness, &found));
        TRY(parse_addresses(options, &found));
        TRY(parse_numbers(options, &found));
        TRY(hosts_parse_vlan(&found, options->vlan != NULL ? options->vlan : "none"));
    }
    *hosts = found;
    return OUTCOME_OK;
}

/* --- Changes of the network --- */

static void format_address(char text[ADDRESS_TEXT_BYTES], const uint8_t address[4])
{
    if (number_of(address) == 0 || inet_ntop(AF_INET, address, text, ADDRESS_TEXT_BYTES) == NULL) {
        text_copy(text, ADDRESS_TEXT_BYTES, "none");
    }
}

struct hosts_network_text hosts_network_text(const struct hosts *hosts)
{
    struct hosts_network_text text = {.mtu = "auto"};
    char address[ADDRESS_TEXT_BYTES];
    format_address(address, hosts->world_address);
    (void)snprintf(text.world_address, sizeof text.world_address, "%s/%u", address,
                   (uint8_t)hosts->world_prefix);
    format_address(text.gateway, hosts->gateway);
    format_address(text.resolver, hosts->resolver);
    if (hosts->mtu != 0) {
        (void)snprintf(text.mtu, sizeof text.mtu, "%u", hosts->mtu);
    }
    return text;
}

bool hosts_take_network(struct hosts *hosts, const uint8_t address[4],
                        const struct boot_network *network)
{
    struct hosts found = *hosts;
    char vlan[VLAN_TEXT_BYTES];
    memcpy(found.world_address, address, sizeof found.world_address);
    found.world_prefix = (unsigned)__builtin_popcount(number_of(network->world_netmask));
    memcpy(found.gateway, network->world_gateway, sizeof found.gateway);
    memcpy(found.resolver, network->world_resolver, sizeof found.resolver);
    found.mtu = network->packet_bytes_max[0] | (unsigned)network->packet_bytes_max[1] << 8;
    found.node_macs_only = network->node_macs_only != 0;
    found.vlan = network->vlan;
    found.reach = hosts_reach_after(found.reach, network->ssh_only == BOOT_NETWORK_OFFLINE);
    const struct hosts_network_text text = hosts_network_text(&found);
    const struct boot_network own = hosts_boot_network(hosts);
    if (memcmp(network, &own, offsetof(struct boot_network, world_netmask)) != 0 ||
        network->ssh_only == 0 || !hosts_take_line(&found, "world_address", text.world_address) ||
        (number_of(found.gateway) != 0 && !hosts_take_line(&found, "gateway", text.gateway)) ||
        (number_of(found.resolver) != 0 && !hosts_take_line(&found, "resolver", text.resolver)) ||
        (found.mtu != 0 && !hosts_take_line(&found, "mtu", text.mtu)) ||
        !hosts_take_line(&found, "vlan", hosts_vlan_text(&found, vlan))) {
        return false;
    }
    *hosts = found;
    return true;
}

enum outcome hosts_change_network(struct hosts *hosts, const struct hosts_options *options)
{
    const struct hosts_network_text now = hosts_network_text(hosts);
    const char *mtu = options->mtu != NULL ? options->mtu : now.mtu;
    const struct hosts_options all = {
        .world_address =
            options->world_address != NULL ? options->world_address : now.world_address,
        .gateway = options->gateway != NULL ? options->gateway : now.gateway,
        .resolver = options->resolver != NULL ? options->resolver : now.resolver,
        .mtu = strcmp(mtu, "auto") != 0 ? mtu : NULL,
    };
    struct hosts found = *hosts;
    char vlan[VLAN_TEXT_BYTES];
    memset(found.gateway, 0, sizeof found.gateway);
    TRY(parse_addresses(&all, &found));
    TRY(parse_numbers(&all, &found));
    TRY(hosts_parse_vlan(&found, hosts_vlan_text(hosts, vlan)));
    found.agent_port = hosts->agent_port;
    *hosts = found;
    return OUTCOME_OK;
}

/* --- Lines of DIR/cluster --- */

unsigned hosts_reach_after(unsigned reach, bool is_offline)
{
    return is_offline ? HOSTS_OFFLINE : reach == HOSTS_NO_CLONE ? HOSTS_NO_CLONE : HOSTS_ONLINE;
}

const char *hosts_reach_text(unsigned reach)
{
    return reach == HOSTS_OFFLINE ? "offline" : "online";
}

bool hosts_take_line(struct hosts *hosts, const char *key, const char *value)
{
    struct {
        const char *key;
        unsigned *number;
        uint64_t least, most;
    } numbers[] = {
        {"mtu", &hosts->mtu, COMMAND_HOSTS_MTU_MIN, COMMAND_MTU},
        {"node_macs_only", &hosts->node_macs_only, 1, 1},
        {"agent_port", &hosts->agent_port, 1, UINT16_MAX},
    };
    for (unsigned at = 0; at < sizeof numbers / sizeof numbers[0]; at++) {
        uint64_t number;
        if (strcmp(key, numbers[at].key) == 0) {
            if (!parse_number(value, numbers[at].least, numbers[at].most, &number)) {
                return false;
            }
            *numbers[at].number = (unsigned)number;
            return true;
        }
    }
    if (strcmp(key, "host") == 0) {
        if (hosts->count == COMMAND_NODES_MAX || !hosts_is_name(value)) {
            return false;
        }
        text_copy(hosts->names[hosts->count++], COMMAND_HOST_NAME_BYTES_MAX, value);
        return true;
    }
    if (strcmp(key, "network") == 0) {
        hosts->reach = strcmp(value, "online") == 0 ? HOSTS_ONLINE : HOSTS_OFFLINE;
        return strcmp(value, hosts_reach_text(hosts->reach)) == 0;
    }
    if (strcmp(key, "vlan") == 0) {
        return hosts_set_vlan(hosts, value) == NULL;
    }
    if (strcmp(key, "world_address") == 0) {
        return hosts_parse_world_address(value, hosts->world_address, &hosts->world_prefix);
    }
    return (strcmp(key, "gateway") == 0 && parse_address(value, hosts->gateway)) ||
           (strcmp(key, "resolver") == 0 && parse_address(value, hosts->resolver));
}

bool hosts_complete(const struct hosts *hosts, node_set nodes)
{
    static struct hosts none;
    none.reach = hosts->reach;
    node_set named = 0;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        named |= hosts->names[node - 1][0] != 0 ? node_set_of(node) : 0;
    }
    return memcmp(hosts, &none, sizeof none) == 0 ||
           (named == nodes && hosts->count == node_set_count(nodes) && hosts->world_prefix != 0 &&
            hosts->agent_port != 0);
}

static size_t write_address(char *text, const char *key, const uint8_t address[4], const char *end)
{
    static const uint8_t none[4];
    if (memcmp(address, none, sizeof none) == 0) {
        return 0;
    }
    return (size_t)sprintf(text, "%s %u.%u.%u.%u%s\n", key, address[0], address[1], address[2],
                           address[3], end);
}

size_t hosts_write_lines(const struct hosts *hosts, bool with_names, char *text)
{
    char *at = text;
    char prefix[8], vlan[VLAN_TEXT_BYTES];
    *at = 0;
    if (hosts->reach != HOSTS_NO_CLONE) {
        at += sprintf(at, "network %s\n", hosts_reach_text(hosts->reach));
    }
    if (hosts->count == 0) {
        return (size_t)(at - text);
    }
    for (unsigned host = 0; host < hosts->count && with_names; host++) {
        at += sprintf(at, "host %s\n", hosts->names[host]);
    }
    snprintf(prefix, sizeof prefix, "/%u", hosts->world_prefix);
    at += write_address(at, "world_address", hosts->world_address, prefix);
    at += write_address(at, "gateway", hosts->gateway, "");
    at += write_address(at, "resolver", hosts->resolver, "");
    at += hosts->vlan.id != 0 ? sprintf(at, "vlan %s\n", hosts_vlan_text(hosts, vlan)) : 0;
    at += hosts->mtu != 0 ? sprintf(at, "mtu %u\n", hosts->mtu) : 0;
    at += hosts->node_macs_only != 0 ? sprintf(at, "node_macs_only 1\n") : 0;
    at += sprintf(at, "agent_port %u\n", hosts->agent_port);
    return (size_t)(at - text);
}
