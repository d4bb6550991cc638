#include "cluster-sim/command/compose/file/networks.h"

#include <string.h>

#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/privileges.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"
#include "include/world/container_network.h"

static const char assigned[] =
    "addresses are assigned automatically, and services are found by name";
static const char shared[] = "a container has one IPv4 interface for all its networks";

static const struct key entry_keys[] = {
    {"aliases", .each = networks_parse_alias}, {"ipv4_address", .ignored = assigned},
    {"ipv6_address", .ignored = assigned},     {"link_local_ips", .ignored = assigned},
    {"mac_address", .ignored = assigned},      {"interface_name", .ignored = shared},
    {"driver_opts", .ignored = shared},        {"priority", .ignored = shared},
    {"gw_priority", .ignored = shared},        {0},
};

static json_t *name_value(const struct item *item, size_t bytes_max)
{
    return item->text[0] == 0 || value_check_name(item, item->text, bytes_max) ? value_text(item)
                                                                               : NULL;
}

json_t *networks_uts_name_value(const struct item *item)
{
    return name_value(item, PROJECT_UTS_NAME_BYTES_MAX);
}

json_t *networks_server_value(const struct item *item)
{
    return item->text[0] != 0 ? value_address(item, item->text) : value_text(item);
}

json_t *networks_extra_host_value(const struct item *item)
{
    char *address = value_copy(item);
    const char *name = strsep(&address, strchr(item->text, '=') != NULL ? "=" : ":");
    if (address == NULL) {
        return value_invalid(item, "NAME=ADDRESS");
    }
    value_check_name(item, name, PROJECT_DNS_NAME_BYTES_MAX);
    const bool gateway = strcmp(address, "host-gateway") == 0;
    return json_pack("{ss so}", "name", name, "address",
                     gateway ? json_string(address) : value_address(item, address));
}

void networks_parse_alias(const struct item *item, json_t *service)
{
    array_add_unique(json_object_get(service, "aliases"),
                     name_value(item, PROJECT_DNS_NAME_BYTES_MAX));
}

void networks_parse_entry(const struct item *item, json_t *service)
{
    if (strcmp(item->key, "default") != 0 &&
        item_use_definition(item, "networks", item->key) == NULL) {
        item_error(item, "the network is not defined; add it to the top-level \"networks\"");
    }
    json_t *entry = json_pack("{s[]}", "aliases");
    keys_read(item, entry_keys, entry);
    json_object_set_new(json_object_get(service, "networks"), item->key, entry);
}

static json_t *network_name_value(const struct item *item)
{
    return name_value(item, PROJECT_NAME_BYTES_MAX);
}

static void check_driver(const struct item *item, json_t *network)
{
    (void)network;
    if (text_is_among(item->text, "none, null")) {
        item_error(item, "not supported: use \"internal: true\", or \"network_mode: none\"");
    }
}

void networks_parse_definition(const struct item *item, json_t *project)
{
    static const struct key keys[] = {
        {"name", .value = network_name_value},
        {"internal", .value = value_boolean},
        {"driver", .ignored = "every network is a bridge in the world", .unless = "bridge",
         .read = check_driver},
        {"driver_opts", .ignored = shared, .read = privileges_check_settings},
        {"enable_ipv4", .ignored = shared, .unless = "true"},
        {"enable_ipv6", .ignored = shared, .unless = "false"},
        {"external", .ignored = "only this project's services are on it", .unless = "false"},
        {"ipam", .ignored = assigned},
        {.name = "attachable"},
        {.name = "labels"},
        {0},
    };
    json_t *network = json_pack("{sb}", "internal", false);
    value_check_name(item, item->key, PROJECT_NAME_BYTES_MAX);
    keys_read(item, keys, network);
    const struct item *external = item_get(item, "external");
    if (external != NULL && strcmp(value_typed(external), "true") == 0 &&
        json_object_get(network, "name") == NULL) {
        json_object_set_new(network, "name", json_string(item->key));
    }
    json_object_set_new(json_object_get(project, "networks"), item->key, network);
}

void networks_finish(const struct item *definition, json_t *service)
{
    const struct item *mode = item_get(definition, "network_mode");
    json_t *networks = json_object_get(service, "networks");
    json_t *ports = json_object_get(service, "ports");
    if (json_object_size(networks) > BRIDGE_NETWORKS_MAX) {
        item_error(definition, "it is on more than %d networks; merge some", BRIDGE_NETWORKS_MAX);
    }
    if (mode == NULL || !text_is_among(mode->text, "host, none")) {
        if (json_object_size(networks) == 0) {
            json_object_set_new(networks, "default", json_pack("{s[]}", "aliases"));
        }
        return;
    }
    json_object_set_new(service, "network_mode", json_string(mode->text));
    if (json_object_size(networks) > 0) {
        item_error(mode, "it excludes \"networks\"; remove one of the two");
    }
    if (json_array_size(ports) > 0) {
        item_notice(item_get(definition, "ports"), "ignored: network_mode is %s", mode->text);
        json_array_clear(ports);
    }
}
