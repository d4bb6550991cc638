/* Serves the requests about the effective boot module's settings and keys. */
#include <string.h>

#include "replicate/agent/bundle.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"
#include "replicate/agent/roster.h"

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

static struct agent_settings settings_of(const struct builtin_agent *agent)
{
    struct agent_settings booted = member_settings(&agent->booted.parts);
    struct agent_settings settings = member_settings(&agent->settings.module.parts);
    settings.disk_mib = agent->settings.module.parts.owner.disk_mib;
    booted.disk_mib = agent->booted.parts.owner.disk_mib;
    settings.cpu_level_max = agent->platform->cpu_level_max;
    settings.needs_restart =
        agent->node == BUILTIN_NODE_RUNNING && member_needs_restart(&settings, &booted);
    settings.lacks_sizes =
        agent->node != BUILTIN_NODE_RUNNING || !member_has_same_sizes(&settings, &booted);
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
    struct agent_settings wanted;
    const char *why;
    const enum status status = member_configure(request->arguments, &now, &draft->module.parts,
                                                &draft->seeds, &wanted, &why);
    if (status != STATUS_OK) {
        builtin_reply_error(agent, request, status, "%s", why);
    } else if (builtin_bundle_waits(agent)) {
        builtin_reply_error(agent, request, STATUS_BUSY,
                            "a bundle is staged; run `eidolon start` first");
    } else if (wanted.memory_mib != 0 && !wanted.is_dry_run) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "a bare-metal node uses all of its machine's memory");
    } else if (wanted.cores_limit != 0) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "a bare-metal node is limited by its machine's cores");
    } else if (!follow_network(&draft->module.parts)) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "the machine's own address must be a free one in the world's subnet");
    } else if (wanted.resizes) {
        builtin_resize(agent, request, &wanted);
    } else if (!wanted.is_dry_run) {
        builtin_roster_save(agent, request);
    } else if (builtin_require_state(agent, request)) {
        builtin_reply_ok(agent, request);
    }
}
