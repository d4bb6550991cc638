/* Serves the requests about the effective boot module's network, time server and keys. */
#include <stdio.h>
#include <string.h>

#include "include/management.h"
#include "replicate/agent/bundle.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"
#include "replicate/agent/roster.h"

/* The network settings with the request's VLAN. False: the request was refused. */
static bool accept_vlan(struct builtin_agent *agent, struct builtin_request *request,
                        struct boot_network *network)
{
    const struct builtin_module *module = &agent->settings.module;
    const char *wrong = "it has no network settings";
    if (boot_network_find(module->data, module->bytes, network) == STATUS_OK) {
        wrong = builtin_parse_vlan(request->arguments, module->config.world_address,
                                   vlan_number_of(network->world_netmask), network->world_resolver,
                                   &network->vlan);
    }
    if (wrong != NULL) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "this cluster cannot have that VLAN: %s", wrong);
        return false;
    }
    return builtin_require_state(agent, request);
}

void builtin_serve_check_vlan(struct builtin_agent *agent, struct builtin_request *request)
{
    struct boot_network network;
    if (accept_vlan(agent, request, &network)) {
        builtin_reply_ok(agent, request);
    }
}

void builtin_serve_set_vlan(struct builtin_agent *agent, struct builtin_request *request)
{
    struct boot_network network;
    if (accept_vlan(agent, request, &network)) {
        struct boot_owner_module *module = &builtin_settings_edit(agent)->module.parts;
        module->network = network;
        member_update_checksums(module);
        builtin_settings_save(agent, request, builtin_reply_ok);
    }
}

void builtin_serve_has_keys(struct builtin_agent *agent, struct builtin_request *request)
{
    char digest[BUILTIN_KEY_DIGEST_DIGITS + 1];
    builtin_key_digest(agent->settings.module.config.sealing_key, digest);
    if (strcmp(digest, request->arguments) == 0) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_STALE, "the node has other keys");
    }
}

static void apply_time_server(struct builtin_agent *agent, struct builtin_request *request)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    (void)snprintf(line, sizeof line, "time-server %s", request->arguments);
    if (agent->node != BUILTIN_NODE_RUNNING || builtin_node_answers(agent, line, "ok\n")) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "the time server is stored, but the node refused it; restart the node");
    }
}

void builtin_serve_set_time_server(struct builtin_agent *agent, struct builtin_request *request)
{
    uint8_t address[4] = {0};
    uint16_t port = 0;
    if (strcmp(request->arguments, "none") != 0 &&
        !builtin_parse_server(request->arguments, address, &port)) {
        builtin_reply_error(agent, request, STATUS_INVALID,
                            "a time server is ADDRESS:PORT with a unicast IPv4 address, or none");
        return;
    }
    struct boot_owner_module *module = &builtin_settings_edit(agent)->module.parts;
    memcpy(module->config.time_server, address, sizeof address);
    memcpy(module->config.time_server_port, &port, sizeof port);
    member_update_checksums(module);
    builtin_settings_save(agent, request, apply_time_server);
}

static struct agent_settings settings_of(const struct builtin_agent *agent)
{
    const struct agent_settings booted = member_settings(&agent->booted.parts);
    struct agent_settings settings = member_settings(&agent->settings.module.parts);
    settings.disk_mib = agent->settings.module.parts.owner.disk_mib;
    settings.cpu_level_max = agent->platform->cpu_level_max;
    settings.needs_restart =
        agent->node == BUILTIN_NODE_RUNNING && member_needs_restart(&settings, &booted);
    return settings;
}

void builtin_serve_settings(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct agent_settings settings = settings_of(agent);
    builtin_add_base64(agent, &settings, sizeof settings);
    builtin_reply_ok(agent, request);
}

/* The agent shares the world's subnet and gateway. False: its address does not fit them. */
static bool follow_network(struct boot_owner_module *module)
{
    struct boot_owner *owner = &module->owner;
    memcpy(owner->netmask, module->network.world_netmask, sizeof owner->netmask);
    memcpy(owner->gateway, module->network.world_gateway, sizeof owner->gateway);
    owner->checksum = boot_owner_checksum(owner);
    const uint32_t own = vlan_number_of(owner->address);
    const uint32_t world = vlan_number_of(module->config.world_address);
    return own != world && own != vlan_number_of(owner->gateway) &&
           ((own ^ world) & vlan_number_of(owner->netmask)) == 0;
}

void builtin_serve_configure(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct agent_settings now = settings_of(agent);
    struct builtin_settings *draft = builtin_settings_edit(agent);
    struct member_machine machine;
    const char *why;
    const enum status status = member_configure(request->arguments, &now, &draft->module.parts,
                                                &draft->seeds, &machine, &why);
    if (status != STATUS_OK) {
        builtin_reply_error(agent, request, status, "%s", why);
    } else if (builtin_bundle_waits(agent)) {
        builtin_reply_error(agent, request, STATUS_BUSY,
                            "a bundle is staged; run `eidolon start` first");
    } else if (machine.memory_mib != 0) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "a bare-metal node uses all of its machine's memory");
    } else if (machine.cores_limit != 0) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "a bare-metal node is limited by its machine's cores");
    } else if (!follow_network(&draft->module.parts)) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "the machine's own address must be a free one in the world's subnet");
    } else {
        builtin_roster_save(agent, request);
    }
}
