/* Serves the requests about sizes. A machine cannot grow, so sizes that it cannot hold are refused.
 * A node uses all of its RAM, so only `check-sizes` looks at the requested memory. */
#include <string.h>

#include "include/abi_cores.h"
#include "include/boot_owner.h"
#include "include/disk_format.h"
#include "replicate/agent/bundle.h"
#include "replicate/agent/erase.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"

struct sizes {
    unsigned world_mib, program_mib, memory_mib, disk_mib, cores, cpu_level;
};

static uint64_t bytes_of(unsigned mib)
{
    return (uint64_t)mib << 20;
}

static unsigned mib_of(uint64_t bytes)
{
    return (unsigned)(bytes >> 20);
}

static struct boot_owner owner_of(const struct builtin_module *module)
{
    struct boot_owner owner;
    memcpy(&owner, module->data + BOOT_OWNER_OFFSET, sizeof owner);
    return owner;
}

static struct sizes sizes_of(const struct builtin_module *module)
{
    return (struct sizes){
        .world_mib = mib_of(module->config.world_memory_bytes),
        .program_mib = boot_config_program_mib(&module->config),
        .disk_mib = owner_of(module).disk_mib,
        .cores = boot_config_cores(&module->config),
        .cpu_level = module->config.cpu_level,
    };
}

static bool may_follow(const struct builtin_module *module, const struct sizes *sizes)
{
    const struct sizes now = sizes_of(module);
    return sizes->world_mib >= now.world_mib && sizes->disk_mib >= now.disk_mib &&
           sizes->program_mib <= sizes->world_mib && sizes->cores >= 1 &&
           sizes->cores <= ABI_CORES_MAX && sizes->cpu_level >= now.cpu_level &&
           sizes->cpu_level <= BOOT_CPU_V3 &&
           sizes->world_mib <= mib_of(boot_config_world_bytes_max(module->config.world_program)) &&
           bytes_of(sizes->disk_mib) >= disk_bytes_min(bytes_of(sizes->world_mib)) &&
           bytes_of(sizes->disk_mib) <= DISK_BYTES_MAX;
}

static bool take_size(const char **text, unsigned *size)
{
    uint64_t number = 0;
    const bool is_number = builtin_take_number(text, UINT32_MAX, &number);
    *size = (unsigned)number;
    return is_number;
}

/* False: the request was refused. */
static bool parse_sizes(struct builtin_agent *agent, struct builtin_request *request,
                        struct sizes *sizes)
{
    const char *text = request->arguments;
    sizes->cores = 1;
    sizes->cpu_level = agent->settings.module.config.cpu_level;
    if (take_size(&text, &sizes->world_mib) && take_size(&text, &sizes->program_mib) &&
        take_size(&text, &sizes->memory_mib) && take_size(&text, &sizes->disk_mib) &&
        (*text == '\0' || take_size(&text, &sizes->cores)) &&
        (*text == '\0' || take_size(&text, &sizes->cpu_level)) && *text == '\0' &&
        may_follow(&agent->settings.module, sizes)) {
        return true;
    }
    builtin_reply_error(agent, request, STATUS_REFUSED,
                        "no cluster has these sizes, or this one has larger ones");
    return false;
}

/* The log of a small store grows with it, and the pages behind the log cannot move. */
static bool must_erase(const struct builtin_agent *agent, const struct sizes *sizes)
{
    const struct builtin_platform *platform = agent->platform;
    return sizes->disk_mib > sizes_of(&agent->settings.module).disk_mib &&
           disk_store_offset(bytes_of(sizes->disk_mib)) >
               disk_store_offset(platform->store_bytes(platform->context));
}

