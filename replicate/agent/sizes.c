/* Changes the sizes. A machine cannot grow, so sizes that it cannot hold are refused. */
#include <string.h>

#include "include/disk/format.h"
#include "replicate/agent/erase.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"

static uint64_t bytes_of(unsigned mib)
{
    return (uint64_t)mib << 20;
}

static unsigned mib_of(uint64_t bytes)
{
    return (unsigned)(bytes >> 20);
}

static bool grows_disk(const struct builtin_agent *agent, const struct agent_settings *sizes)
{
    return sizes->disk_mib > agent->settings.module.parts.owner.disk_mib;
}

/* The log of a small store grows with it, and the pages behind the log cannot move. */
static bool must_erase(const struct builtin_agent *agent, const struct agent_settings *sizes)
{
    const struct builtin_platform *platform = agent->platform;
    return grows_disk(agent, sizes) &&
           disk_store_offset(bytes_of(sizes->disk_mib)) >
               disk_store_offset(platform->store_bytes(platform->context));
}

/* False: the request was refused. */
static bool require_capacity(struct builtin_agent *agent, struct builtin_request *request,
                             const struct agent_settings *sizes)
{
    const struct boot_config *config = &agent->settings.module.config;
    const uint64_t data_bytes = agent->platform->layout.data.bytes;
    const unsigned memory_mib = mib_of(agent->platform->memory_bytes);
    const unsigned needed_mib = BUILTIN_MEMORY_MIB_MIN + sizes->disk_mib / BUILTIN_BITMAP_SHARE;
    const uint64_t least_bytes = disk_bytes_min(bytes_of(sizes->world_mib));
    if (!builtin_require_state(agent, request)) {
        return false;
    }
    if (bytes_of(sizes->world_mib) > boot_config_world_bytes_max(config->world_program) ||
        bytes_of(sizes->disk_mib) < least_bytes || bytes_of(sizes->disk_mib) > DISK_BYTES_MAX) {
        builtin_reply_error(agent, request, STATUS_REFUSED, "no cluster has these sizes");
    } else if ((grows_disk(agent, sizes) ? bytes_of(sizes->disk_mib) : least_bytes) > data_bytes) {
        /* A node may have begun with a smaller disk than the cluster's. */
        builtin_reply_error(agent, request, STATUS_NO_SPACE,
                            "its disk has room for a store of %u MiB, not %u; choose smaller "
                            "sizes, or give the machine a larger disk",
                            mib_of(data_bytes), sizes->disk_mib);
    } else if (needed_mib > memory_mib) {
        builtin_reply_error(agent, request, STATUS_NO_MEMORY,
                            "its machine has %u MiB of RAM, and these sizes need %u; add RAM",
                            memory_mib, needed_mib);
    } else if (sizes->memory_mib > memory_mib + memory_mib / BUILTIN_FIRMWARE_SHARE) {
        builtin_reply_error(agent, request, STATUS_NO_MEMORY,
                            "its machine has %u MiB of RAM, not %u; add RAM, or omit --memory",
                            memory_mib, sizes->memory_mib);
    } else if (must_erase(agent, sizes) && config->node_count == 1) {
        builtin_reply_error(agent, request, STATUS_REFUSED,
                            "its store must be erased to grow, and is the only copy of the world; "
                            "restore a backup into a larger cluster");
    } else {
        return true;
    }
    return false;
}

static void save_sizes(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_settings_save(agent, request, builtin_reply_ok);
}

static void set_sizes(struct builtin_agent *agent, struct builtin_request *request,
                      const struct agent_settings *sizes)
{
    struct boot_owner_module *module = &agent->writer.draft.module.parts;
    module->config.world_memory_bytes = bytes_of(sizes->world_mib);
    memcpy(module->config.program_mib, &sizes->program_mib, sizeof module->config.program_mib);
    boot_config_set_cores(&module->config, sizes->cores);
    module->config.cpu_level = sizes->cpu_level;
    member_update_checksums(module);
    module->owner.disk_mib = sizes->disk_mib;
    module->owner.checksum = boot_owner_checksum(&module->owner);
    /* Erase first: a blank store is valid at either size. */
    if (must_erase(agent, sizes)) {
        builtin_erase_store(agent, request, save_sizes);
    } else {
        save_sizes(agent, request);
    }
}

void builtin_resize(struct builtin_agent *agent, struct builtin_request *request,
                    const struct agent_settings *sizes)
{
    if (!require_capacity(agent, request, sizes)) {
        return;
    }
    if (sizes->is_dry_run) {
        if (bytes_of(sizes->disk_mib) + disk_staging_bytes(bytes_of(sizes->world_mib)) >
            agent->platform->layout.data.bytes) {
            builtin_add_line(agent, "staging short");
        }
        builtin_reply_ok(agent, request);
    } else if (builtin_require_down(agent, request)) {
        set_sizes(agent, request, sizes);
    }
}
