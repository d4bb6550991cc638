#include "cluster-sim/command/compose_file/networks.h"

#include <string.h>

#include "cluster-sim/command/compose_file/array.h"
#include "cluster-sim/command/compose_file/keys.h"
#include "cluster-sim/command/compose_file/limits.h"
#include "cluster-sim/command/compose_file/message.h"
#include "cluster-sim/command/compose_file/value.h"

static const char assigned[] =
    "addresses are assigned automatically, and services are found by name";
static const char shared[] = "all services share one network";

static const struct key entry_keys[] = {
    {"aliases", .each = networks_parse_alias}, {"ipv4_address", .ignored = assigned},
    {"ipv6_address", .ignored = assigned},     {"link_local_ips", .ignored = assigned},
    {"mac_address", .ignored = assigned},      {"interface_name", .ignored = shared},
    {"driver_opts", .ignored = shared},        {"priority", .ignored = shared},
    {"gw_priority", .ignored = shared},        {0},
};

static const struct key definition_keys[] = {
    {"internal", .ignored = "its services can connect to the outside", .unless = "false"},
    {.name = "attachable"},
    {.name = "driver"},
    {.name = "driver_opts"},
    {.name = "enable_ipv4"},
    {.name = "enable_ipv6"},
    {.name = "external"},
    {.name = "ipam"},
    {.name = "labels"},
    {.name = "name"},
    {0},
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
    keys_read(item, entry_keys, service);
}

void networks_parse_definition(const struct item *item, json_t *project)
{
    item_notice(item, "ignored: %s", shared);
    keys_read(item, definition_keys, project);
}