/* False: the request was refused. */
static bool require_capacity(struct builtin_agent *agent, struct builtin_request *request,
                             const struct sizes *sizes)
{
    const uint64_t data_bytes = agent->platform->layout.data.bytes;
    const unsigned memory_mib = mib_of(agent->platform->memory_bytes);
    const unsigned needed_mib = BUILTIN_MEMORY_MIB_MIN + sizes->disk_mib / BUILTIN_BITMAP_SHARE;
    /* A node may have begun with a smaller disk than the cluster's. */
    const uint64_t needed_bytes = sizes->disk_mib > sizes_of(&agent->settings.module).disk_mib
                                      ? bytes_of(sizes->disk_mib)
                                      : disk_bytes_min(bytes_of(sizes->world_mib));
    if (!builtin_require_state(agent, request)) {
        return false;
    }
    if (needed_bytes > data_bytes) {
        builtin_reply_error(agent, request, STATUS_NO_SPACE,
                            "its disk has room for a store of %u MiB, not %u; choose smaller "
                            "sizes, or give the machine a larger disk",
                            mib_of(data_bytes), sizes->disk_mib);
    } else if (needed_mib > memory_mib) {
        builtin_reply_error(agent, request, STATUS_NO_MEMORY,
                            "its machine has %u MiB of RAM, and these sizes need %u; add RAM",
                            memory_mib, needed_mib);
    } else if (must_erase(agent, sizes) && agent->settings.module.config.node_count == 1) {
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
                      const struct sizes *sizes)
{
    if (!builtin_require_down(agent, request) || !require_capacity(agent, request, sizes)) {
        return;
    }
    if (builtin_bundle_waits(agent)) {
        builtin_reply_error(agent, request, STATUS_BUSY,
                            "a bundle is staged; run `eidolon start` first");
        return;
    }
    struct builtin_module *module = &builtin_settings_edit(agent)->module;
    struct boot_owner owner = owner_of(module);
    module->config.world_memory_bytes = bytes_of(sizes->world_mib);
    memcpy(module->config.program_mib, &sizes->program_mib, sizeof module->config.program_mib);
    boot_config_set_cores(&module->config, sizes->cores);
    module->config.cpu_level = (uint8_t)sizes->cpu_level;
    module->config.checksum = member_config_checksum(&module->config);
    owner.disk_mib = sizes->disk_mib;
    owner.checksum = boot_owner_checksum(&owner);
    memcpy(module->data + BOOT_OWNER_OFFSET, &owner, sizeof owner);
    /* Erase first: a blank store is valid at either size. */
    if (must_erase(agent, sizes)) {
        builtin_erase_store(agent, request, save_sizes);
    } else {
        save_sizes(agent, request);
    }
}

void builtin_serve_set_sizes(struct builtin_agent *agent, struct builtin_request *request)
{
    struct sizes sizes;
    if (parse_sizes(agent, request, &sizes)) {
        set_sizes(agent, request, &sizes);
    }
}

void builtin_serve_check_sizes(struct builtin_agent *agent, struct builtin_request *request)
{
    const unsigned memory_mib = mib_of(agent->platform->memory_bytes);
    struct sizes sizes;
    if (!parse_sizes(agent, request, &sizes) || !require_capacity(agent, request, &sizes)) {
        return;
    }
    if (sizes.memory_mib > memory_mib + memory_mib / BUILTIN_FIRMWARE_SHARE) {
        builtin_reply_error(agent, request, STATUS_NO_MEMORY,
                            "its machine has %u MiB of RAM, not %u; add RAM, or omit --memory",
                            memory_mib, sizes.memory_mib);
        return;
    }
    if (bytes_of(sizes.disk_mib) + disk_staging_bytes(bytes_of(sizes.world_mib)) >
        agent->platform->layout.data.bytes) {
        builtin_add_line(agent, "staging short");
    }
    builtin_reply_ok(agent, request);
}

void builtin_serve_has_sizes(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct sizes booted = sizes_of(&agent->booted);
    struct sizes sizes;
    if (!parse_sizes(agent, request, &sizes)) {
        return;
    }
    if (agent->node == BUILTIN_NODE_RUNNING && sizes.world_mib == booted.world_mib &&
        sizes.program_mib == booted.program_mib && sizes.disk_mib == booted.disk_mib &&
        sizes.cores == booted.cores && sizes.cpu_level == booted.cpu_level) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_STALE, "the node has other sizes");
    }
}
